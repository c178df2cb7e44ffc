import { basename, dirname, join } from "node:path";
import type { HostPort } from "@dt/cluster";
import { readMembers } from "@dt/cluster/internal";
import { errorCodeOf } from "@dt/codec/internal";
import { nodeFileSystem, type FileSystem } from "@dt/raft-log-file";
import { readIdentity } from "@dt/raft-log-file/internal";
import type { Logger } from "pino";
import type { ServerConfig } from "../config/server-config.ts";

/** The data directory of a removed node gets this suffix, followed by the node's id. */
export const REMOVED = ".removed-";

/** The last membership of this machine in its cluster. */
export interface FormerMembership {
  readonly directory: string;
  readonly peers: readonly HostPort[];
}

/** Reads the newest data directory that `node.rejoin` has set aside. Null if there is none of this cluster. */
export async function readFormerMembership(
  { dataDir, clusterId }: ServerConfig,
  logger: Logger,
  fileSystem: FileSystem = nodeFileSystem,
): Promise<FormerMembership | null> {
  const [parent, prefix] = [dirname(dataDir), basename(dataDir) + REMOVED];
  // No directory can have been set aside in such a parent.
  const names = await fileSystem
    .list(parent)
    .catch((error: unknown) =>
      ["ENOENT", "EACCES", "ENOTDIR"].includes(String(errorCodeOf(error)))
        ? []
        : Promise.reject(error),
    );
  const [newest] = names
    .filter((name) => name.startsWith(prefix) && /^\d+$/u.test(name.slice(prefix.length)))
    .toSorted((a, b) => Number(b.slice(prefix.length)) - Number(a.slice(prefix.length)));
  if (newest === undefined) {
    return null;
  }
  const directory = join(parent, newest);
  try {
    return (await readIdentity(fileSystem, directory))?.clusterId === clusterId
      ? { directory, peers: await readMembers(directory, fileSystem) }
      : null;
  } catch (error) {
    logger.warn({ error, directory }, "cannot read the last known members");
    return { directory, peers: [] };
  }
}

/** Every address at which this node may find its cluster. The initial members may all be gone. */
export function contactsOf(
  { members, seed }: ServerConfig,
  former: FormerMembership | null,
): HostPort[] {
  return [...members, ...(former?.peers ?? []), ...(seed === undefined ? [] : [seed])];
}
