import type { ReplicaCheck, ReplicaDifference } from "@dt/cluster/internal";
import { KvStateMachine } from "@dt/kv";
import type { GroupStatus, RaftServer } from "@dt/raft";
import { counter, gauge, histogram, type Family, type Value } from "./family.ts";
import type { NodeMeter } from "./node-meter.ts";

/** What the groups of this node say of themselves. */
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
      "1 while this node knows who leads the group.",
      of(({ leaderId }) => Number(leaderId !== 0)),
    ),
    gauge(
      "dt_raft_leading",
      "1 while this node leads the group.",
      of(({ role }) => Number(role === "leader")),
    ),
    counter(
      "dt_raft_leader_changes_total",
      "Leaders that this node has seen take over.",
      of(({ groupId }) => meter.leaderChanges.get(groupId) ?? 0),
    ),
    gauge(
      "dt_raft_term",
      "Term of the group, which grows with each election.",
      of(({ term }) => term),
    ),
    gauge(
      "dt_raft_last_index",
      "Last entry in the log of this node.",
      of(({ lastIndex }) => lastIndex),
    ),
    gauge(
      "dt_raft_commit_index",
      "Last entry that this node knows to be committed.",
      of(({ commitIndex }) => commitIndex),
    ),
    gauge(
      "dt_raft_applied_index",
      "Last entry that the state machine of this node has.",
      of(({ appliedIndex }) => appliedIndex),
    ),
    gauge(
      "dt_raft_follower_lag_entries",
      "At the leader: entries that a member does not have on its disk yet.",
      statuses.flatMap(lagsOf),
    ),
    gauge(
      "dt_raft_alone_seconds",
      "At the leader: how long it has had the only copy of new entries, as one of two replicas may; 0 = others have them.",
      statuses
        .filter(({ role }) => role === "leader")
        .map(({ groupId, aloneMs }) => ({ labels: { group: groupId }, value: aloneMs / 1000 })),
    ),
    gauge(
      "dt_raft_pending_proposals",
      "Writes that wait to be committed and applied.",
      of(({ pendingProposals }) => pendingProposals),
    ),
    gauge(
      "dt_raft_pending_reads",
      "Linearizable reads that wait to be confirmed.",
      of(({ pendingReads }) => pendingReads),
    ),
    gauge(
      "dt_raft_snapshot_index",
      "Last entry in the newest snapshot on this node.",
      snapshots.map(({ labels, index }) => ({ labels, value: index })),
    ),
    gauge(
      "dt_raft_snapshot_timestamp_seconds",
      "When that entry was written, in seconds since 1970.",
      snapshots
        .filter(({ timestampMs }) => timestampMs > 0) // One without any write has no time.
        .map(({ labels, timestampMs }) => ({ labels, value: timestampMs / 1000 })),
    ),
    histogram(
      "dt_raft_commit_seconds",
      "At the leader: time until the writes of one turn are committed.",
      meter.commits,
    ),
    histogram(
      "dt_raft_apply_seconds",
      "Time in which the state machine takes the entries of one turn.",
      meter.applies,
    ),
    counter(
      "dt_raft_messages_dropped_total",
      "Messages to members that could not be sent.",
      dropped,
    ),
    counter(
      "dt_raft_messages_refused_total",
      "Messages that no member of the group has sent, or that are damaged.",
      [
        { labels: { reason: "foreign" }, value: foreign },
        { labels: { reason: "malformed" }, value: malformed },
      ],
    ),
    gauge(
      "dt_raft_refused_members",
      "Members without a connection because one of both refuses the other.",
      transport.refusals().length,
    ),
    gauge(
      "dt_kv_nodes",
      "Keys and directories in the tree of a group.",
      ofTrees((tree) => tree.nodeCount),
    ),
    gauge(
      "dt_kv_revision",
      "Revision of the last write to the tree of a group. It counts writes, however many a request brings.",
      ofTrees((tree) => tree.revision),
    ),
    gauge(
      "dt_kv_history_bytes",
      "Memory that the history of a group's tree takes, as its limit counts it.",
      ofTrees((tree) => tree.history.bytes),
    ),
    gauge(
      "dt_kv_replica_differs",
      "At the leader: 1 for a member whose keys are not those of the leader, as of the last comparison.",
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

/** Those that the leader sends entries to. A witness has no log. */
function othersOf({ nodeId, progress, configuration }: GroupStatus): GroupStatus["progress"] {
  return progress.filter(
    (member) =>
      member.nodeId !== nodeId && configuration.witnesses?.includes(member.nodeId) !== true,
  );
}
