// Hot path: per object that a read or a write reaches. Bench: apps/bench service.
import { ABSENT, bytesOf, isObject, Kind, kindOf, propertyProblem } from "./access.ts";
import type { Journal } from "./journal.ts";
import { Reached, reachedBy } from "./reached.ts";

/** The first element of a change. The numbers are in the log. */
export const Op = { set: 0, delete: 1, clear: 2, splice: 3 } as const;
export type Op = (typeof Op)[keyof typeof Op];

export type Change = readonly [op: Op, target: Reached, ...values: unknown[]];

/**
 * The state as one read or write sees it. The user's code gets a view of each object that it reaches: a proxy, a map or a set
 * that forwards its methods, or a copy of a date or a typed array. Changes go through the journal, and are recorded. A closed draft is read-only.
 */
export class Draft {
  readonly journal: Journal;
  readonly root: Reached;
  readonly changes: Change[] = [];
  isClosed = false;
  /** By object, and by copy. */
  readonly #reached = new Map<object, Reached>();
  /** The objects whose views are not proxies. */
  #watched: Reached[] | null = null;
  /** The user's own objects that it has stored. They need no view, because they are logged as they are at the end. */
  #created: Set<object> | null = null;

  constructor(state: object, journal: Journal) {
    this.journal = journal;
    this.root = new Reached(this, state, kindOf(state), null, null);
    this.#add(this.root);
  }

  /** Returns what the user's code gets for a value of `parent`. `key` is `ABSENT` if the value is itself a key. */
  viewOf(value: unknown, parent: Reached, key: unknown): unknown {
    if (!isObject(value) || this.#created?.has(value) === true) {
      return value;
    }
    let reached = this.#reached.get(value);
    if (reached === undefined) {
      reached = new Reached(this, value, kindOf(value), parent, key);
      if (reached.kind === Kind.date || reached.kind === Kind.bytes) {
        if (this.isClosed) {
          return reached.view;
        }
        this.#reached.set(reached.view, reached);
      }
      this.#add(reached);
    }
    return reached.view;
  }

  /** Finds an object of the state, given itself or its view. Returns undefined for any other object. */
  find(value: object): Reached | undefined {
    const reached = reachedBy(value);
    return reached?.draft === this ? reached : this.#reached.get(value);
  }

  /** The inverse of `viewOf`. */
  targetOf(value: unknown): unknown {
    return isObject(value) ? (this.find(value)?.target ?? value) : value;
  }

  /** Like `targetOf`, for a value that is about to be stored. */
  stored(value: unknown): unknown {
    this.#checkOpen();
    const reached = isObject(value) ? this.find(value) : null;
    if (reached === undefined) {
      (this.#created ??= new Set()).add(value as object);
    }
    return reached?.target ?? value;
  }

  set(reached: Reached, givenKey: unknown, givenValue: unknown): void {
    const { target, kind } = reached;
    const key = this.stored(givenKey);
    const value = this.stored(givenValue);
    if (!Object.is(this.journal.get(target, kind, key), value)) {
      this.journal.set(target, kind, key, value);
      this.changes.push([Op.set, reached, key, kind === Kind.set ? null : value]);
    }
  }

  delete(reached: Reached, givenKey: unknown): boolean {
    this.#checkOpen();
    const { target, kind } = reached;
    const key = this.targetOf(givenKey);
    const isPresent = this.journal.get(target, kind, key) !== ABSENT;
    if (isPresent) {
      this.journal.delete(target, kind, key);
      this.changes.push([Op.delete, reached, key]);
    }
    return isPresent;
  }

  clear(reached: Reached): void {
    this.#checkOpen();
    this.journal.clear(reached.target, reached.kind);
    this.changes.push([Op.clear, reached]);
  }

  /** The range must be within the array. Returns the views of the removed items. */
  splice(reached: Reached, start: number, count: number, given: readonly unknown[]): unknown[] {
    this.#checkOpen();
    if (count === 0 && given.length === 0) {
      return [];
    }
    const items = given.map((item) => this.stored(item));
    const removed = this.journal.splice(reached.target as unknown[], start, count, items);
    this.changes.push([Op.splice, reached, start, count, ...items]);
    return removed.map((item, at) => this.viewOf(item, reached, start + at));
  }

  /** Records how the copies of dates and typed arrays have changed. Throws if a view has a change that the log cannot store. */
  compareCopies(): void {
    for (const reached of this.#watched ?? []) {
      const { kind, target, view } = reached;
      if (kind === Kind.bytes) {
        this.#compareBytes(reached, bytesOf(target), bytesOf(view));
      } else if (kind !== Kind.date) {
        reached.checkCollection();
      } else if (!Object.is((view as Date).getTime(), (target as Date).getTime())) {
        this.changes.push([Op.set, reached, null, (view as Date).getTime()]);
      }
      const problem = propertyProblem(view, kind);
      if (problem !== null) {
        throw new TypeError(`the state would contain ${problem}`);
      }
    }
  }

  #add(reached: Reached): void {
    this.#reached.set(reached.target, reached);
    if (reached.kind > Kind.array && reached.kind < Kind.other && !this.isClosed) {
      (this.#watched ??= []).push(reached);
    }
  }

  /** Records each block that differs. */
  #compareBytes(reached: Reached, old: Buffer, bytes: Buffer): void {
    if (old.length !== bytes.length) {
      throw new TypeError("the buffer of a typed array in the state was detached");
    }
    for (let start = old.equals(bytes) ? old.length : 0; start < old.length; start += BLOCK_BYTES) {
      const end = Math.min(start + BLOCK_BYTES, old.length);
      if (old.compare(bytes, start, end, start, end) !== 0) {
        this.changes.push([Op.set, reached, start, bytes.toString("base64", start, end)]);
      }
    }
  }

  #checkOpen(): void {
    if (this.isClosed) {
      throw new TypeError("only a write can change the state, and only until it returns");
    }
  }
}

const BLOCK_BYTES = 1024;
