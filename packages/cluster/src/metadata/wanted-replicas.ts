import { tryParseJson } from "@dt/codec/internal";
import { type KvStateMachine } from "@dt/kv";
import { valuesIn } from "@dt/kv/internal";
import { ServerError } from "../errors.ts";
import type { GroupEntry } from "./group-entry.ts";
import { COORDINATOR_KIND, PARTITION_KIND, FLAT_KIND, TOPICS } from "./names.ts";
import { decodeGroups, type StoredGroup, validEntry, validGroups } from "./valid-groups.ts";

type Metadata = KvStateMachine["directory"];

/** The wanted replica count of every group and topic that is created without one. */
export const DEFAULT_REPLICAS = 3;
/** A group with this many replicas gets a witness. */
export const REPLICAS_WITH_WITNESS = 2;

/**
 * The wanted replica count of each group, by id. Earlier versions stored none, so it is inferred for their groups:
 *
 * - The etcd store and the coordinators want the default.
 * - A partition wants the count of its topic. If no older group had more replicas, the size of the cluster probably limited
 *   that count, and the partition wants the default.
 * - Any other group wants the replicas that it was created with.
 *
 * `topics` has the `replicas` of each topic's entry, by name.
 */
export function wantedReplicas(
  groups: readonly StoredGroup[],
  topics: ReadonlyMap<string, number>,
): ReadonlyMap<number, number> {
  const oldestFirst = validGroups(groups).toSorted(
    (a, b) => a.entry.incarnation - b.entry.incarnation,
  );
  const wanted = new Map<number, number>();
  let largest = 0;
  for (const { groupId, entry } of oldestFirst) {
    const { kind, members, founders = members, witness } = entry;
    const isPartition = kind === PARTITION_KIND;
    const count = Math.max(
      members.length,
      founders.length,
      witness === undefined ? 0 : REPLICAS_WITH_WITNESS,
      isPartition ? (topics.get(String(entry["topic"])) ?? 0) : 0,
    );
    const wantsDefault =
      kind === FLAT_KIND || kind === COORDINATOR_KIND || (isPartition && count >= largest);
    wanted.set(groupId, entry.replicas ?? Math.max(count, wantsDefault ? DEFAULT_REPLICAS : 0));
    largest = Math.max(largest, founders.length);
  }
  return wanted;
}

/** A single replica keeps its witness while it waits for a second one. */
export function needsWitness(size: number, wanted: number, hasWitness: boolean): boolean {
  return size === REPLICAS_WITH_WITNESS || (hasWitness && size === 1 && wanted > 1);
}

/** Whether a resize has yet to add or remove the witness. A witness that no resize has asked to change stays as it is. */
export function awaitsWitnessChange(entry: GroupEntry | ServerError): entry is GroupEntry {
  if (entry instanceof ServerError || entry.state !== "wanted") {
    return false;
  }
  const { members, replicas = members.length, wantsWitness } = entry;
  const hasWitness = entry.witness !== undefined;
  return (
    wantsWitness === !hasWitness &&
    wantsWitness === needsWitness(members.length, replicas, hasWitness)
  );
}

/** Why a group cannot want `count` replicas, or null. The default is allowed in a cluster of any size. */
export function problemOfReplicas(count: number, nodeCount: number): string | null {
  const most = Math.max(nodeCount, DEFAULT_REPLICAS);
  return Number.isInteger(count) && count >= 1 && count <= most
    ? null
    : `replicas: ${count} is not an integer within 1..${most}`;
}

/** Whether `wantedReplicas` needs the topics for this group. */
export function needsTopicCount(group: StoredGroup): boolean {
  const entry = validEntry(group);
  return entry?.kind === PARTITION_KIND && entry.state === "wanted" && entry.replicas === undefined;
}

/** The `topics` of `wantedReplicas`, from the keys and values below `topics`. */
export function topicCounts(
  values: Iterable<{ readonly key: string; readonly value: Buffer }>,
): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { key, value } of values) {
    const replicas = replicasOfTopic(value);
    if (replicas !== null) {
      counts.set(key.slice(TOPICS.length + 1), replicas);
    }
  }
  return counts;
}

/** Null for an invalid entry. Listing the topics reports those. */
function replicasOfTopic(entry: Buffer): number | null {
  const { replicas } = (tryParseJson(entry) ?? {}) as { readonly replicas?: unknown };
  return Number.isInteger(replicas) ? Number(replicas) : null;
}

/** `wantedReplicas` for a local copy of the cluster metadata. A caller that has decoded its groups passes them. */
export function wantedReplicasIn(
  metadata: Metadata,
  groups: readonly StoredGroup[] = decodeGroups(metadata),
): ReadonlyMap<number, number> {
  const topics = groups.some(needsTopicCount) ? [...valuesIn(metadata, TOPICS)] : [];
  const values = topics.map((topic) => ({ key: topic.key, value: topic.copyValue() }));
  return wantedReplicas(groups, topicCounts(values));
}

/**
 * Counts the replicas of a group on nodes of the cluster. A new member counts once it votes. A leaving
 * member stops counting once the cluster metadata drops it. `voters` is empty if unknown.
 */
export function countReplicas(
  members: readonly number[],
  voters: readonly number[],
  nodes: ReadonlySet<number>,
): number {
  const count = (ids: readonly number[]): number => ids.filter((id) => nodes.has(id)).length;
  return voters.length === 0 ? count(members) : Math.min(count(members), count(voters));
}

/** The warning for a group or topic that has fewer replicas than it wants. */
export function describeUnderReplication(replicas: number, wanted: number): string {
  return `under-replicated, ${replicas} of ${wanted} replicas. Once the cluster has ${wanted} nodes and all are up, dt cluster balance adds the rest`;
}
