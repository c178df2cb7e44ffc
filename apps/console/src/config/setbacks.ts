import type { Change } from "../api/responses.ts";

export type Setback = "failed" | "stopped" | "rolled back";

/** Returns the releases that went wrong. A release that all instances get again later is not among them. `history` is newest first. */
export function setbacksOf(history: readonly Change[]): Map<number, Setback> {
  const setbacks = new Map<number, Setback>();
  let before: Change | undefined;
  for (const change of history.toReversed()) {
    const { kind, release, rollout } = change;
    const assigned = assignedBy(change);
    for (const lost of assignedBy(before).filter((each) => !assigned.includes(each))) {
      if (before?.rollout?.state === "running" && before.rollout.release === lost) {
        setbacks.set(lost, "stopped");
      } else if (kind === "rollback" && lost > release) {
        setbacks.set(lost, "rolled back");
      }
    }
    if (rollout?.state === "failed") {
      setbacks.set(rollout.release, "failed");
    }
    setbacks.delete(release);
    before = change;
  }
  return setbacks;
}

function assignedBy(change: Change | undefined): number[] {
  return change === undefined ? [] : [change, ...change.rules].map(({ release }) => release);
}
