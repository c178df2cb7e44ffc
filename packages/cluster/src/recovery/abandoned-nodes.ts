import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeFileSystem, type FileSystem } from "@dt/raft-log-file";
import { readText, removeIfThere, writeText } from "@dt/raft-log-file/internal";

const NAME = "abandoned";
/** Exists if this node is abandoned, and contains the message of the error. It is on the local file system, because it is written synchronously. */
const OWN_NAME = "stopped-by-recovery";

/**
 * Returns the nodes that a recovery on this node has abandoned. They can remain members of the cluster, but
 * must never start again. `directory` is the data directory. Rejects with the system error.
 */
export async function readAbandoned(directory: string, fileSystem: FileSystem): Promise<number[]> {
  const text = await readText(fileSystem, join(directory, NAME));
  return text?.match(/^[1-9]\d{0,9}$/gmu)?.map(Number) ?? [];
}

/** Adds nodes to those of `readAbandoned`. */
export async function addAbandoned(directory: string, ids: readonly number[]): Promise<void> {
  const all = new Set([...(await readAbandoned(directory, nodeFileSystem)), ...ids]);
  if (ids.length > 0) {
    await writeText(nodeFileSystem, join(directory, NAME), `${[...all].join("\n")}\n`);
  }
}

/** Records that a recovery has abandoned this node. It is synchronous, because the process may exit next. Throws the system error. */
export function recordOwnAbandonment(directory: string, { message }: Error): void {
  writeFileSync(join(directory, OWN_NAME), `${message}\n`, { flush: true });
}

/** Rejects if this node is abandoned. Its former peers might otherwise form a cluster with it while the recovered one is unreachable. */
export async function assertNotAbandoned(directory: string): Promise<void> {
  const file = join(directory, OWN_NAME);
  const message = await readText(nodeFileSystem, file);
  if (message !== null) {
    throw Object.assign(new Error(`${message.trim()} (recorded in ${file})`), {
      code: "DT_RAFT_ABANDONED",
    });
  }
}

export function clearOwnAbandonment(directory: string): Promise<void> {
  return removeIfThere(nodeFileSystem, join(directory, OWN_NAME));
}
