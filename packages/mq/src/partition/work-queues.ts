import { SeenIds } from "./seen-ids.ts";
import type { OpenJob, WorkChange } from "./work-change.ts";

/** Holds the delayed jobs of a partition against retention until its first queue exists. */
export const PLACEHOLDER_QUEUE = "(no worker yet)";

/** What the workers of one queue have done of a partition. */
export interface WorkQueue {
  /** It takes the messages with one of these; those of an empty list, all. Never changes. */
  readonly tags: readonly string[];
  /** Changes so far: one that was made for an earlier state does not count. */
  version: number;
  /** Messages from here on were never looked at. */
  nextOffset: number;
  /** Those before that are not done, by offset. */
  readonly open: Map<number, OpenJob>;
  readonly ids: SeenIds;
}

/** The work queues of a partition. The leader decides who gets what; here stands what became of it, the same on every replica. */
export class WorkQueues {
  readonly #queues = new Map<string, WorkQueue>();

  get all(): ReadonlyMap<string, WorkQueue> {
    return this.#queues;
  }

  /** True when the placeholder exists although a real queue has replaced it. */
  get hasObsoletePlaceholder(): boolean {
    return this.#queues.size > 1 && this.#queues.has(PLACEHOLDER_QUEUE);
  }

  /** The lowest offset that some queue has not read yet; Infinity without queues. */
  firstUnreadOffset(): number {
    let first = Infinity;
    for (const { nextOffset } of this.#queues.values()) {
      first = Math.min(first, nextOffset);
    }
    return first;
  }

  /** The lowest offset that is unread, delayed, running or waiting for a retry in some queue; Infinity without queues. */
  firstUnfinishedOffset(): number {
    let first = this.firstUnreadOffset();
    for (const { open } of this.#queues.values()) {
      for (const offset of open.keys()) {
        first = Math.min(first, offset);
      }
    }
    return first;
  }

  restore(queues: ReadonlyMap<string, WorkQueue>): void {
    this.#queues.clear();
    queues.forEach((queue, name) => this.#queues.set(name, queue));
  }

  /** False when the queue has changed since, and then it stays as it is. */
  change(change: WorkChange, startOffset: number): boolean {
    const { queue: name, tags, version, nextOffset, jobs, ids } = change;
    const queue = this.#queues.get(name) ?? newQueue(tags);
    if (queue.version !== version) {
      return false;
    }
    this.#queues.set(name, queue);
    queue.version++;
    queue.nextOffset = nextOffset;
    for (const [offset, job] of jobs) {
      if (job === null || offset < startOffset) {
        queue.open.delete(offset);
      } else {
        queue.open.set(offset, job);
      }
    }
    ids.forEach((timestampMs, id) => queue.ids.add(id, timestampMs));
    return true;
  }

  delete(name: string): boolean {
    return this.#queues.delete(name);
  }

  /** Messages before `startOffset` are gone, whether they were done or not. */
  trim(startOffset: number): void {
    for (const { open } of this.#queues.values()) {
      for (const offset of open.keys()) {
        if (offset < startOffset) {
          open.delete(offset);
        }
      }
    }
  }
}

export function newQueue(tags: readonly string[]): WorkQueue {
  return { tags, version: 0, nextOffset: 0, open: new Map(), ids: new SeenIds() };
}
