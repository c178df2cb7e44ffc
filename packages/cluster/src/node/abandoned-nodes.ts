import { writeFileSync } from "node:fs";
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@dt/codec/internal";

const NAME = "abandoned";
/** Exists if this node is abandoned, and contains the message of the error. */
const OWN_NAME = "stopped-by-recovery";

/**
 * Returns the nodes that a recovery or a takeover on this node has abandoned. They can remain members of the cluster, but
 * must never start again. `directory` is the data directory. Rejects with the system error.
 */
export async function readAbandoned(directory: string): Promise<number[]> {
  const text = await unlessMissing(() => readFile(join(directory, NAME), "latin1"));
  return text?.match(/^[1-9]\d{0,9}$/gmu)?.map(Number) ?? [];
}

/** Adds nodes to those of `readAbandoned`, and returns them all. Only advice depends on the file, so it is not synced. */
export async function addAbandoned(directory: string, ids: readonly number[]): Promise<number[]> {
  const all = [...new Set([...(await readAbandoned(directory)), ...ids])];
  if (ids.length > 0) {
    const file = join(directory, NAME);
    await writeFile(`${file}.tmp`, all.map((id) => `${id}\n`).join(""));
    await rename(`${file}.tmp`, file);
  }
  return all;
}

/** Records that a recovery has abandoned this node. It is synchronous, because the process may exit next. Throws the system error. */
export function recordOwnAbandonment(directory: string, { message }: Error): void {
  writeFileSync(join(directory, OWN_NAME), `${message}\n`, { flush: true });
}

/** Rejects if this node is abandoned. Its former peers might otherwise form a cluster with it while the recovered one is unreachable. */
export async function assertNotAbandoned(directory: string): Promise<void> {
  const file = join(directory, OWN_NAME);
  const message = await unlessMissing(() => readFile(file, "utf8"));
  if (message !== null) {
    throw Object.assign(new Error(`${message.trim()} (recorded in ${file})`), {
      code: "DT_RAFT_ABANDONED",
    });
  }
}

export function clearOwnAbandonment(directory: string): Promise<void> {
  return rm(join(directory, OWN_NAME), { force: true });
}
