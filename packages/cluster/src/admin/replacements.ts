import { KvClient } from "@dt/kv";
import type { Member, RaftClient } from "@dt/raft";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import type { ClusterStatus } from "../status/cluster-status.ts";
import { checkAddresses } from "./address-check.ts";
import { invalidMembers, isKnown, notAMember } from "./admin-errors.ts";

/**
 * Records in the cluster metadata that `successor` replaces a node. The successor becomes a member in the first step, so only this
 * record tells a resumed replacement from one that names another member by mistake. Rejects with DT_RAFT_MEMBERS_INVALID for
 * that mistake, and like `checkAddresses`.
 */
export async function beginReplacement(
  raft: RaftClient,
  clusterStatus: ClusterStatus,
  nodeId: number,
  successor: Member,
  timeoutMs: number,
): Promise<void> {
  const metadata = new KvClient(raft, { groupId: CONFIG_GROUP_ID, tree: "directory", timeoutMs });
  const key = `replaced/${nodeId}`;
  const stored = await metadata.get(key);
  // No step leaves both as voters. Such a record has outlived its replacement, for example in a backup.
  const areVoters = [nodeId, successor.nodeId].every((id) =>
    clusterStatus.nodes.some((node) => node.nodeId === id && node.role === "voter"),
  );
  const isResumed =
    stored?.kind === "value" && String(stored.value) === String(successor.nodeId) && !areVoters;
  const isMember = isKnown(clusterStatus, successor.nodeId);
  if (!(isResumed && isMember) && !isInUse(clusterStatus, nodeId)) {
    throw notAMember(nodeId);
  }
  if (isMember && !isResumed && isKnown(clusterStatus, nodeId)) {
    throw invalidMembers(
      `node ${successor.nodeId}: is already a member, so the cluster would shrink; name a new node, or use dt cluster remove ${nodeId}`,
    );
  }
  await checkAddresses(raft, clusterStatus.nodes, [successor], timeoutMs);
  if (!isResumed) {
    await metadata.put(key, String(successor.nodeId));
  }
}

/** Whether the node is a member, or a group still lists it after a recovery or a forced change. */
export function isInUse(clusterStatus: ClusterStatus, nodeId: number): boolean {
  return (
    isKnown(clusterStatus, nodeId) ||
    clusterStatus.groups.some(
      ({ state, members, voters }) =>
        state === "wanted" && (members.includes(nodeId) || voters.includes(nodeId)),
    )
  );
}
