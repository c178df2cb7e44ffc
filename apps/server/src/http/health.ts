import type { GroupStatus, RaftGroup } from "@dt/raft";

/** One health check. `problem` is null if it passed. */
export interface Check {
  readonly name: string;
  readonly problem: string | null;
}

/** Formats a probe response. `isVerbose` also lists the passed checks, as Kubernetes components do. */
export function describeChecks(
  probe: string,
  checks: readonly Check[],
  isVerbose: boolean,
): string {
  const failed = checks.filter(({ problem }) => problem !== null);
  if (failed.length === 0 && !isVerbose) {
    return "ok\n";
  }
  const lines = checks.map(({ name, problem }) =>
    problem === null ? `[+]${name} ok` : `[-]${name} failed: ${problem}`,
  );
  return `${lines.join("\n")}\n${probe} check ${failed.length === 0 ? "passed" : "failed"}\n`;
}

/**
 * Checks whether this node can serve the config group, as leader or follower: it knows the leader, and has
 * applied nearly all entries that it knows to be committed. `group` is null during log recovery.
 */
export function readiness(group: ServingGroup | null, phase: Phase): Check[] {
  const status = group?.status() ?? null;
  return [
    { name: "running", problem: phase === "serving" ? null : `the node is ${phase}` },
    { name: "group", problem: groupProblem(status) },
    {
      name: "leader",
      problem: status === null || status.leaderId === 0 ? "no known leader" : null,
    },
    { name: "applied", problem: lagProblem(status, group?.options.catchUpEntries ?? 0) },
  ];
}

/** A node is `serving` once all its ports are open. */
export type Phase = "starting" | "serving" | "stopping";

export type ServingGroup = Pick<RaftGroup<never>, "status" | "options">;

function groupProblem(status: GroupStatus | null): string | null {
  if (status === null) {
    return "the log is not open";
  }
  const { stoppedCode, isRemoved } = status;
  if (stoppedCode !== "") {
    return `stopped with ${stoppedCode}`;
  }
  return isRemoved ? "this node is no longer a member" : null;
}

/** `maxLag` is the lag at which a node may become a voter. */
function lagProblem(status: GroupStatus | null, maxLag: number): string | null {
  if (status === null) {
    return "nothing applied yet";
  }
  const { commitIndex, heardCommitIndex, appliedIndex } = status;
  const lag = Math.max(commitIndex, heardCommitIndex) - appliedIndex;
  return lag <= maxLag ? null : `${lag} entries behind`;
}
