// Hot path: per batch. No closures, no promises.

/** The number of batches per producer kept for deduplication. It equals the limit of batches in flight. */
export const REMEMBERED_BATCHES = 5;
/** Sequence numbers wrap around to 0. */
const SEQUENCE_MASK = 0x7fff_ffff;
const MAX_PRODUCERS = 10_000;
/** Measured in log timestamps. */
const MAX_IDLE_MS = 24 * 3_600_000;

/** A batch in the log. */
export interface StoredBatch {
  /** The sequence number of its first record. */
  readonly sequence: number;
  readonly count: number;
  readonly offset: number;
}

export interface KnownProducer {
  epoch: number;
  /** When its last batch was appended. */
  stampMs: number;
  /** Oldest first. Never empty. */
  batches: StoredBatch[];
}

export function sequenceAfter({
  sequence,
  count,
}: Pick<StoredBatch, "sequence" | "count">): number {
  return (sequence + count) & SEQUENCE_MASK;
}

/**
 * The last batches of each producer, used to detect duplicates. A producer expires after a day of
 * inactivity, or in LRU order if the table is full. Expiry is identical on all replicas.
 */
export class ProducerTable {
  /** Least recently active first. */
  #producers = new Map<number, KnownProducer>();
  /** The time of the first producer when it was last checked. No producer expires before that one would. */
  #oldestMs = -Infinity;
  /** The most recently active producer, if known. Its next batch needs no lookup and does not change the order. */
  #newest: KnownProducer | undefined;
  #newestId = -1;

  get all(): ReadonlyMap<number, KnownProducer> {
    return this.#producers;
  }

  restore(producers: Map<number, KnownProducer>): void {
    this.#producers = producers;
    this.#newest = undefined;
    this.#newestId = -1;
    this.#oldestMs = -Infinity;
  }

  get(id: number): KnownProducer | null {
    return (id === this.#newestId ? this.#newest : this.#producers.get(id)) ?? null;
  }

  stored(id: number, epoch: number, batch: StoredBatch, stampMs: number): void {
    let producer = this.get(id);
    if (producer === null || producer.epoch !== epoch) {
      producer = { epoch, stampMs, batches: [batch] };
    } else {
      producer.stampMs = stampMs;
      producer.batches.push(batch);
      if (producer.batches.length > REMEMBERED_BATCHES) {
        producer.batches.shift();
      }
    }
    if (producer !== this.#newest) {
      this.#newest = producer;
      this.#newestId = id;
      this.#producers.delete(id);
      this.#producers.set(id, producer);
    }
    this.#oldestMs = Math.min(this.#oldestMs, stampMs);
    if (this.#producers.size > MAX_PRODUCERS || stampMs - this.#oldestMs > MAX_IDLE_MS) {
      this.#forget(stampMs);
    }
  }

  #forget(nowMs: number): void {
    for (const [id, { stampMs }] of this.#producers) {
      if (this.#producers.size <= MAX_PRODUCERS && nowMs - stampMs <= MAX_IDLE_MS) {
        this.#oldestMs = stampMs;
        return;
      }
      this.#producers.delete(id);
    }
  }
}
