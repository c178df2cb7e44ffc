import { historyTerm } from "@dt/raft/internal";
import type { ListedGroup } from "./group-entry.ts";
import { CONFIG_GROUP_ID } from "./names.ts";
import { validGroups } from "./valid-groups.ts";

/** One above the highest id ever used. `listed` is in id order. */
export function idAfter(listed: readonly ListedGroup[]): number {
  return Math.max(CONFIG_GROUP_ID, listed.at(-1)?.groupId ?? 0) + 1;
}

/**
 * A restore or a recovery can lose the newest groups. Running clients have cached their ids, and would send the messages of a lost
 * topic to a new one. The ids therefore continue at the history's first term, which follows the clock.
 */
export function idAfterLost(
  listed: readonly ListedGroup[],
  history: { readonly term: number; readonly startMs: number } | undefined,
): number {
  if (history !== undefined) {
    return history.startMs > 0 ? historyTerm(0, history.startMs) : history.term;
  }
  // Below `NEW_HISTORY_LEVEL`, only the entries record the history.
  return validGroups(listed).reduce((id, { entry }) => Math.max(id, entry.firstTerm ?? 0), 0);
}
