// A recovery of a stopped node leaves its abandonment in the data directory. The node passes it to the leader after its start.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@dt/codec/internal";
import type { Logger } from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { readText, writeText } from "@dt/raft-log-file/internal";
import { argumentError } from "../errors.ts";
import { ABANDONMENT, type Abandonment } from "./abandonment.ts";

const NAME = "abandonment.json";
const RETRY_MS = 250;

export function writeAbandonment(data: DataDirectory, wanted: Abandonment): Promise<void> {
  return writeText(data.fileSystem, join(data.path, NAME), JSON.stringify(wanted));
}

/** Null if there is none. Rejects with DT_SERVER_ARGUMENT or the system error. */
export async function readAbandonment(data: DataDirectory): Promise<Abandonment | null> {
  const file = join(data.path, NAME);
  const text = await readText(data.fileSystem, file);
  try {
    return text === null ? null : ABANDONMENT.parse(JSON.parse(text));
  } catch (cause) {
    throw argumentError(`${file} is corrupt; run dt log recover again`, { cause });
  }
}

/** Calls `submit` until it resolves with true, and then deletes the file. Never rejects. */
export async function passOnAbandonment(
  data: DataDirectory,
  submit: () => Promise<boolean>,
  isStopped: () => boolean,
  logger: Logger,
): Promise<void> {
  for (let logged = ""; !isStopped(); await sleep(RETRY_MS, null, { ref: false })) {
    try {
      if ((await submit()) && !isStopped()) {
        return await data.fileSystem.remove(join(data.path, NAME));
      }
    } catch (err) {
      if (logged !== messageOf(err)) {
        logged = messageOf(err);
        logger.warn({ err }, "cannot pass the recovery to the leader; retrying");
      }
    }
  }
}
