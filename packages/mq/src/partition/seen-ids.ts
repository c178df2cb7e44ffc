/** A message is a duplicate if its id was seen within this time. */
const WINDOW_MS = 3_600_000;
const MAX_IDS = 50_000;

/** The message ids that a queue has seen recently, with their timestamps. Identical on all replicas. */
export class SeenIds {
  /** In order of arrival. */
  readonly all: ReadonlyMap<string, number>;
  readonly #ids: Map<string, number>;

  constructor(ids: Map<string, number> = new Map()) {
    this.#ids = ids;
    this.all = ids;
  }

  add(id: string, timestampMs: number): void {
    this.#ids.delete(id);
    this.#ids.set(id, timestampMs);
    for (const [oldest, oldestMs] of this.#ids) {
      if (this.#ids.size <= MAX_IDS && timestampMs - oldestMs < WINDOW_MS) {
        return;
      }
      this.#ids.delete(oldest);
    }
  }
}

/** `beforeMs` is the timestamp of an earlier message with the same id. */
export function isRepetition(beforeMs: number | undefined, timestampMs: number): boolean {
  return beforeMs !== undefined && Math.abs(timestampMs - beforeMs) < WINDOW_MS;
}
