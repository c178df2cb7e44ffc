import type { ReplicaCheck, ReplicaDifference } from "@dt/cluster/internal";
import { KvStateMachine } from "@dt/kv";
import type { GroupStatus, RaftServer } from "@dt/raft";
import { metric } from "./definitions.ts";
import type { Family, Value } from "./family.ts";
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
    metric(
      "dt_raft_leader_known",
      of(({ leaderId }) => Number(leaderId !== 0)),
    ),
    metric(
      "dt_raft_leading",
      of(({ role }) => Number(role === "leader")),
    ),
    metric(
      "dt_raft_leader_changes_total",
      of(({ groupId }) => meter.leaderChanges.get(groupId) ?? 0),
    ),
    metric(
      "dt_raft_term",
      of(({ term }) => term),
    ),
    metric(
      "dt_raft_last_index",
      of(({ lastIndex }) => lastIndex),
    ),
    metric(
      "dt_raft_commit_index",
      of(({ commitIndex }) => commitIndex),
    ),
    metric(
      "dt_raft_applied_index",
      of(({ appliedIndex }) => appliedIndex),
    ),
    metric("dt_raft_follower_lag_entries", statuses.flatMap(lagsOf)),
    metric(
      "dt_raft_alone_seconds",
      statuses
        .filter(({ role }) => role === "leader")
        .map(({ groupId, degradedMs }) => ({
          labels: { group: groupId },
          value: degradedMs / 1000,
        })),
    ),
    metric(
      "dt_raft_pending_proposals",
      of(({ pendingProposals }) => pendingProposals),
    ),
    metric(
      "dt_raft_pending_reads",
      of(({ pendingReads }) => pendingReads),
    ),
    metric(
      "dt_raft_snapshot_index",
      snapshots.map(({ labels, index }) => ({ labels, value: index })),
    ),
    metric(
      "dt_raft_snapshot_timestamp_seconds",
      snapshots
        .filter(({ timestampMs }) => timestampMs > 0) // A snapshot without writes has no timestamp.
        .map(({ labels, timestampMs }) => ({ labels, value: timestampMs / 1000 })),
    ),
    metric("dt_raft_commit_seconds", meter.commits),
    metric("dt_raft_apply_seconds", meter.applies),
    metric("dt_raft_messages_dropped_total", dropped),
    metric("dt_raft_messages_refused_total", [
      { labels: { reason: "foreign" }, value: foreign },
      { labels: { reason: "malformed" }, value: malformed },
    ]),
    metric("dt_raft_refused_members", transport.rejections().length),
    metric("dt_raft_mtu_probes_failed_total", transport.links.failedProbes),
    metric(
      "dt_kv_nodes",
      ofTrees((tree) => tree.nodeCount),
    ),
    metric(
      "dt_kv_revision",
      ofTrees((tree) => tree.revision),
    ),
    metric(
      "dt_kv_history_bytes",
      ofTrees((tree) => tree.history.bytes),
    ),
    metric(
      "dt_raft_replica_diverged",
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
    metric(
      "dt_kv_replica_differs",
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
