// A recovery of a stopped node leaves its abandonment in the data directory. The node passes it to the leader after its start.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "@dt/codec/internal";
import type { Member, RaftServer } from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { readText } from "@dt/raft-log-file/internal";
import { argumentError } from "../errors.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import type { AddressChange } from "../node/address-change.ts";
import { ABANDONMENT, ABANDONMENT_FILE as NAME, type Abandonment } from "./abandonment.ts";
import { askSurvivor, type SurvivorParts } from "./survivor-service.ts";

const RESPONSE_MS = 10_000;
const RETRY_MS = 250;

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

/** Returns `wanted` until the config group has the new history, and then null. */
export function whilePending(raft: RaftServer, wanted: Abandonment | null): Abandonment | null {
  const startMs = raft.group(CONFIG_GROUP_ID)?.configuration.history?.startMs ?? 0;
  return wanted !== null && startMs < wanted.startMs ? wanted : null;
}

/** The addresses of the survivors while the abandonment is pending. A recovered copy must not dial its originals. */
export function pendingAddresses(raft: RaftServer, wanted: Abandonment | null): readonly Member[] {
  return whilePending(raft, wanted)?.keep ?? [];
}

/** Waits until the given addresses are stored and a leader accepts the abandonment, and then deletes the file. Never rejects. */
export async function passOnAbandonment(
  { configGroup, client, directory, logger }: SurvivorParts,
  abandon: Abandonment,
  addresses: AddressChange,
): Promise<void> {
  for (let logged = ""; configGroup.stopped === null; await sleep(RETRY_MS, null, { ref: false })) {
    const leader = configGroup.leader();
    try {
      if (leader !== null && addresses.given.length === 0) {
        await askSurvivor(client.raft, leader, RESPONSE_MS, { abandon, mustBeSilent: false });
        return await directory.fileSystem.remove(join(directory.path, NAME));
      }
    } catch (err) {
      if (logged !== messageOf(err)) {
        logged = messageOf(err);
        logger.warn({ err }, "cannot pass the recovery to the leader; retrying");
      }
    }
  }
}
