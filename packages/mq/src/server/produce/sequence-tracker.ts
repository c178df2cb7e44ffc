// Hot path: per batch of an idempotent producer. No closures, no promises.
import { RaftError, type Proposal } from "@dt/raft";
import type { PartitionState } from "../../partition/partition-state.ts";
import { sequenceAfter, type StoredBatch } from "../../partition/producer-table.ts";
import type { RejectionCode } from "../../rejection.ts";
import type { BatchWaiter } from "./batch-waiter.ts";

/** A producer with batches in flight. */
interface ActiveProducer {
  readonly id: number;
  readonly epoch: number;
  readonly batches: PendingBatch[];
}

/** A batch that is waiting to be committed, and its waiters. */
export class PendingBatch implements Proposal<number> {
  /** In a later term, the preceding batches may have been lost. */
  readonly onlyInTerm: number;
  readonly sequence: number;
  readonly count: number;
  /** The proposal failed, but the batch may still be committed. */
  isOrphan = false;
  readonly #tracker: SequenceTracker;
  readonly #producer: ActiveProducer;
  readonly #waiters: BatchWaiter[];

  constructor(
    tracker: SequenceTracker,
    producer: ActiveProducer,
    sequence: number,
    count: number,
    waiter: BatchWaiter,
  ) {
    this.onlyInTerm = tracker.term;
    this.sequence = sequence;
    this.count = count;
    this.#tracker = tracker;
    this.#producer = producer;
    this.#waiters = [waiter];
  }

  /** Adds the waiter of a retry of this batch. */
  join(waiter: BatchWaiter): void {
    this.#waiters.push(waiter);
  }

  succeed(offset: number): void {
    this.#tracker.ended(this.#producer, this);
    for (const waiter of this.#waiters) {
      waiter.succeed(offset);
    }
  }

  fail(error: RaftError): void {
    // With a full disk, the entry stays in the log and is committed when space is available.
    this.isOrphan = error.code === "DT_RAFT_NO_SPACE" && error.mayHaveExecuted;
    if (!this.isOrphan) {
      this.#tracker.ended(this.#producer, this);
    }
    for (const waiter of this.#waiters.splice(0)) {
      waiter.fail(error);
    }
  }
}

/**
 * Ensures that each batch of a producer is appended once and in order. It consults the state and the
 * batches in flight, so it must not be used until all entries of earlier terms are applied.
 */
export class SequenceTracker {
  readonly #state: PartitionState;
  readonly #whyFull: () => RejectionCode | null;
  readonly #active = new Map<number, ActiveProducer>();
  /** The last producer that was admitted. It stays in `#active` without batches, because it usually sends the next one. */
  #newest: ActiveProducer | null = null;
  /** The term in which it admits batches. */
  term = 0;

  /** `whyFull` returns the reason why the partition accepts no new batch, or null. */
  constructor(state: PartitionState, whyFull: () => RejectionCode | null) {
    this.#state = state;
    this.#whyFull = whyFull;
  }

  /** Starts a new term. The state now reflects all batches that were in flight before. */
  clear(term: number): void {
    this.term = term;
    this.#active.clear();
    this.#newest = null;
  }

  /**
   * Returns the batch to propose, a rejection code, or null for a duplicate. The waiter of a
   * duplicate receives the outcome of the original.
   */
  admit(
    waiter: BatchWaiter,
    id: number,
    epoch: number,
    sequence: number,
    count: number,
  ): PendingBatch | RejectionCode | null {
    const stored = this.#state.producers.get(id);
    const active = this.#activeOf(id);
    const knownEpoch = active?.epoch ?? stored?.epoch ?? -1;
    if (epoch < knownEpoch) {
      return "DT_MQ_PRODUCER_FENCED";
    }
    if (epoch > knownEpoch) {
      if (sequence !== 0 && !(knownEpoch === -1 && waiter.isResuming === true)) {
        return knownEpoch === -1 ? "DT_MQ_PRODUCER_UNKNOWN" : "DT_MQ_SEQUENCE_GAP";
      }
      return this.#propose(waiter, { id, epoch, batches: [] }, sequence, count);
    }
    const before = stored?.epoch === epoch ? findBatch(stored.batches, sequence, count) : undefined;
    if (before !== undefined) {
      waiter.succeed(before.offset);
      return null;
    }
    const pending = active === null ? undefined : findBatch(active.batches, sequence, count);
    if (pending !== undefined) {
      this.#retry(pending, waiter);
      return null;
    }
    const last = active?.batches.at(-1) ?? stored?.batches.at(-1);
    if (last !== undefined && sequence !== sequenceAfter(last)) {
      // The batches in between were lost with an earlier history, and the producer will not send them again.
      const historyOffset = this.#state.histories.at(-1)?.offset ?? 0;
      const isLost = "offset" in last && last.offset < historyOffset && sequence > last.sequence;
      if (!(isLost && waiter.isResuming === true)) {
        return "DT_MQ_SEQUENCE_GAP";
      }
    }
    return this.#propose(waiter, active ?? this.#idle(id, epoch), sequence, count);
  }

  ended(producer: ActiveProducer, batch: PendingBatch): void {
    const { batches } = producer;
    if (batches.at(-1) === batch) {
      // Unlike `splice`, this keeps the array's capacity.
      batches.pop();
    } else if (batches.includes(batch)) {
      batches.splice(batches.indexOf(batch), 1);
    }
    this.#release(producer);
  }

  #propose(
    waiter: BatchWaiter,
    producer: ActiveProducer,
    sequence: number,
    count: number,
  ): PendingBatch | RejectionCode {
    // Checked only for new batches, so that duplicates are still acknowledged.
    const rejection = this.#whyFull();
    if (rejection !== null) {
      return rejection;
    }
    const batch = new PendingBatch(this, producer, sequence, count, waiter);
    producer.batches.push(batch);
    const before = this.#newest;
    if (producer !== before) {
      this.#newest = producer;
      this.#active.set(producer.id, producer);
      if (before !== null) {
        this.#release(before);
      }
    }
    return batch;
  }

  /** Returns the entry for a producer without batches in flight. */
  #idle(id: number, epoch: number): ActiveProducer {
    const newest = this.#newest;
    return newest?.id === id && newest.epoch === epoch ? newest : { id, epoch, batches: [] };
  }

  #retry(pending: PendingBatch, waiter: BatchWaiter): void {
    if (pending.isOrphan) {
      waiter.fail(new RaftError({ code: "DT_RAFT_NOT_READY" }));
    } else {
      pending.join(waiter);
    }
  }

  /** Drops orphans that have been committed since. */
  #activeOf(id: number): ActiveProducer | null {
    const active = this.#newest?.id === id ? this.#newest : this.#active.get(id);
    if (active === undefined || active.batches.length === 0) {
      return null;
    }
    const stored = this.#state.producers.get(id);
    while (active.batches[0]?.isOrphan === true) {
      const { sequence } = active.batches[0];
      const isStored = stored?.batches.some((batch) => batch.sequence === sequence) === true;
      if (stored?.epoch !== active.epoch || !isStored) {
        break;
      }
      active.batches.shift();
    }
    this.#release(active);
    return active.batches.length === 0 ? null : active;
  }

  #release(producer: ActiveProducer): void {
    const isUnused = producer.batches.length === 0 && producer !== this.#newest;
    if (isUnused && this.#active.get(producer.id) === producer) {
      this.#active.delete(producer.id);
    }
  }
}

function findBatch<Batch extends Pick<StoredBatch, "sequence" | "count">>(
  batches: readonly Batch[],
  sequence: number,
  count: number,
): Batch | undefined {
  for (const batch of batches) {
    if (batch.sequence === sequence && batch.count === count) {
      return batch;
    }
  }
  return undefined;
}
