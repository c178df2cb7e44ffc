import type { KvStateMachine } from "@dt/kv";
import type { Member } from "@dt/raft";
import { nodeFileSystem, type DataDirectory } from "@dt/raft-log-file";
import { GroupRecords } from "../groups/group-records.ts";
import { encodeGroupEntry, groupIdOf, type GroupEntry } from "../metadata/group-entry.ts";
import { decodeGroups, wantedGroups } from "../metadata/valid-groups.ts";
import { REPLICAS_WITH_WITNESS, wantedReplicasIn } from "../metadata/wanted-replicas.ts";
import { isWitnessKey, NO_RECORD } from "../metadata/witness-entry.ts";

/** The wanted groups in the cluster metadata, by id. */
export function groupsIn(directory: KvStateMachine["directory"]): ReadonlyMap<number, GroupEntry> {
  const wanted = wantedGroups(decodeGroups(directory));
  return new Map(wanted.map(({ groupId, entry }) => [groupId, entry]));
}

/**
 * Spreads the groups of a backup evenly over the nodes of a new cluster. Every node computes the same result. Each group
 * gets its wanted replica count if there are enough nodes. Groups in `saved` have data, and the others start empty.
 */
export function placeRestored(
  directory: KvStateMachine["directory"],
  nodes: readonly number[],
  saved: ReadonlySet<number>,
): ReadonlyMap<number, GroupEntry> {
  const loads = new Map(nodes.map((id) => [id, 0]));
  const loadOf = (id: number): number => loads.get(id) ?? 0;
  const placed = new Map<number, GroupEntry>();
  const wanted = wantedReplicasIn(directory);
  for (const [groupId, entry] of groupsIn(directory)) {
    const { founders: _initialMembers, wantsWitness: _wantsWitness, witness, ...kept } = entry;
    const count = wanted.get(groupId) ?? entry.members.length;
    // Witness records belong to the old cluster, so a third replica replaces the witness.
    const replicas = witness !== undefined && count === REPLICAS_WITH_WITNESS ? count + 1 : count;
    const members = [...loads.keys()]
      .toSorted((a, b) => loadOf(a) - loadOf(b) || a - b)
      .slice(0, replicas)
      .toSorted((a, b) => a - b);
    members.forEach((id) => loads.set(id, loadOf(id) + 1));
    const rest = {
      ...kept,
      replicas,
      ...(witness === undefined ? {} : { retiredWitness: witness }),
    };
    // Without `founders`, a node that has lost its restored data waits for the others instead of starting empty.
    placed.set(groupId, { ...rest, members, ...(saved.has(groupId) ? {} : { founders: members }) });
  }
  return placed;
}

/** The new value of a key in the cluster metadata; null if it is unchanged. */
export function restoredValue(placed: ReadonlyMap<number, GroupEntry>, key: string): Buffer | null {
  if (isWitnessKey(key)) {
    return NO_RECORD;
  }
  const groupId = groupIdOf(key);
  const entry = groupId === null ? undefined : placed.get(groupId);
  return entry === undefined ? null : Buffer.from(encodeGroupEntry(groupId as number, entry));
}

/** Makes a node run a group whose data was copied into its data directory. `began` are its members if that data names none. */
export async function keepRestored(
  data: DataDirectory,
  groupId: number,
  entry: GroupEntry,
  began: readonly Member[] = [],
): Promise<void> {
  const record = { entry, revision: 0, phase: "here", began } as const;
  await new GroupRecords(data, nodeFileSystem).write(groupId, record);
}
