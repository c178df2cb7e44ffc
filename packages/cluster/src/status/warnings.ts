import type { NodeReport } from "../gen/groups.ts";
import { NO_SPACE, span } from "./group-health.ts";

/** Above the error of a reading. The alert ClocksDiffer has the same limit. */
const MAX_CLOCK_OFFSET_MS = 2000;
/** Longer than an election. */
const CUT_OFF_MS = 3000;

/** Describes the problems of the cluster, one sentence each. Leaves out that the nodes in `down` are unreachable. */
export function warningsOf(reports: readonly NodeReport[], down: readonly number[]): string[] {
  const byNode = new Map(reports.map(({ nodeId, health }) => [nodeId, health]));
  const all = [...byNode]
    .flatMap(([nodeId, health]) => (health === undefined ? [] : { nodeId, ...health }))
    .toSorted((a, b) => a.nodeId - b.nodeId);
  const warnings: string[] = [];
  const byLost = Map.groupBy(all, ({ unreachable }) =>
    nameNodes(unreachable.filter((id) => !down.includes(id))),
  );
  for (const [lost, nodes] of byLost) {
    if (lost !== "") {
      warnings.push(`${nameNodes(nodes.map(({ nodeId }) => nodeId))} cannot reach ${lost}`);
    }
  }
  const hasLeader = all.some(({ leaderlessMs }) => leaderlessMs === 0);
  for (const { nodeId, leaderlessMs, clockAheadMs } of all) {
    if (hasLeader && leaderlessMs > CUT_OFF_MS) {
      warnings.push(`node ${nodeId} has been cut off from the leader for ${span(leaderlessMs)}`);
    }
    if (Math.abs(clockAheadMs) > MAX_CLOCK_OFFSET_MS) {
      const offset = `${span(Math.abs(clockAheadMs))} ${clockAheadMs > 0 ? "ahead of" : "behind"}`;
      warnings.push(`the clock of node ${nodeId} is ${offset} the other nodes`);
    }
  }
  const paused = reports.flatMap(({ groups }) =>
    groups.flatMap((each) => each.paused?.nodeIds ?? []),
  );
  for (const [nodeId, { length }] of Map.groupBy(
    paused.toSorted((a, b) => a - b),
    (id) => id,
  )) {
    const partitions = length === 1 ? "1 partition continues" : `${length} partitions continue`;
    warnings.push(
      `the disk of node ${nodeId} is nearly full, so ${partitions} without it; free its disk, trim topics, or replace the node`,
    );
  }
  const full = reports.flatMap(({ groups }) =>
    groups.filter(({ lacksSpace }) => lacksSpace),
  ).length;
  if (full > 0) {
    warnings.push(
      `${full === 1 ? "1 partition rejects" : `${full} partitions reject`} ${NO_SPACE}`,
    );
  }
  if (all.some(({ ignoresRoles }) => ignoresRoles === true)) {
    warnings.push(
      "permissions are not enforced, so every login can change all data; run dt auth enable",
    );
  }
  return warnings;
}

/** The namespaces whose last rollout has failed. */
export function failedRolloutsOf(reports: readonly NodeReport[]): string[] {
  return [...new Set(reports.flatMap(({ health }) => health?.failedRollouts ?? []))];
}

function nameNodes(ids: readonly number[]): string {
  const sorted = ids.toSorted((a, b) => a - b);
  return ids.length === 0 ? "" : `${ids.length === 1 ? "node" : "nodes"} ${sorted.join(", ")}`;
}
