import { type LogRepair, nodeFileSystem } from "@dt/raft-log-file";
import { GroupRecords } from "@dt/server";
import { openDataDirectory } from "./data-directory.ts";
import type { DroppedFiles } from "./dropped-files.ts";
import { OfflineReplica } from "./offline-replica.ts";

/** What is given up when the damaged entries of these groups are dropped; names them, so that it is not confirmed by habit. */
export function lossOf(groups: readonly LogRepair[]): string {
  return groups
    .filter(({ damaged }) => damaged.length > 0)
    .map(
      ({ groupId, damaged }) =>
        `group ${groupId} loses all entries from ${damaged[0]?.firstIndex} on`,
    )
    .join(", ");
}

/** Drops the damaged entries of each group, and the entries that depend on them: no other member has them. */
export async function keepWhole(
  path: string,
  groups: readonly LogRepair[],
  dropped: DroppedFiles,
): Promise<void> {
  const data = await openDataDirectory(path);
  try {
    const records = await new GroupRecords(data, nodeFileSystem).read();
    for (const { groupId } of groups.filter(({ damaged }) => damaged.length > 0)) {
      const entry = records.get(groupId)?.entry ?? null;
      await OfflineReplica.use(data, groupId, entry, (replica) => replica.dropDamage(dropped));
    }
  } finally {
    await data.close();
  }
}
