import { failRequest, RaftError } from "@dt/raft";
import type { CommandTable, IncomingRequest } from "@dt/rpc";
import { readUint64, writeUint64 } from "@dt/codec";
import { encodeOffset } from "../command/offset.ts";
import { readFetch } from "../command/fetch.ts";
import { encodeSummary } from "../command/describe.ts";
import { readFind, type SeekTarget } from "../command/find.ts";
import { EntryKind, MqCommand } from "../command/numbers.ts";
import type { PartitionState } from "../partition/partition-state.ts";
import type { BatchWaiter } from "./produce/batch-waiter.ts";
import { FetchCall, type FindPartition } from "./fetch/fetch-call.ts";
import { OffsetProposal } from "./offset-proposal.ts";
import type { PartitionGroup } from "./partition-group.ts";
import type { PartitionOptions } from "./partition-options.ts";
import { PartitionReader, type ReadBatches } from "./fetch/partition-reader.ts";
import { ProduceHandler } from "./produce/produce-handler.ts";
import { rejectRequest } from "../rejection.ts";
import { retainedOffset } from "./retention.ts";
import { PlaceholderQueue } from "./work/placeholder-queue.ts";
import { WorkQueueHandler } from "./work/work-handler.ts";

/** The interval between retention checks. */
const RETENTION_MS = 10_000;

/** The local replica of a partition, created when its raft group opens. */
export class Partition {
  readonly state: PartitionState;
  readonly nodeId: number;
  /** Callbacks waiting for new messages or a change of leadership. Each is called once. */
  readonly waiters = new Set<() => void>();
  readonly #group: PartitionGroup;
  readonly #reader: PartitionReader;
  readonly #producer: ProduceHandler;
  readonly #work: WorkQueueHandler;
  readonly #placeholder: PlaceholderQueue;
  readonly #options: () => PartitionOptions;
  #isLeading = false;
  /** Null unless this node is the leader. */
  #retention: NodeJS.Timeout | null = null;
  #isWaking = false;

  constructor(group: PartitionGroup, state: PartitionState, options: () => PartitionOptions) {
    this.state = state;
    this.nodeId = group.nodeId;
    this.#group = group;
    this.#options = options;
    this.#reader = new PartitionReader(group, state);
    this.#placeholder = new PlaceholderQueue(group, state, options);
    this.#producer = new ProduceHandler(group, state, options, this.#placeholder);
    this.#work = new WorkQueueHandler(this, group, this.#reader);
    state.onChange = () => this.#wake();
  }

  /** True if this node is the leader and has applied all entries of earlier terms. */
  get isLeading(): boolean {
    return this.#isLeading;
  }

  get isStopped(): boolean {
    return this.#group.stopped !== null;
  }

  /** See `onLeading` of a raft group. */
  onLeading(term: number | null): void {
    this.#isLeading = term !== null;
    this.#producer.onLeading(term);
    this.#wake();
    clearInterval(this.#retention ?? undefined);
    this.#retention = term !== null ? setInterval(this.#retain, RETENTION_MS).unref() : null;
  }

  /** Handles `produce` for a caller in this process. */
  produce(waiter: BatchWaiter, batch: Buffer): void {
    this.#producer.produce(waiter, batch, 0, batch.length);
  }

  /** Calls `then` when this node may have become the leader, or `fail` with a redirect. */
  whenLeading(then: () => void, fail: (error: RaftError) => void): void {
    // The partition is notified of leadership only after the group's current turn.
    this.#group.read({ ready: () => void setImmediate(then), fail });
  }

  /** Confirms leadership and resolves when `state` is up to date. */
  confirm(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#group.read({ ready: resolve, fail: reject });
    });
  }

  /** Rejects with DT_RAFT_COMPACTED if the messages were deleted. */
  read(offset: number, maxBytes: number): Promise<ReadBatches> {
    return this.#reader.read(offset, maxBytes);
  }

  /** Registers the client commands. `find` looks up the other partitions on this node. */
  addCommands(table: CommandTable, find: FindPartition): void {
    this.#work.addCommands(table);
    table
      .on(MqCommand.produce, (request, body, start, end) =>
        this.#producer.produce(new OffsetProposal(request), body, start, end),
      )
      .on(MqCommand.fetch, (request, body, start, end) => {
        const wanted = readFetch(body, start, end);
        if (wanted === null) {
          rejectRequest(request, "DT_MQ_REQUEST_MALFORMED");
        } else {
          new FetchCall(request, wanted, this, find).run();
        }
      })
      .on(MqCommand.find, (request, body, start, end) => {
        const target = readFind(body, start, end);
        if (target === null) {
          rejectRequest(request, "DT_MQ_REQUEST_MALFORMED");
        } else {
          void this.#find(request, target);
        }
      })
      .on(MqCommand.describe, (request) => {
        const ready = (): void => {
          const { startOffset, nextOffset, retainedBytes: bytes } = this.state;
          request.reply(encodeSummary, { startOffset, nextOffset, bytes });
        };
        this.#group.read({ ready, fail: (error) => failRequest(request, error) });
      })
      .on(MqCommand.trim, (request, body, start, end) => {
        // Larger values are not safe integers.
        if (end - start !== 8 || body.readUInt16BE(start) >= 32) {
          rejectRequest(request, "DT_MQ_REQUEST_MALFORMED");
        } else if (readUint64(body, start) > this.state.nextOffset) {
          rejectRequest(request, "DT_MQ_OFFSET_AHEAD");
        } else {
          this.#group.propose(EntryKind.trim, body, start, end, new OffsetProposal(request));
        }
      });
  }

  /**
   * Applies retention. The local clock only triggers the check. The decision uses log timestamps, which follow the
   * clocks of a majority. A clock that was ahead must not keep messages until its time is reached.
   */
  readonly #retain = (): void => {
    this.#producer.checkBacklog();
    const { startOffset, nextOffset, stampMs } = this.state;
    const nowMs = Date.now();
    const isAhead = stampMs > nowMs && nextOffset > startOffset;
    if (
      isAhead ||
      this.#placeholder.isExpired(nowMs) ||
      retainedOffset(this.state, this.#options(), nowMs) > startOffset
    ) {
      // A no-op trim, which puts a current timestamp into the log.
      this.#begin(startOffset, () => {
        const { lastStampMs } = this.#group.status();
        if (this.#placeholder.isExpired(lastStampMs)) {
          this.#placeholder.remove();
        }
        const retained = retainedOffset(this.state, this.#options(), lastStampMs);
        const offset = Math.min(retained, this.#placeholder.firstPendingOffset);
        if (offset > this.state.startOffset) {
          this.#begin(offset, () => {});
        }
      });
    }
  };

  /** The start offset is replicated, so that all replicas give consumers the same result. */
  #begin(offset: number, succeed: () => void): void {
    const payload = Buffer.alloc(8);
    writeUint64(payload, 0, offset);
    // After a failure, the next retention check retries.
    this.#group.propose(EntryKind.trim, payload, 0, 8, { succeed, fail: () => {} });
  }

  async #find(request: IncomingRequest, target: SeekTarget): Promise<void> {
    try {
      await this.confirm();
      const { startOffset, nextOffset } = this.state;
      const offset =
        typeof target !== "string"
          ? await this.#reader.find(target.timestampMs)
          : target === "earliest"
            ? startOffset
            : nextOffset;
      request.reply(encodeOffset, offset);
    } catch (error) {
      if (error instanceof RaftError) {
        failRequest(request, error);
      } else {
        request.reject(error);
      }
    }
  }

  /** Wakes the waiters in a microtask, after all entries of this turn were applied. */
  #wake(): void {
    if (!this.#isWaking && this.waiters.size > 0) {
      this.#isWaking = true;
      queueMicrotask(() => {
        this.#isWaking = false;
        const woken = Array.from(this.waiters);
        this.waiters.clear();
        woken.forEach((run) => run());
      });
    }
  }
}
