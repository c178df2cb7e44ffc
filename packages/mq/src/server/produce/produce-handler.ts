// Hot path: per batch. Bench: apps/bench mq. No closures, no promises.
import type { Proposal, RaftError, ReadWaiter } from "@dt/raft";
import { checkBatch } from "../../batch/check-batch.ts";
import { latestDueMs } from "../../batch/job-headers.ts";
import { BatchField, maxTimestamp, readInt64, recordCount } from "../../batch/layout.ts";
import { MAX_AHEAD_MS } from "../../batch/timestamp.ts";
import { EntryKind } from "../../command/numbers.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import type { RejectionCode } from "../../rejection.ts";
import type { BatchWaiter } from "./batch-waiter.ts";
import type { PartitionGroup } from "../partition-group.ts";
import type { PartitionOptions } from "../partition-options.ts";
import { isBacklogFull } from "../retention.ts";
import { SequenceTracker } from "./sequence-tracker.ts";
import type { PlaceholderQueue } from "../work/placeholder-queue.ts";

/** Validates producers' batches, checks their sequence numbers and proposes them unchanged. */
export class ProduceHandler {
  readonly #group: PartitionGroup;
  readonly #state: PartitionState;
  readonly #options: () => PartitionOptions;
  readonly #sequences: SequenceTracker;
  readonly #placeholder: PlaceholderQueue;
  /** The term in which this node is leader and has applied all entries of earlier terms, else 0. */
  #term = 0;
  #isBacklogFull = false;
  /** Describes the batch that was checked last. */
  readonly #facts = { hasHeaders: false };

  constructor(
    group: PartitionGroup,
    state: PartitionState,
    options: () => PartitionOptions,
    placeholder: PlaceholderQueue,
  ) {
    this.#placeholder = placeholder;
    this.#group = group;
    this.#state = state;
    this.#options = options;
    this.#sequences = new SequenceTracker(state, this.#whyFull);
  }

  /** See `onLeading` of a raft group. */
  onLeading(term: number | null): void {
    this.#term = term ?? 0;
    if (term !== null) {
      this.#sequences.clear(term);
    }
  }

  /** Called with each retention check, so a burst that workers clear between two checks is not rejected. */
  checkBacklog(): void {
    this.#isBacklogFull = isBacklogFull(this.#state, this.#options());
  }

  /** The body is a batch and becomes the payload of a log entry. It is copied before this returns. */
  produce(waiter: BatchWaiter, body: Buffer, start: number, end: number): void {
    const rejection = this.#check(body, start, end);
    if (rejection === null) {
      this.#admit(waiter, body, start, end);
    } else {
      waiter.reject(rejection);
    }
  }

  #admit(waiter: BatchWaiter, body: Buffer, start: number, end: number): void {
    const id = readInt64(body, start + BatchField.producerId);
    const dueMs = this.#facts.hasHeaders ? latestDueMs(body, start, end) : 0;
    // Sequence numbers and holds both depend on the current state.
    if (this.#term === 0 && (id >= 0 || dueMs > 0)) {
      const copy = Buffer.from(body.subarray(start, end));
      this.#group.read(new WaitingBatch(this, waiter, copy));
      return;
    }
    if (id < 0) {
      const rejection = this.#whyFull();
      if (rejection === null) {
        this.#propose(body, start, end, dueMs, waiter);
      } else {
        waiter.reject(rejection);
      }
      return;
    }
    const batch = this.#sequences.admit(
      waiter,
      id,
      body.readInt16BE(start + BatchField.producerEpoch),
      body.readInt32BE(start + BatchField.baseSequence),
      recordCount(body, start),
    );
    if (typeof batch === "string") {
      waiter.reject(batch);
    } else if (batch !== null) {
      this.#propose(body, start, end, dueMs, batch);
    }
  }

  #propose(
    body: Buffer,
    start: number,
    end: number,
    dueMs: number,
    proposal: Proposal<number>,
  ): void {
    if (dueMs > 0 && this.#state.queues.active(this.#state.startOffset).length === 0) {
      this.#placeholder.hold(dueMs);
    }
    this.#group.propose(EntryKind.batch, body, start, end, proposal);
  }

  readonly #whyFull = (): RejectionCode | null => {
    if (this.#group.lacksSpace) {
      return "DT_MQ_NO_SPACE";
    }
    if (this.#isBacklogFull) {
      // The workers may have caught up.
      this.checkBacklog();
    }
    return this.#isBacklogFull ? "DT_MQ_BACKLOG_FULL" : null;
  };

  #check(body: Buffer, start: number, end: number): RejectionCode | null {
    if (end - start > this.#options().maxBatchBytes) {
      return "DT_MQ_BATCH_TOO_LARGE";
    }
    const rejection = checkBatch(body, start, end, this.#facts);
    return rejection === null && maxTimestamp(body, start) > Date.now() + MAX_AHEAD_MS
      ? "DT_MQ_TIMESTAMP_AHEAD"
      : rejection;
  }
}

/** A batch that arrived at a node that is not the leader or has just been elected. */
class WaitingBatch implements ReadWaiter {
  readonly #handler: ProduceHandler;
  readonly #waiter: BatchWaiter;
  readonly #batch: Buffer;

  constructor(handler: ProduceHandler, waiter: BatchWaiter, batch: Buffer) {
    this.#handler = handler;
    this.#waiter = waiter;
    this.#batch = batch;
  }

  ready(): void {
    // The handler is notified of leadership only after this turn.
    setImmediate(again, this.#handler, this.#waiter, this.#batch);
  }

  fail(error: RaftError): void {
    this.#waiter.fail(error);
  }
}

function again(handler: ProduceHandler, waiter: BatchWaiter, batch: Buffer): void {
  handler.produce(waiter, batch, 0, batch.length);
}
