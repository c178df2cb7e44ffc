import type { Configuration } from "@dt/raft";

/** From this feature level, every leader of the config group can abandon nodes through consensus. */
export const ABANDON_LEVEL = 6;

/**
 * The rule of every recovery: a group is forced only if the survivors are not its majority. They then cannot elect a leader
 * without the forced log, in whichever order they start. A witness is a survivor only while it votes for one.
 */
export function mustForce(
  { voters, nextVoters }: Pick<Configuration, "voters" | "nextVoters">,
  survivors: readonly number[],
): boolean {
  return [voters, nextVoters].some(
    (half) =>
      half.length > 0 && 2 * half.filter((id) => survivors.includes(id)).length <= half.length,
  );
}

/** Whether a witness will never vote for the replica that reports this fault. */
export function isWitnessLost(fault: string | undefined): boolean {
  return fault === "behind" || fault === "absent";
}

/** The voters that store the log, in both halves of a joint configuration. */
export function replicasOf({ voters, nextVoters, witnesses = [] }: Configuration): number[] {
  return ascending([...voters, ...nextVoters]).filter((id) => !witnesses.includes(id));
}

export function ascending(ids: Iterable<number>): number[] {
  return [...new Set(ids)].toSorted((a, b) => a - b);
}
