import { setTimeout as sleep } from "node:timers/promises";
import { historyTerm } from "@dt/raft/internal";
import { isDeletedPartition, type ListedGroup } from "./group-entry.ts";

/** The number of deleted partitions whose entries stay, so that coordinators see them. */
export const KEPT_DELETED = 1000;
/** The terms that a group's first election may take. */
const ELECTION_TERMS = 3;

/**
 * Returns the term that starts a topic's new partitions in a history above those of all earlier topics of that name, or undefined
 * if there were none. Kafka clients compare leader epochs by name. `hasLostTopics` means that `listed` may lack such a topic.
 */
export async function creationTermOf(
  topic: string,
  listed: readonly ListedGroup[],
  hasLostTopics: boolean,
): Promise<number | undefined> {
  const deleted = listed.map(({ entry }) => entry).filter(isDeletedPartition);
  const earlier = deleted.filter((entry) => entry["topic"] === topic);
  if (earlier.length === 0 && !hasLostTopics && deleted.length < KEPT_DELETED) {
    return undefined;
  }
  const last = earlier.reduce(
    (max, each) => Math.max(max, each.firstTerm ?? each.creationTerm ?? 0),
    0,
  );
  if (last + ELECTION_TERMS > historyTerm(0, Date.now())) {
    // A partition numbers a history by the second in which it starts.
    await sleep(1000);
  }
  return Math.max(last + ELECTION_TERMS, historyTerm(0, Date.now()));
}
