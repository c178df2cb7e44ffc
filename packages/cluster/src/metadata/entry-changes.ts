import { ANY, FLAG, type OptionRules } from "@dt/codec/internal";
import type { GroupOptions } from "@dt/raft";
import { checkGroupEntry, FIRST_WITNESS, type GroupEntry } from "./group-entry.ts";
import { hasDefaultReplicas } from "./system-groups.ts";
import { awaitsWitnessChange } from "./wanted-replicas.ts";

/** The definition of a group for `GroupAdmin.add`. */
export interface NewGroup {
  /** Default: one above the highest id ever used. */
  readonly groupId?: number | undefined;
  readonly kind: string;
  /** The ids of the voting nodes. */
  readonly members: readonly number[];
  /** The wanted replica count. `ClusterAdmin.widen` adds the replicas that are missing. Default: the number of `members`. */
  readonly replicas?: number | undefined;
  readonly options?: GroupOptions | undefined;
  /** The `dt/mq` topic that the group belongs to. */
  readonly topic?: string | undefined;
  /** Use two members and a witness instead of three members. Default: false. */
  readonly hasWitness?: boolean | undefined;
  /** The preferred leader zones, best first. Default: those of the cluster. */
  readonly leaderZones?: readonly string[] | undefined;
  /** The unavailable nodes. Those in `members` start their replicas when they return, and the others get the missing ones. @internal */
  readonly awaited?: readonly number[];
  /** See `creationTermOf`. @internal */
  readonly creationTerm?: number | undefined;
  /** See `GroupEntry.defaultReplicas`. @internal */
  readonly defaultReplicas?: number | undefined;
}

export const NEW_GROUP_RULES: OptionRules<NewGroup> = {
  groupId: ANY,
  kind: ANY,
  members: ANY,
  replicas: ANY,
  options: ANY,
  topic: ANY,
  hasWitness: FLAG,
  leaderZones: ANY,
  awaited: ANY,
  creationTerm: ANY,
  defaultReplicas: ANY,
};

/** The properties of a group that can be changed while it runs. */
export interface GroupChange {
  /** The ids of the nodes that should vote in the group. */
  readonly members?: readonly number[];
  /**
   * The wanted replica count. Default: the number of `members` if that changes, otherwise the current count. With
   * `members` it is a resize: the cluster then adds a witness to two members, and removes one that is no longer needed.
   */
  readonly replicas?: number;
  /** Replaces all options of the entry. Omitted options fall back to those of the kind and the node. */
  readonly options?: GroupOptions;
  /** The preferred leader zones, best first. An empty list selects those of the cluster. */
  readonly leaderZones?: readonly string[];
  /** The unavailable nodes, which get the missing replicas when they return. @internal */
  readonly awaited?: readonly number[];
  /** False if `replicas` repeats the wanted count, so that a system group keeps following the voters. @internal */
  readonly isChosen?: boolean;
}

export const GROUP_CHANGE_RULES: OptionRules<GroupChange> = {
  members: ANY,
  replicas: ANY,
  options: ANY,
  leaderZones: ANY,
  awaited: ANY,
  isChosen: FLAG,
};

/** `previous` is the removed incarnation that had this id, or null. */
export function newEntry(
  groupId: number,
  {
    kind,
    members,
    replicas = members.length,
    options = {},
    topic,
    leaderZones,
    hasWitness = false,
    awaited,
    creationTerm,
    defaultReplicas,
  }: NewGroup,
  previous: number | null,
): GroupEntry {
  return checkGroupEntry(groupId, {
    kind,
    members,
    founders: members,
    replicas,
    options,
    state: "wanted",
    // A timestamp keeps it distinct from incarnations that are missing from restored metadata.
    incarnation: Math.max(Date.now(), (previous ?? 0) + 1),
    ...(previous === null ? {} : { previous }),
    ...(topic === undefined ? {} : { topic }),
    ...(creationTerm === undefined ? {} : { creationTerm }),
    ...(defaultReplicas === undefined ? {} : { defaultReplicas }),
    ...(leaderZones && { leaderZones }),
    ...awaiting(members, replicas, awaited),
    ...(hasWitness ? { witness: FIRST_WITNESS } : {}),
  });
}

/** The entry after `GroupAdmin.change`. Throws DT_SERVER_GROUP_INVALID. */
export function changedEntry(
  groupId: number,
  entry: GroupEntry,
  { awaited = entry.awaited, isChosen = true, ...change }: GroupChange,
): GroupEntry {
  const { length } = change.members ?? entry.members;
  const resized = length === entry.members.length ? {} : { replicas: length };
  const { wantsWitness: _earlier, awaited: _before, ...rest } = entry;
  const isResize = change.members !== undefined && change.replicas !== undefined;
  const { replicas } = { ...resized, ...change };
  const source = replicas !== undefined &&
    hasDefaultReplicas(entry) &&
    (isChosen || replicas !== entry.replicas) && { defaultReplicas: isChosen ? 0 : replicas };
  const checked = checkGroupEntry(groupId, { ...rest, ...resized, ...change, ...source });
  const next = { ...checked, ...awaiting(checked.members, checked.replicas ?? 0, awaited) };
  const wantsWitness = isResize ? entry.witness === undefined : entry.wantsWitness;
  const unfinished = { ...next, wantsWitness };
  return awaitsWitnessChange(unfinished) ? unfinished : next;
}

function awaiting(
  members: readonly number[],
  replicas: number,
  unavailable: readonly number[] = [],
): Pick<GroupEntry, "awaited"> {
  const awaited = unavailable.filter((id) => !members.includes(id));
  return members.length < replicas && awaited.length > 0 ? { awaited } : {};
}
