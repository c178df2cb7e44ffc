// Hot path: per batch. Bench: apps/bench mq. No closures and no promises for an uncompressed batch.
import { RaftError, type Proposal } from "@dt/raft";
import { memoryBudget } from "@dt/rpc/internal";
import { checkBatch } from "../../batch/check-batch.ts";
import { latestDueMs } from "../../batch/job-headers.ts";
import { BatchField, codecOf, maxTimestamp, readInt64, recordCount } from "../../batch/layout.ts";
import { repairTimestamps } from "../../batch/repair-timestamps.ts";
import { EntryKind } from "../../command/numbers.ts";
import type { PartitionState } from "../../partition/partition-state.ts";
import type { RejectionCode } from "../../rejection.ts";
import type { Compactor } from "../compaction/compactor.ts";
import type { BatchWaiter } from "./batch-waiter.ts";
import { checkPacked, isTooFarAhead } from "./check-packed.ts";
import type { PartitionGroup } from "../partition-group.ts";
import { isCompacted, type PartitionOptions } from "../partition-options.ts";
import { isBacklogFull } from "../retention.ts";
import { SequenceTracker } from "./sequence-tracker.ts";
import type { PlaceholderQueue } from "../work/placeholder-queue.ts";
import { timeOf } from "../../group-time.ts";

/** A batch that waits for its validation, for leadership, or for the batches before it. */
interface QueuedBatch {
  readonly waiter: BatchWaiter;
  readonly batch: Buffer;
  /** The latest due time of its jobs. Null for a compressed batch, whose records have not been read yet. */
  readonly dueMs: number | null;
}

/** The memory of a queued batch, apart from its bytes. */
const QUEUED_BYTES = 512;

/** Validates producers' batches, checks their sequence numbers and proposes them in their order of arrival. */
export class ProduceHandler {
  readonly #group: PartitionGroup;
  readonly #state: PartitionState;
  readonly #options: () => PartitionOptions;
  readonly #sequences: SequenceTracker;
  readonly #placeholder: PlaceholderQueue;
  readonly #space: Pick<Compactor, "hasRoomFor">;
  /** The term in which this node is leader and has applied all entries of earlier terms, else 0. */
  #term = 0;
  #isBacklogFull = false;
  /** Whether the disks have room for the batch that is being admitted. */
  #hasRoom = true;
  /** Describes the batch that was checked last. */
  readonly #facts = { hasHeaders: false, lacksKey: false };
  /** In order of arrival. The first one is being processed. */
  readonly #queue = new Set<QueuedBatch>();

  constructor(
    group: PartitionGroup,
    state: PartitionState,
    options: () => PartitionOptions,
    placeholder: PlaceholderQueue,
    space: Pick<Compactor, "hasRoomFor">,
  ) {
    this.#space = space;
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
      this.checkBacklog();
    }
  }

  /** Called for a new leader and with each retention check, so a burst that workers clear between two checks is not rejected. */
  checkBacklog(): void {
    this.#isBacklogFull = isBacklogFull(this.#state, this.#options());
  }

  /** The body is a batch and becomes the payload of a log entry. It is copied before this returns. */
  produce(waiter: BatchWaiter, body: Buffer, start: number, end: number): void {
    const nowMs = timeOf(this.#group);
    let rejection = this.#check(body, start, end, nowMs);
    if (rejection === "DT_MQ_BATCH_MALFORMED" && repairTimestamps(body, start, end, nowMs)) {
      rejection = this.#check(body, start, end, nowMs);
    }
    if (rejection !== null) {
      waiter.reject(rejection);
      return;
    }
    const isPacked = codecOf(body, start) !== 0;
    const dueMs = this.#facts.hasHeaders ? latestDueMs(body, start, end, nowMs) : 0;
    // Sequence numbers and holds both depend on the current state.
    const isEarly =
      this.#term === 0 && (dueMs > 0 || readInt64(body, start + BatchField.producerId) >= 0);
    if (isPacked || isEarly || this.#queue.size > 0) {
      memoryBudget.charge("requests", end - start + QUEUED_BYTES);
      const batch = Buffer.from(body.subarray(start, end));
      this.#queue.add({ waiter, batch, dueMs: isPacked ? null : dueMs });
      if (this.#queue.size === 1) {
        void this.#drain();
      }
    } else {
      this.#admit(waiter, body, start, end, dueMs);
    }
  }

  async #drain(): Promise<void> {
    for (const queued of this.#queue) {
      const { waiter, batch } = queued;
      try {
        // Only the leader decompresses, and it may lose its leadership meanwhile.
        await this.#whenLeading();
        const dueMs =
          queued.dueMs ??
          (await checkPacked(batch, isCompacted(this.#options()), timeOf(this.#group)));
        if (typeof dueMs === "string") {
          waiter.reject(dueMs);
        } else {
          do {
            await this.#whenLeading();
          } while (this.#term === 0);
          this.#admit(waiter, batch, 0, batch.length, dueMs);
        }
        this.#dequeue(queued);
      } catch (cause) {
        // The later batches fail too, so that they do not overtake the retry of this one.
        const error =
          cause instanceof RaftError
            ? cause
            : new RaftError({ code: "DT_RAFT_NOT_READY" }, { cause });
        for (const each of this.#queue) {
          each.waiter.fail(error);
          this.#dequeue(each);
        }
      }
    }
  }

  #dequeue(queued: QueuedBatch): void {
    this.#queue.delete(queued);
    memoryBudget.release("requests", queued.batch.length + QUEUED_BYTES);
  }

  /** Rejects with a redirect if this node is not the leader. */
  async #whenLeading(): Promise<void> {
    while (this.#term === 0) {
      await new Promise((resolve, reject) => {
        // The handler is notified of leadership only after the group's current turn.
        this.#group.read({ ready: () => void setImmediate(resolve), fail: reject });
      });
    }
  }

  #admit(waiter: BatchWaiter, body: Buffer, start: number, end: number, dueMs: number): void {
    this.#hasRoom = this.#space.hasRoomFor(body, start, end);
    const id = readInt64(body, start + BatchField.producerId);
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
    if (
      dueMs > 0 &&
      !isCompacted(this.#options()) &&
      this.#state.queues.active(this.#state.startOffset).length === 0
    ) {
      this.#placeholder.hold(dueMs);
    }
    this.#group.propose(EntryKind.batch, body, start, end, proposal);
  }

  readonly #whyFull = (): RejectionCode | null => {
    if (!this.#hasRoom) {
      return "DT_MQ_NO_SPACE";
    }
    if (this.#isBacklogFull) {
      // The workers may have caught up.
      this.checkBacklog();
    }
    return this.#isBacklogFull ? "DT_MQ_BACKLOG_FULL" : null;
  };

  #check(body: Buffer, start: number, end: number, nowMs: number): RejectionCode | null {
    const options = this.#options();
    if (end - start > options.maxBatchBytes) {
      return "DT_MQ_BATCH_TOO_LARGE";
    }
    const rejection = checkBatch(body, start, end, this.#facts);
    if (rejection === null && this.#facts.lacksKey && isCompacted(options)) {
      return "DT_MQ_KEY_REQUIRED";
    }
    return rejection === null && isTooFarAhead(maxTimestamp(body, start), nowMs)
      ? "DT_MQ_TIMESTAMP_AHEAD"
      : rejection;
  }
}
