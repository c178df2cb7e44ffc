/** A message is a duplicate if its id was seen within this time. */
const WINDOW_MS = 3_600_000;
const MAX_IDS = 50_000;

/** The message ids that a queue has seen recently, with their timestamps. Identical on all replicas. */
export class SeenIds {
  /** In order of arrival. */
  readonly all: ReadonlyMap<string, number>;
  readonly #ids: Map<string, number>;
  /** A new iterator would pass all deleted entries again on each call of `add`. */
  #cursor: MapIterator<[string, number]> | null = null;
  /** The last entry that the cursor has returned, unless it was deleted. */
  #oldest: readonly [id: string, timestampMs: number] | null = null;

  constructor(ids: Map<string, number> = new Map()) {
    this.#ids = ids;
    this.all = ids;
  }

  add(id: string, timestampMs: number): void {
    this.delete(id);
    this.#ids.set(id, timestampMs);
    this.#cursor ??= this.#ids.entries();
    for (;;) {
      // The cursor never reaches its end, because the new entry stays.
      this.#oldest ??= this.#cursor.next().value as [string, number];
      if (this.#ids.size <= MAX_IDS && timestampMs - this.#oldest[1] < WINDOW_MS) {
        return;
      }
      this.delete(this.#oldest[0]);
    }
  }

  delete(id: string): void {
    this.#ids.delete(id);
    if (this.#oldest?.[0] === id) {
      this.#oldest = null;
    }
  }
}

/** `beforeMs` is the timestamp of an earlier message with the same id. */
export function isRepetition(beforeMs: number | undefined, timestampMs: number): boolean {
  return beforeMs !== undefined && Math.abs(timestampMs - beforeMs) < WINDOW_MS;
}
