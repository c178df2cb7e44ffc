import { checkJobs } from "./check-jobs.ts";
import { Compaction } from "./compaction.ts";
import type { GiveEvent, MoveEvent, QueueEvent, ReadEvent, SendEvent } from "./queue-event.ts";

/** Returns the violations in a history of producers, consumers and workers. The history must read every partition to its end. */
export function checkQueueHistory(events: readonly QueueEvent[]): string[] {
  const sends = events.filter((each) => each.event === "send");
  const reads = events.filter((each) => each.event === "read");
  const compaction = new Compaction(events);
  return [
    ...checkPositions(sends, reads),
    ...checkOutcomes(sends, reads, compaction),
    ...checkOrder(sends, reads),
    ...checkSteps(
      events.filter(
        (each) => each.event === "read" || each.event === "move" || each.event === "give",
      ),
      compaction,
    ),
    ...checkJobs(events.filter((each) => "startMs" in each)),
  ];
}

function positionOf({ partition, offset }: { partition?: string; offset?: number }): string {
  return `${partition}/${offset}`;
}

/** Checks that sends and reads agree on one message per position and one position per message. */
function checkPositions(sends: readonly SendEvent[], reads: readonly ReadEvent[]): string[] {
  const problems = new Set<string>();
  const byPosition = new Map<string, string>();
  const byValue = new Map<string, string>();
  for (const each of [...sends.filter(({ outcome }) => outcome === "ok"), ...reads]) {
    const position = positionOf(each);
    const other = byPosition.get(position) ?? each.value;
    const before = byValue.get(each.value) ?? position;
    if (other !== each.value) {
      problems.add(`${position} holds both ${other} and ${each.value}`);
    }
    if (before !== position) {
      problems.add(`${each.value} is at ${before} and at ${position}`);
    }
    byPosition.set(position, each.value);
    byValue.set(each.value, position);
  }
  return [...problems];
}

/** Checks that every acknowledged message was read or compacted, and that no rejected or unsent message was. */
function checkOutcomes(
  sends: readonly SendEvent[],
  reads: readonly ReadEvent[],
  compaction: Compaction,
): string[] {
  const read = new Set(reads.map(({ value }) => value));
  const outcomes = new Map(sends.map(({ value, outcome }) => [value, outcome]));
  const lost = sends.filter(
    ({ outcome, value, partition = "", offset = 0 }) =>
      outcome === "ok" && !read.has(value) && compaction.isRequired(partition, offset, null),
  );
  return [
    ...lost.map((each) => `${each.value} was acknowledged at ${positionOf(each)} but never read`),
    ...[...read]
      .filter((value) => (outcomes.get(value) ?? "failed") === "failed")
      .map(
        (value) =>
          `${value} was read but ${outcomes.has(value) ? "its send failed" : "never sent"}`,
      ),
  ];
}

/** Checks that messages with the same producer and key are stored in send order. */
function checkOrder(sends: readonly SendEvent[], reads: readonly ReadEvent[]): string[] {
  const problems: string[] = [];
  const positions = new Map(reads.map((each) => [each.value, each]));
  const last = new Map<string, ReadEvent>();
  for (const { producer, key, value } of sends) {
    const position = positions.get(value);
    if (position !== undefined) {
      const of = JSON.stringify([producer, key, position.partition]);
      const before = last.get(of);
      if (before !== undefined && before.offset > position.offset) {
        problems.push(
          `${value} was sent after ${before.value} but precedes it in ${position.partition}`,
        );
      }
      last.set(of, position);
    }
  }
  return problems;
}

/**
 * Checks that a consumer reads consecutive offsets until it seeks or is assigned the partition again. A group
 * member may read only assigned partitions and may not skip messages that the group has not read.
 * In a compacted partition, both may skip what compaction may have removed.
 */
function checkSteps(
  steps: readonly (ReadEvent | MoveEvent | GiveEvent)[],
  compaction: Compaction,
): string[] {
  const problems: string[] = [];
  /** The expected next offset, by consumer and partition. */
  const next = new Map<string, number | "anywhere" | "given">();
  /** The highest position reached, by group and partition. */
  const ends = new Map<string, number>();
  for (const each of steps) {
    const { consumer, partition } = each;
    const of = JSON.stringify([consumer, partition]);
    if (each.event === "give") {
      next.set(of, "given");
      continue;
    }
    const { group, offset } = each;
    const ofGroup = JSON.stringify([group, partition]);
    const end = ends.get(ofGroup);
    if (each.event === "move") {
      next.set(of, group === undefined ? (offset ?? "anywhere") : "anywhere");
      ends.set(ofGroup, Math.max(end ?? 0, offset ?? 0));
      continue;
    }
    const expected = next.get(of) ?? (group === undefined ? "anywhere" : "nothing");
    const got = `${consumer} read offset ${each.offset} of ${partition}`;
    const from = expected === "given" ? end : expected;
    const skipped =
      typeof from === "number"
        ? compaction.firstRequired(partition, from, each.offset, consumer)
        : null;
    compaction.onRead(consumer, partition, each.value);
    if (expected === "nothing") {
      problems.push(`${got}, which ${group} has not assigned to it`);
    } else if (expected === "given" && skipped !== null) {
      problems.push(`${got}, but group ${group} skipped offset ${skipped}`);
    } else if (typeof expected === "number" && (skipped !== null || each.offset < expected)) {
      problems.push(`${got} when ${skipped ?? expected} was next`);
    }
    next.set(of, each.offset + 1);
    ends.set(ofGroup, Math.max(end ?? 0, each.offset + 1));
  }
  return problems;
}
