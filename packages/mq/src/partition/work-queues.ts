import { SeenIds } from "./seen-ids.ts";
import type { OpenJob, WorkChange } from "./work-change.ts";

/** Holds the delayed jobs of a partition against retention while it has no active queue. */
export const PLACEHOLDER_QUEUE = "(no worker yet)";

/** The progress of one work queue in a partition. */
export interface WorkQueue {
  /** The tag filter. An empty list matches all messages. Never changes. */
  readonly tags: readonly string[];
  /** The number of changes applied. A change based on another version is ignored. */
  version: number;
  /** The first message that the queue has not examined yet. */
  nextOffset: number;
  /** The incomplete jobs before `nextOffset`, by offset. */
  readonly open: Map<number, OpenJob>;
  readonly ids: SeenIds;
}

/** The replicated state of a partition's work queues. The leader makes the decisions, and this class applies them. */
export class WorkQueues {
  readonly #queues = new Map<string, WorkQueue>();

  get all(): ReadonlyMap<string, WorkQueue> {
    return this.#queues;
  }

  /**
   * The queues whose jobs retention keeps. A queue with deleted unread messages counts as abandoned until its next take: earlier
   * versions let retention overtake a queue without workers.
   */
  active(startOffset: number): WorkQueue[] {
    return [...this.#queues]
      .filter(([name, { nextOffset }]) => name !== PLACEHOLDER_QUEUE && nextOffset >= startOffset)
      .map(([, queue]) => queue);
  }

  /** An active queue replaces the placeholder: it started at the oldest message, so it keeps everything that the placeholder kept. */
  hasObsoletePlaceholder(startOffset: number): boolean {
    return this.#queues.has(PLACEHOLDER_QUEUE) && this.active(startOffset).length > 0;
  }

  restore(queues: ReadonlyMap<string, WorkQueue>): void {
    this.#queues.clear();
    queues.forEach((queue, name) => this.#queues.set(name, queue));
  }

  /** Applies a change. Returns false and changes nothing if it is based on another version. */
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

  /** Drops the jobs before `startOffset`, whether or not they are complete. */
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
