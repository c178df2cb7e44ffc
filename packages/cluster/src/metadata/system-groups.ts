// The groups that dt creates for the whole cluster: the etcd store and the coordinators. They should tolerate as many failures as the config group.
import { tryParseJson } from "@dt/codec/internal";
import type { GroupEntry } from "./group-entry.ts";
import { COORDINATOR_KIND, FLAT_KIND } from "./names.ts";
import { wantedGroups, type StoredGroup } from "./valid-groups.ts";
import { DEFAULT_REPLICAS } from "./wanted-replicas.ts";

/** The cluster metadata key that names the group of the etcd store. */
export const ETCD_STORE_KEY = "etcd/store";

const MAX_REPLICAS = 5;

/** Parses the value of `ETCD_STORE_KEY`. Returns 0 if there is no valid one. */
export function etcdGroupIn(value: Buffer | null): number {
  const { group } = ((value && tryParseJson(value)) ?? {}) as { readonly group?: unknown };
  return Number.isInteger(group) ? Number(group) : 0;
}

/** The default replica count of a system group. A fourth replica would tolerate no more failures than three. */
export function systemReplicas(voters: number): number {
  return voters >= MAX_REPLICAS ? MAX_REPLICAS : DEFAULT_REPLICAS;
}

/** Whether the entry may be that of a system group whose replica count nobody has chosen. */
export function hasDefaultReplicas(entry: GroupEntry): boolean {
  const { kind, members, defaultReplicas = DEFAULT_REPLICAS } = entry;
  const { replicas = Math.max(DEFAULT_REPLICAS, members.length) } = entry;
  return (kind === COORDINATOR_KIND || kind === FLAT_KIND) && replicas === defaultReplicas;
}

/** Replaces the stored counts of the system groups that have the default. `voters` is the number of the config group's voters. */
export function withSystemReplicas(
  stored: ReadonlyMap<number, number>,
  groups: readonly StoredGroup[],
  etcdGroupId: number,
  voters: number,
): ReadonlyMap<number, number> {
  const following = wantedGroups(groups).filter(
    ({ groupId, entry }) =>
      hasDefaultReplicas(entry) && (entry.kind === COORDINATOR_KIND || groupId === etcdGroupId),
  );
  const count = systemReplicas(voters);
  return following.every(({ groupId }) => stored.get(groupId) === count)
    ? stored
    : new Map([...stored, ...following.map(({ groupId }) => [groupId, count] as const)]);
}
