import type { ReplicaCheck, ReplicaDifference } from "@dt/cluster/internal";
import { KvStateMachine } from "@dt/kv";
import type { GroupStatus, RaftServer } from "@dt/raft";
import { counter, gauge, histogram, type Family, type Value } from "./family.ts";
import type { NodeMeter } from "./node-meter.ts";

/** Metrics of this node's groups. */
export function raftMetrics({ groups, transport, check }: RaftSources, meter: NodeMeter): Family[] {
  const statuses = groups.map((group) => group.status());
  const of = (value: (status: GroupStatus) => number): Value[] =>
    statuses.map((status) => ({ labels: { group: status.groupId }, value: value(status) }));
  const ofTrees = (value: (tree: KvStateMachine["tree"]) => number): Value[] =>
    groups.flatMap(({ groupId, stateMachine }) =>
      stateMachine instanceof KvStateMachine
        ? [{ labels: { group: groupId }, value: value(stateMachine.tree) }]
        : [],
    );
  const snapshots = statuses.flatMap(({ groupId, snapshot }) =>
    snapshot === null ? [] : [{ labels: { group: groupId }, ...snapshot }],
  );
  const { dropped, foreign, malformed } = transport.counters;
  return [
    gauge(
      "dt_raft_leader_known",
      "1 if this node knows the group's leader.",
      of(({ leaderId }) => Number(leaderId !== 0)),
    ),
    gauge(
      "dt_raft_leading",
      "1 if this node is the group's leader.",
      of(({ role }) => Number(role === "leader")),
    ),
    counter(
      "dt_raft_leader_changes_total",
      "Leader changes seen by this node.",
      of(({ groupId }) => meter.leaderChanges.get(groupId) ?? 0),
    ),
    gauge(
      "dt_raft_term",
      "Current term of the group, which increases with each election.",
      of(({ term }) => term),
    ),
    gauge(
      "dt_raft_last_index",
      "Index of the last entry in this node's log.",
      of(({ lastIndex }) => lastIndex),
    ),
    gauge(
      "dt_raft_commit_index",
      "Index of the last entry that this node knows to be committed.",
      of(({ commitIndex }) => commitIndex),
    ),
    gauge(
      "dt_raft_applied_index",
      "Index of the last entry applied on this node.",
      of(({ appliedIndex }) => appliedIndex),
    ),
    gauge(
      "dt_raft_follower_lag_entries",
      "On the leader: entries that a member has not stored durably yet.",
      statuses.flatMap(lagsOf),
    ),
    gauge(
      "dt_raft_alone_seconds",
      "On the leader of a two-replica group: time in degraded mode, with the only copy of new entries; otherwise 0.",
      statuses
        .filter(({ role }) => role === "leader")
        .map(({ groupId, aloneMs }) => ({ labels: { group: groupId }, value: aloneMs / 1000 })),
    ),
    gauge(
      "dt_raft_pending_proposals",
      "Writes waiting to be committed and applied.",
      of(({ pendingProposals }) => pendingProposals),
    ),
    gauge(
      "dt_raft_pending_reads",
      "Linearizable reads waiting to be confirmed.",
      of(({ pendingReads }) => pendingReads),
    ),
    gauge(
      "dt_raft_snapshot_index",
      "Index of the last entry in this node's newest snapshot.",
      snapshots.map(({ labels, index }) => ({ labels, value: index })),
    ),
    gauge(
      "dt_raft_snapshot_timestamp_seconds",
      "Time of the last entry in this node's newest snapshot, in seconds since the epoch.",
      snapshots
        .filter(({ timestampMs }) => timestampMs > 0) // A snapshot without writes has no timestamp.
        .map(({ labels, timestampMs }) => ({ labels, value: timestampMs / 1000 })),
    ),
    histogram(
      "dt_raft_commit_seconds",
      "On the leader: time to commit one batch of writes.",
      meter.commits,
    ),
    histogram(
      "dt_raft_apply_seconds",
      "Time for the state machine to apply one batch of entries.",
      meter.applies,
    ),
    counter(
      "dt_raft_messages_dropped_total",
      "Messages to members that could not be sent.",
      dropped,
    ),
    counter(
      "dt_raft_messages_refused_total",
      "Rejected messages that came from a non-member or were malformed.",
      [
        { labels: { reason: "foreign" }, value: foreign },
        { labels: { reason: "malformed" }, value: malformed },
      ],
    ),
    gauge(
      "dt_raft_refused_members",
      "Members without a connection because one side rejects the other.",
      transport.refusals().length,
    ),
    gauge(
      "dt_kv_nodes",
      "Keys and directories in a group's tree.",
      ofTrees((tree) => tree.nodeCount),
    ),
    gauge(
      "dt_kv_revision",
      "Current revision of a group's tree. It counts writes, not requests.",
      ofTrees((tree) => tree.revision),
    ),
    gauge(
      "dt_kv_history_bytes",
      "Memory used by the history of a group's tree, as counted against its limit.",
      ofTrees((tree) => tree.history.bytes),
    ),
    gauge(
      "dt_raft_replica_diverged",
      "1 if the digest of this replica differs from the majority's. Only for state machines with a digest.",
      groups.flatMap((group, i) =>
        group.stateMachine.replicaDigest === undefined
          ? []
          : [
              {
                labels: { group: group.groupId },
                value: Math.sign(statuses[i]?.divergedIndex ?? 0),
              },
            ],
      ),
    ),
    gauge(
      "dt_kv_replica_differs",
      "On the leader: 1 for a member whose keys differed from the leader's in the last consistency check.",
      groups.flatMap((group) =>
        group.stateMachine instanceof KvStateMachine
          ? differencesOf(group.status(), check.differences)
          : [],
      ),
    ),
  ];
}

export interface RaftSources {
  readonly groups: ReturnType<RaftServer["groups"]>;
  readonly transport: RaftServer["transport"];
  readonly check: Pick<ReplicaCheck, "differences">;
}

function lagsOf(status: GroupStatus): Value[] {
  return othersOf(status).map(({ nodeId, matchIndex }) => ({
    labels: { group: status.groupId, peer: nodeId },
    value: status.lastIndex - matchIndex,
  }));
}

function differencesOf(status: GroupStatus, differences: readonly ReplicaDifference[]): Value[] {
  const { groupId } = status;
  const here = differences.filter((difference) => difference.groupId === groupId);
  return othersOf(status).map(({ nodeId }) => ({
    labels: { group: groupId, peer: nodeId },
    value: Number(here.some((difference) => difference.nodeId === nodeId)),
  }));
}

/** Returns the members that the leader replicates to. A witness has no log. */
function othersOf({ nodeId, progress, configuration }: GroupStatus): GroupStatus["progress"] {
  return progress.filter(
    (member) =>
      member.nodeId !== nodeId && configuration.witnesses?.includes(member.nodeId) !== true,
  );
}
