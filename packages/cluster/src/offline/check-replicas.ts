import { join } from "node:path";
import { messageOf } from "@dt/codec/internal";
import { nodeFileSystem } from "@dt/raft-log-file";
import { openInMemory, removeHints } from "@dt/raft-log-file/internal";
import { GroupRecords } from "../groups/group-records.ts";
import { useKind, type OfflineOptions } from "./offline-kinds.ts";
import { OfflineReplica, type ReplicaFindings } from "./offline-replica.ts";

/**
 * Checks the snapshots, the store and the retained range of each replica in a data directory. Only the logs in `corrupt` are read in full.
 * Changes nothing, and the node may be running. Rejects like `DataDirectory.open`.
 */
export async function checkReplicas(
  dataDir: string,
  corrupt: readonly number[],
  options: OfflineOptions,
): Promise<Map<number, ReplicaFindings>> {
  await using view = await openInMemory(dataDir, nodeFileSystem);
  const records = await new GroupRecords(view.data, view.fileSystem).read();
  const findings = new Map<number, ReplicaFindings>();
  for (const groupId of await view.data.groups()) {
    const { entry = null } = records.get(groupId) ?? {};
    try {
      if (corrupt.includes(groupId)) {
        await removeHints(view.fileSystem, join(dataDir, String(groupId)));
      }
      await using replica = await OfflineReplica.open(view.data, groupId, entry);
      const found = await (entry === null
        ? replica.check(null)
        : useKind(options, view.data, groupId, entry, async (stateMachine, openError) => ({
            ...(await replica.check(entry, stateMachine)),
            ...(openError !== undefined && { unchecked: messageOf(openError) }),
          })));
      findings.set(groupId, found);
    } catch (error) {
      // A running node changes its files meanwhile, so the error proves nothing.
      findings.set(groupId, { problems: [], unchecked: messageOf(error) });
    }
  }
  return findings;
}
