import type { KvStateMachine } from "@dt/kv";
import { valuesIn } from "@dt/kv/internal";
import { ServerError } from "../errors.ts";
import { decodeGroupEntry, groupIdOf, GROUPS, type GroupEntry } from "./group-entry.ts";

export interface StoredGroup {
  readonly groupId: number;
  readonly entry: GroupEntry | ServerError;
}

type Decoded = Pick<StoredGroup, "entry">;
type Valid<T> = Omit<T, "entry"> & { readonly entry: GroupEntry };

/** Returns undefined if the group is missing or its entry is invalid. */
export function validEntry(group: Decoded | null | undefined): GroupEntry | undefined {
  return group?.entry instanceof ServerError ? undefined : group?.entry;
}

/** Skips the groups whose entry is invalid. */
export function validGroups<T extends Decoded>(groups: readonly T[]): Valid<T>[] {
  return groups.filter((group): group is T & Valid<T> => validEntry(group) !== undefined);
}

/** Like `validGroups`, but also skips the removed groups. */
export function wantedGroups<T extends Decoded>(groups: readonly T[]): Valid<T>[] {
  return validGroups(groups).filter(({ entry }) => entry.state === "wanted");
}

/** All groups in a local copy of the cluster metadata. */
export function decodeGroups(metadata: KvStateMachine["directory"]): StoredGroup[] {
  return Array.from(valuesIn(metadata, GROUPS), (value) => {
    const groupId = groupIdOf(value.key) ?? 0;
    return { groupId, entry: decodeGroupEntry(groupId, value.copyValue()) };
  });
}
