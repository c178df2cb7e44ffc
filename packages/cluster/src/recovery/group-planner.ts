// Decides what a recovery does with one group. The recovery of running nodes and that of a stopped node differ
// in how they find the survivors' replicas, and in how they apply this decision.
import type { Configuration } from "@dt/raft";

type Voters = Pick<Configuration, "voters" | "nextVoters" | "witnesses">;

/** The surviving replica from which a group would continue. */
interface Source {
  readonly nodeId: number;
  readonly configuration: Voters;
  /** See `GroupStatus.witnessFault`. Null if the witness cannot be asked, or if the recovery deletes its record. */
  readonly witnessFault?: string | null;
}

export interface GroupDecision {
  readonly isForced: boolean;
  /** The replicas that remain, whether by force or through consensus. */
  readonly kept: readonly number[];
  readonly gone: readonly number[];
}

/** A witness counts as a survivor unless it will never vote for `source`. */
export function planGroup(source: Source, survivors: readonly number[]): GroupDecision {
  const { nodeId, configuration, witnessFault: fault } = source;
  const isWitnessLost = fault === null || fault === "behind" || fault === "absent";
  const witnesses = isWitnessLost ? [] : (configuration.witnesses ?? []);
  const replicas = ascending([nodeId, ...replicasOf(configuration)]);
  return {
    isForced: mustForce(configuration, [...survivors, ...witnesses]),
    kept: replicas.filter((id) => survivors.includes(id)),
    gone: replicas.filter((id) => !survivors.includes(id)),
  };
}

/**
 * The rule of every recovery: a group is forced only if the survivors are not its majority. They then cannot elect a leader
 * without the forced log, in whichever order they start.
 */
export function mustForce({ voters, nextVoters }: Voters, survivors: readonly number[]): boolean {
  return [voters, nextVoters].some(
    (half) =>
      half.length > 0 && 2 * half.filter((id) => survivors.includes(id)).length <= half.length,
  );
}

/** The voters that store the log, in both halves of a joint configuration. */
export function replicasOf({ voters, nextVoters, witnesses = [] }: Voters): number[] {
  return ascending([...voters, ...nextVoters]).filter((id) => !witnesses.includes(id));
}

export function ascending(ids: Iterable<number>): number[] {
  return [...new Set(ids)].toSorted((a, b) => a - b);
}
