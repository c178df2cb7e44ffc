import { DEFAULT_GROUP_OPTIONS } from "@dt/raft/internal";
import { describeEnvironment, type Environment } from "../harness/environment.ts";
import { GroupsCluster, type GroupsClusterOptions } from "./groups-cluster.ts";
import { pause } from "../harness/wait.ts";
import { warmUpWith, type Timed } from "../harness/rounds.ts";

export interface FailoverReport {
  readonly workload: "many groups, a node killed";
  readonly nodes: number;
  readonly groups: number;
  /** The number of groups that the killed node led. */
  readonly hitGroups: number;
  /** The time from the kill until the survivors agree on the leader of every group. */
  readonly ledAgainMs: number;
  readonly limitMs: number;
  /** Groups that changed leader although the killed node did not lead them. */
  readonly movedGroups: number;
  readonly environment: Environment;
  /** Failed checks. Empty on success. */
  readonly problems: readonly string[];
}

const LIMIT_TIMEOUTS = 3;

/** Kills the node that leads the most groups while all groups are idle. */
export async function runGroupsFailover(
  options: GroupsClusterOptions & Timed,
): Promise<FailoverReport> {
  const { nodes, groups } = options;
  const limitMs = LIMIT_TIMEOUTS * DEFAULT_GROUP_OPTIONS.electionTimeoutMaxMs;
  await using cluster = await GroupsCluster.start(options);
  await cluster.leaders();
  await warmUpWith(options, 0, () =>
    Promise.all(cluster.trees.map((tree) => tree.put("bench/key", ""))),
  );
  await pause(options.seconds * 1000);
  const before = await cluster.leaders();
  const victim = mostFrequent(before);
  await cluster.kill(victim);
  const startMs = performance.now();
  const after = await cluster.leaders();
  const ledAgainMs = Math.round(performance.now() - startMs);
  const hitGroups = before.filter((leader) => leader === victim).length;
  const isMoved = (leader: number, i: number): boolean => leader !== victim && after[i] !== leader;
  const movedGroups = before.filter(isMoved).length;
  const problems = [
    ...(ledAgainMs > limitMs ? [`a group had no leader for more than ${limitMs} ms`] : []),
    ...(movedGroups > 0 ? [`${movedGroups} unaffected groups changed their leader`] : []),
  ];
  const workload = "many groups, a node killed";
  const figures = { hitGroups, ledAgainMs, limitMs, movedGroups };
  return {
    workload,
    nodes,
    groups,
    ...figures,
    environment: describeEnvironment("fsync"),
    problems,
  };
}

function mostFrequent(leaders: readonly number[]): number {
  const countOf = (id: number): number => leaders.filter((leader) => leader === id).length;
  return [...new Set(leaders)].toSorted((a, b) => countOf(b) - countOf(a))[0] ?? 0;
}
