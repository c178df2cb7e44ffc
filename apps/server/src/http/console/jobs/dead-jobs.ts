import type { JobInfo, MqClient } from "@dt/mq";
import { DeadJobIndex } from "@dt/mq/internal";

const MAX_INDEXES = 16;
/** An index is released after this long without a request. */
const KEPT_MS = 600_000;

/** Selects the dead jobs of a queue that contain `find`. */
export interface DeadSelection {
  readonly topic: string;
  readonly queue: string;
  readonly deadLetterTopic: string;
  readonly find: string;
}

/** Keeps the most recently used indexes of dead jobs between requests. The caller checks the user's permissions. */
export class DeadJobs {
  /** Least recently used first. */
  readonly #indexes = new Map<string, DeadJobIndex>();
  readonly #release = setTimeout(() => this.#indexes.clear(), KEPT_MS).unref();

  count(mq: MqClient, selection: DeadSelection): Promise<number> {
    return this.#indexOf(selection).update(mq.queueParts(selection.topic, selection.queue));
  }

  /** Returns a page of the jobs, newest first, and the number of all. */
  async list(
    mq: MqClient,
    selection: DeadSelection,
    skip: number,
    limit: number,
  ): Promise<{ readonly jobs: JobInfo[]; readonly count: number }> {
    const index = this.#indexOf(selection);
    const parts = mq.queueParts(selection.topic, selection.queue);
    const count = await index.update(parts);
    return { jobs: await index.page(parts, skip, limit), count };
  }

  #indexOf({ topic, queue, deadLetterTopic, find }: DeadSelection): DeadJobIndex {
    const key = JSON.stringify([topic, queue, deadLetterTopic, find]);
    const index = this.#indexes.get(key) ?? new DeadJobIndex(deadLetterTopic, find);
    this.#indexes.delete(key);
    this.#indexes.set(key, index);
    const [oldest = ""] = this.#indexes.keys();
    if (this.#indexes.size > MAX_INDEXES) {
      this.#indexes.delete(oldest);
    }
    this.#release.refresh();
    return index;
  }
}
