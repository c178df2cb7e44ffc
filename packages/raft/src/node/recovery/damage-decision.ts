import { type ConfigPayload, decodeConfigPayload } from "../../entry/config-payload.ts";
import type { NodeId } from "../../core/message.ts";
import type { DamagedRange, LogState } from "../../log/raft-log.ts";
import type { SnapshotMeta } from "../../log/snapshot-store.ts";
import { FetchResult } from "./entry-fetch.ts";
import type { Member } from "../group-config.ts";

/** The local state of a node with a corrupt log. */
export interface DamagedNode {
  readonly nodeId: NodeId;
  /** The group's initial members. */
  readonly start: readonly Member[];
  /** The group's initial witness, which votes but has no entries. */
  readonly startWitness?: NodeId | undefined;
  readonly state: LogState;
  /** The node's snapshots, newest first. */
  readonly snapshots: readonly SnapshotMeta[];
}

type Membership = Pick<ConfigPayload, "members" | "voters" | "nextVoters">;

/**
 * Drops the unknown results of former members, which are in neither the configuration before the range
 * nor any known later one. They may be gone permanently and do not affect the decision.
 */
export function withoutFormer(
  { firstIndex }: DamagedRange,
  results: ReadonlyMap<NodeId, FetchResult>,
  node: DamagedNode,
): ReadonlyMap<NodeId, FetchResult> {
  const active = membershipBefore(firstIndex, node);
  if (active === null) {
    return results;
  }
  const { state, snapshots } = node;
  const later = [
    ...state.configs.filter(({ index }) => index >= firstIndex).map(({ payload }) => payload),
    ...snapshots
      .filter((each) => each.membershipIndex >= firstIndex)
      .map((each) => each.membership),
  ];
  const members = [active, ...later.map(decodeConfigPayload)].flatMap((each) => each.members);
  const ids = new Set(members.map(({ nodeId }) => nodeId));
  return new Map(
    [...results].filter(([id, result]) => result !== FetchResult.unknown || ids.has(id)),
  );
}

/**
 * Whether no entry from the corrupt range on can be committed, so that the log may be truncated there.
 * All other members, including every voter, must confirm that they do not have the range.
 *
 * A committed entry is on a majority of voters, or on a majority of each half of a joint
 * configuration. The configuration before the range decides its first entry, and therefore all later
 * ones. That entry may end a joint configuration, in which case one half commits it alone. So a node
 * cannot tell if it is the only voter of either half, or does not know the voters.
 */
export function isUndecided(
  { firstIndex }: DamagedRange,
  results: ReadonlyMap<NodeId, FetchResult>,
  node: DamagedNode,
): boolean {
  const { nodeId, state, snapshots } = node;
  const isCommitted =
    state.hardState.commitIndex >= firstIndex || snapshots.some(({ index }) => index >= firstIndex);
  const active = membershipBefore(firstIndex, node);
  if (isCommitted || active === null) {
    return false;
  }
  const halves = [active.voters, active.nextVoters].filter((half) => half.length > 0);
  const isSoleVoter = halves.some((half) => half.length === 1 && half[0] === nodeId);
  const others = halves.flat().filter((id) => id !== nodeId);
  const areAbsent = [...results.values()].every((result) => result === FetchResult.absent);
  return !isSoleVoter && areAbsent && others.every((id) => results.has(id));
}

/** Returns the other voters for the entry at `index`, or null if they are unknown. */
export function otherVotersOf(index: number, node: DamagedNode): NodeId[] | null {
  const active = membershipBefore(index, node);
  const ids = new Set([...(active?.voters ?? []), ...(active?.nextVoters ?? [])]);
  return active === null ? null : [...ids].filter((id) => id !== node.nodeId);
}

/** Returns the configuration that decides the entry at `index`, or null if it is unknown. */
function membershipBefore(
  index: number,
  { start, startWitness, state, snapshots }: DamagedNode,
): Membership | null {
  const inLog = state.configs.findLast((config) => config.index < index);
  if (inLog !== undefined) {
    return decodeConfigPayload(inLog.payload);
  }
  const [newest] = snapshots;
  if (newest === undefined ? state.firstIndex > 1 : newest.index < state.firstIndex - 1) {
    return null;
  }
  if (newest !== undefined && newest.membershipIndex > 0) {
    return decodeConfigPayload(newest.membership);
  }
  const witnesses = startWitness === undefined ? [] : [startWitness];
  const voters = [...start.map(({ nodeId }) => nodeId), ...witnesses];
  return start.length === 0 ? null : { members: start, voters, nextVoters: [] };
}
