// Hot path: per job of an indexed queue. Bench: apps/bench mq.
//
// The lanes of a million waiting jobs take this much heap, and this much processor time to build:
// - with priorities or few keys: 15 MB, about 1 second
// - each with its own key: 60 MB, about 2 seconds
// - each with a unique id: 90 MB, about 5 seconds
//
// Two keys with the same CRC-32 share their turn and their limit. Two unique ids with the same 72 bits of SHA-256 count as
// duplicates. With a million unfinished jobs, that probability is below 1e-15 per send.
import { PRIORITIES, type JobHeaders } from "../../batch/job-headers.ts";

/** The key of all jobs that no limit per key applies to. */
export const NO_KEY = 0;
/** 72 bits of an id's hash. A string of this length is a copy, which does not retain the whole hash. */
const ID_CHARS = 12;

class Fifo {
  #items: number[];
  #head = 0;

  constructor(items: number[] = []) {
    this.#items = items;
  }

  get isEmpty(): boolean {
    return this.#head === this.#items.length;
  }

  push(item: number): void {
    this.#items.push(item);
  }

  /** Requires an item. */
  shift(): number {
    const item = this.#items[this.#head++] as number;
    if (this.#head >= 32 && 2 * this.#head >= this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
    return item;
  }
}

/** The waiting jobs of one priority. Each key of `lanes` is either in `turns` or in `blocked`. */
class Level {
  /** The offsets of each key. A single offset needs no list. */
  readonly lanes = new Map<number, number | Fifo>();
  readonly turns: Fifo = new Fifo();
  /** The keys that were at their limit in their turn. */
  readonly blocked = new Set<number>();
}

/**
 * The order in which the waiting jobs of an indexed queue start: by priority, and within a priority one job of each key
 * in turn. It also finds unique jobs by id. Only the leader has it, and builds it from the log. A key is a checksum.
 */
export class JobLanes {
  /** The number of offsets in the lanes. A removed job stays in its lane until its turn. */
  size = 0;
  readonly #keyConcurrency: number | null;
  /** In descending order. The first one has the jobs of `runNow`. */
  readonly #levels = Array.from({ length: PRIORITIES.length + 1 }, () => new Level());
  /** The offsets of the unfinished unique jobs. */
  readonly #unique = new Map<string, number>();
  /** The jobs that have started and not finished, if they have a key or are unique. */
  readonly #started = new Map<number, { readonly key: number; readonly id: string | null }>();
  /** The number of those jobs by key. */
  readonly #counts = new Map<number, number>();

  constructor(keyConcurrency: number | null) {
    this.#keyConcurrency = keyConcurrency;
  }

  get usesKeys(): boolean {
    return this.#keyConcurrency !== null;
  }

  /** False if `next` would certainly return null. */
  get hasNext(): boolean {
    return this.#levels.some(({ turns }) => !turns.isEmpty);
  }

  /** Appends a waiting job. With `isFirst`, it overtakes all priorities. */
  add(offset: number, { priority = "normal" }: JobHeaders, key: number, isFirst = false): void {
    const at = isFirst ? 0 : PRIORITIES.length - PRIORITIES.indexOf(priority);
    const { lanes, turns } = this.#levels[at] as Level;
    const lane = lanes.get(key);
    this.size++;
    if (lane === undefined) {
      lanes.set(key, offset);
      turns.push(key);
    } else if (typeof lane === "number") {
      lanes.set(key, new Fifo([lane, offset]));
    } else {
      lane.push(offset);
    }
  }

  /** Removes and returns the job whose turn it is, or null if none may start. */
  next(jobs: { isWaiting(offset: number): boolean }): number | null {
    for (const { lanes, turns, blocked } of this.#levels) {
      while (!turns.isEmpty) {
        const key = turns.shift();
        if ((this.#counts.get(key) ?? 0) >= (this.#keyConcurrency ?? Infinity)) {
          blocked.add(key);
          continue;
        }
        const lane = lanes.get(key) as number | Fifo;
        const offset = typeof lane === "number" ? lane : lane.shift();
        this.size--;
        if (typeof lane === "number" || lane.isEmpty) {
          lanes.delete(key);
        } else {
          turns.push(key);
        }
        if (jobs.isWaiting(offset)) {
          return offset;
        }
      }
    }
    return null;
  }

  /** Records an unfinished job under its id, if it is unique. */
  register(offset: number, headers: JobHeaders): void {
    const id = uniqueIdOf(headers);
    if (id !== null) {
      this.#unique.set(id, offset);
    }
  }

  /** The offset of the unique job with the id of this message. A trim may have dropped that job. */
  original(headers: JobHeaders): number | undefined {
    const id = uniqueIdOf(headers);
    return id === null ? undefined : this.#unique.get(id);
  }

  /** Call at a job's first delivery. */
  start(offset: number, headers: JobHeaders, key: number): void {
    const id = uniqueIdOf(headers);
    if (key !== NO_KEY || id !== null) {
      this.#started.set(offset, { key, id });
    }
    if (key !== NO_KEY) {
      this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    }
  }

  /** Frees the id and the key of a job. A job that has not started needs its headers. */
  finish(offset: number, headers?: JobHeaders): void {
    const started = this.#started.get(offset);
    const id = headers === undefined ? (started?.id ?? null) : uniqueIdOf(headers);
    if (id !== null && this.#unique.get(id) === offset) {
      this.#unique.delete(id);
    }
    this.#started.delete(offset);
    if (started === undefined || started.key === NO_KEY) {
      return;
    }
    const { key } = started;
    const count = (this.#counts.get(key) as number) - 1;
    if (count === 0) {
      this.#counts.delete(key);
    } else {
      this.#counts.set(key, count);
    }
    for (const { turns, blocked } of this.#levels) {
      if (blocked.delete(key)) {
        turns.push(key);
      }
    }
  }
}

function uniqueIdOf({ unique, idHash }: JobHeaders): string | null {
  return unique === undefined || idHash === null ? null : idHash.slice(0, ID_CHARS);
}
