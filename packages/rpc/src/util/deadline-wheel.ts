// Hot path: per call. Bench: bench/deadline-wheel.bench.ts. No closures, no allocation.
/** An object with a deadline. The wheel owns the first three fields; initialize them to -1, null and null. */
export interface DeadlineEntry {
  expireTick: number;
  previousEntry: DeadlineEntry | null;
  nextEntry: DeadlineEntry | null;
  /** Called after the entry was removed from the wheel. It may be added again. */
  onDeadline(): void;
}

/** The resolution of deadlines in milliseconds. */
export const TICK_MS = 10;

const BUCKET_COUNT = 512;
const BUCKET_MASK = BUCKET_COUNT - 1;
const NOT_ARMED = -1;

/**
 * A timer wheel for the deadlines of a process. It uses one timer, and adds and removes entries in constant time.
 *
 * An entry never expires early, and at most two ticks late unless the event loop is blocked. Sockets are
 * read once more after the timer fires, so a response that has arrived takes precedence over its deadline.
 * Paced readers check `isDue` for that. The timer does not keep the process alive.
 */
export class DeadlineWheel {
  readonly #buckets: (DeadlineEntry | null)[] = Array.from({ length: BUCKET_COUNT }, () => null);
  /** The sentinel head of the list of due entries. It is never called. */
  readonly #due: DeadlineEntry = {
    expireTick: -1,
    previousEntry: null,
    nextEntry: null,
    onDeadline() {},
  };
  readonly #originMs: number = performance.now();
  #count = 0;
  /** Every tick up to this one has been handled. */
  #doneTick = 0;
  #armedTick = NOT_ARMED;
  #timer: NodeJS.Timeout | null = null;
  #isDue = false;
  /** Only deadlines up to this time expire, because all data that had arrived by then was read. */
  #readAtMs = 0;
  readonly #onTimer = (): void => {
    this.#isDue = true;
    setImmediate(this.#onSocketsResumed);
  };
  /** A socket that was paused in the previous turn has resumed by now, and is read in the next turn. */
  readonly #onSocketsResumed = (): void => {
    this.#readAtMs = performance.now();
    setImmediate(this.#onSocketsRead);
  };
  readonly #onSocketsRead = (): void => {
    this.#isDue = false;
    this.#advance();
  };

  /** Whether deadlines will expire as soon as the sockets are read. */
  get isDue(): boolean {
    return this.#isDue;
  }

  get count(): number {
    return this.#count;
  }

  /** `atMs` is a performance.now() time. The entry must not be in a wheel. */
  add(entry: DeadlineEntry, atMs: number): void {
    let tick = Math.ceil((atMs - this.#originMs) / TICK_MS) + 1;
    if (tick <= this.#doneTick) {
      tick = this.#doneTick + 1;
    }
    const bucket = tick & BUCKET_MASK;
    const next = this.#buckets[bucket] ?? null;
    entry.expireTick = tick;
    entry.previousEntry = null;
    entry.nextEntry = next;
    if (next !== null) {
      next.previousEntry = entry;
    }
    this.#buckets[bucket] = entry;
    this.#count++;
    if (this.#armedTick === NOT_ARMED || tick < this.#armedTick) {
      this.#arm(tick);
    }
  }

  /** Does nothing if the entry is not in the wheel. */
  remove(entry: DeadlineEntry): void {
    if (entry.expireTick < 0) {
      return;
    }
    const { previousEntry, nextEntry } = entry;
    if (previousEntry === null) {
      this.#buckets[entry.expireTick & BUCKET_MASK] = nextEntry;
    } else {
      previousEntry.nextEntry = nextEntry;
    }
    if (nextEntry !== null) {
      nextEntry.previousEntry = previousEntry;
    }
    entry.expireTick = -1;
    entry.previousEntry = null;
    entry.nextEntry = null;
    this.#count--;
  }

  #advance(): void {
    const nowTick = Math.floor((this.#readAtMs - this.#originMs) / TICK_MS);
    // After a long pause, visit each bucket once and not once per rotation.
    const first = Math.max(this.#doneTick + 1, nowTick - BUCKET_COUNT + 1);
    this.#doneTick = nowTick;
    // Prevents entries added by callbacks from arming the timer, because an earlier entry may be waiting in the wheel.
    this.#armedTick = nowTick;
    for (let tick = first; tick <= nowTick; tick++) {
      this.#expire(tick & BUCKET_MASK, nowTick);
    }
    this.#armedTick = NOT_ARMED;
    if (this.#count > 0) {
      this.#arm(this.#nextUsedTick());
    }
  }

  /** Moves due entries to a separate list before calling them, because a callback may add or remove any entry. */
  #expire(bucket: number, nowTick: number): void {
    const due = this.#due;
    let entry = this.#buckets[bucket] ?? null;
    while (entry !== null) {
      const next = entry.nextEntry;
      if (entry.expireTick <= nowTick) {
        this.remove(entry);
        this.#count++;
        entry.expireTick = nowTick;
        insertAfter(due, entry);
      }
      entry = next;
    }
    while (due.nextEntry !== null) {
      const first = due.nextEntry;
      this.remove(first);
      try {
        first.onDeadline();
      } catch (error) {
        // The other entries must still expire, and the wheel must keep running.
        throwLater(error);
      }
    }
  }

  #nextUsedTick(): number {
    for (let distance = 1; distance < BUCKET_COUNT; distance++) {
      if (this.#buckets[(this.#doneTick + distance) & BUCKET_MASK] !== null) {
        return this.#doneTick + distance;
      }
    }
    return this.#doneTick + BUCKET_COUNT;
  }

  #arm(tick: number): void {
    if (this.#timer !== null) {
      clearTimeout(this.#timer);
    }
    this.#armedTick = tick;
    const delayMs = tick * TICK_MS - (performance.now() - this.#originMs);
    this.#timer = setTimeout(this.#onTimer, Math.max(1, Math.ceil(delayMs))).unref();
  }
}

function insertAfter(previous: DeadlineEntry, entry: DeadlineEntry): void {
  const next = previous.nextEntry;
  entry.previousEntry = previous;
  entry.nextEntry = next;
  previous.nextEntry = entry;
  if (next !== null) {
    next.previousEntry = entry;
  }
}

/** Rethrows an application error as an uncaught exception. */
function throwLater(error: unknown): void {
  process.nextTick(() => {
    throw error;
  });
}

/** The wheel that the whole process shares. */
export const processWheel: DeadlineWheel = new DeadlineWheel();
