import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@dt/codec/internal";

const NAME = "abandoned";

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
