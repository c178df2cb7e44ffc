import { ignore } from "@dt/codec/internal";
import type { DeadLetter } from "../worker/dead-letter.ts";
import { deadInfo, type JobInfo } from "./job-info.ts";
import type { QueueParts } from "./job-queue.ts";

interface Entry {
  readonly partition: number;
  readonly offset: number;
  readonly timeMs: number;
  readonly history: string;
}

/** The matching dead jobs of one partition, by ascending offset, and the partition's state when they were read. */
interface Indexed {
  readonly entries: readonly Entry[];
  readonly startOffset: number;
  readonly endOffset: number;
  readonly marked: number | null;
}

/** The positions of a queue's dead jobs that contain a text. An update reads only the messages that are new. */
export class DeadJobIndex {
  readonly #topic: string;
  readonly #text: string;
  /** By `JobRef.history`, because the topic may be recreated or recovered. */
  #partitions = new Map<string, Indexed>();
  /** The jobs of the latest page. */
  #shown = new Map<Entry, JobInfo>();
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<number> | null = null;

  /** `text` is searched in the id, the error, the key and the value, in any case. */
  constructor(deadLetterTopic: string, text: string) {
    this.#topic = deadLetterTopic;
    this.#text = text.toLowerCase();
  }

  /** Resolves with the number of jobs. The calls during an update share the next one. */
  update(parts: QueueParts): Promise<number> {
    this.#next ??= this.#running.then(() => {
      this.#next = null;
      const update = this.#update(parts);
      // The callers get the error.
      this.#running = update.catch(ignore);
      return update;
    });
    return this.#next;
  }

  /** Returns jobs of the last update, newest first. */
  async page({ deadLetters }: QueueParts, skip: number, limit: number): Promise<JobInfo[]> {
    const wanted = [...this.#partitions.values()]
      .flatMap(({ entries }) => entries.slice(-skip - limit).toReversed())
      .toSorted((a, b) => b.timeMs - a.timeMs)
      .slice(skip, skip + limit);
    const shown = new Map<Entry, JobInfo>();
    for (const entry of wanted) {
      const known = this.#shown.get(entry);
      if (known !== undefined) {
        shown.set(entry, known);
        continue;
      }
      const { partition, offset } = entry;
      const span = { partition, startOffset: offset, endOffset: offset + 1 };
      for await (const letter of deadLetters.list(this.#topic, span)) {
        shown.set(entry, deadInfo(letter, entry.history));
      }
    }
    this.#shown = shown;
    return [...shown.values()];
  }

  async #update({ calls, deadLetters }: QueueParts): Promise<number> {
    const partitions = new Map<string, Indexed>();
    let count = 0;
    for (const span of await deadLetters.describe(this.#topic)) {
      const { groupId, partition, startOffset, endOffset, marked, history } = span;
      const before = this.#partitions.get(history);
      let entries = before?.entries ?? [];
      if (marked === null || before?.marked !== marked || before.startOffset !== startOffset) {
        const offsets = entries.map(({ offset }) => offset);
        const left = await deadLetters.notRetried(groupId, offsets);
        entries = entries.filter(({ offset }) => offset >= startOffset && left.has(offset));
      }
      const unread = { partition, startOffset: before?.endOffset ?? startOffset, endOffset };
      if (unread.startOffset < endOffset) {
        const added: Entry[] = [];
        const filter = { ...unread, fromTopic: calls.topic, queue: calls.queue };
        for await (const letter of deadLetters.list(this.#topic, filter)) {
          if (this.#matches(letter)) {
            const { offset, timestampMs } = letter.message;
            added.push({ partition, offset, timeMs: timestampMs, history });
          }
        }
        entries = entries.concat(added);
      }
      partitions.set(history, { entries, startOffset, endOffset, marked });
      count += entries.length;
    }
    this.#partitions = partitions;
    return count;
  }

  #matches({ id, reason, message }: DeadLetter): boolean {
    return (
      this.#text === "" ||
      [id, reason, message.key, message.value].some((each) =>
        each?.toString().toLowerCase().includes(this.#text),
      )
    );
  }
}
