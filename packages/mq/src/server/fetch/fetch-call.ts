// Hot path: per fetch. Bench: apps/bench mq.
import { failRequest, RaftError } from "@dt/raft";
import type { CancelTarget, IncomingRequest } from "@dt/rpc";
import { memoryBudget, Reservation } from "@dt/rpc/internal";
import {
  encodeFetchReply,
  PartOutcome,
  type FetchRequest,
  type FoundBatches,
  type FoundPart,
  type WantedPart,
} from "../../command/fetch.ts";
import { historyTermOf } from "../../history.ts";
import { overBudget, pace, reserve, RESERVE_MS } from "../resources.ts";
import type { ServedPartition } from "../served-partition.ts";

const NONE: FoundBatches = { batches: [], release: () => {} };
/** A fetch reads no further partition once it holds this much, including log entries that it has skipped. */
const MAX_HELD_BYTES = 16 << 20;
/** The memory of a waiting fetch, and the memory and work of each of its partitions. */
const CALL_BYTES = 1024;
const PART_BYTES = 256;
/** A fetch of more partitions waits for its turn. */
const FEW_PARTS = 64;

/** Returns the partition if this node hosts it, else null. */
export type FindPartition = (groupId: number) => ServedPartition | null;

/** One fetch request, from its arrival until data is available, its wait expires or it is canceled. */
export class FetchCall implements CancelTarget {
  readonly #request: IncomingRequest;
  readonly #wanted: FetchRequest;
  /** The partition whose raft group received the request. */
  readonly #partition: ServedPartition;
  readonly #find: FindPartition;
  readonly #endMs: number;
  #timer: NodeJS.Timeout | null = null;
  #waitingAt: readonly ServedPartition[] = [];
  /** The batches to release after responding. */
  #found: FoundBatches[] = [];
  /**
   * The bytes reserved for the batches. They count as "rpc", which has a guaranteed share of the budget, because the
   * Kafka port holds "responses" while it fetches from its own node.
   */
  readonly #memory = new Reservation("rpc", RESERVE_MS);

  constructor(
    request: IncomingRequest,
    wanted: FetchRequest,
    partition: ServedPartition,
    find: FindPartition,
  ) {
    this.#request = request;
    this.#wanted = wanted;
    this.#partition = partition;
    this.#find = find;
    this.#endMs = performance.now() + wanted.waitMs;
  }

  /** Responds immediately or waits for a change. */
  readonly run = (): void => {
    this.#stopWaiting();
    if (this.#request.isAnswered) {
      return;
    }
    if (!this.#canServe(this.#partition)) {
      this.#partition.whenLeading(this.run, (error) => failRequest(this.#request, error));
      return;
    }
    this.#read().then(
      (parts) => this.#respond(parts),
      (error: unknown) => this.#fail(error),
    );
  };

  /** The consumer disconnected or canceled the request while it was waiting. */
  onCancel(): void {
    this.#stopWaiting();
    this.#request.drop();
  }

  #canServe(partition: ServedPartition): boolean {
    return partition.isLeading || (this.#wanted.replica === true && partition.isFollowing);
  }

  async #read(): Promise<FoundPart[]> {
    const parts: FoundPart[] = [];
    let bytes = 0;
    if (this.#wanted.parts.length > FEW_PARTS) {
      await pace(this.#wanted.parts.length * PART_BYTES);
    }
    for (const wanted of this.#wanted.parts) {
      const part = await this.#readPart(wanted, this.#wanted.maxBytes - bytes);
      for (const batch of part.batches) {
        bytes += batch.bytes.length;
      }
      parts.push(part);
    }
    return parts;
  }

  async #readPart({ groupId, offset }: WantedPart, maxBytes: number): Promise<FoundPart> {
    const partition = this.#find(groupId);
    if (partition === null || !this.#canServe(partition)) {
      const outcome = PartOutcome.elsewhere;
      return { groupId, outcome, startOffset: 0, nextOffset: 0, batches: [] };
    }
    const { state } = partition;
    state.isAwaited ||= this.#wanted.replica === true;
    let outcome: PartOutcome = PartOutcome.ok;
    let found = NONE;
    if (offset > state.nextOffset) {
      // A follower or a deposed leader may lack messages that the consumer has received elsewhere.
      await partition.confirm(this.#wanted.replica);
    }
    if (offset < state.startOffset) {
      outcome = PartOutcome.trimmed;
    } else if (offset > state.nextOffset) {
      outcome = PartOutcome.ahead;
    } else if (offset < state.nextOffset && maxBytes > 0) {
      found = await this.#readBatches(partition, offset, maxBytes);
    }
    const { startOffset, nextOffset } = state;
    const historyTerm = historyTermOf(state.histories);
    return { groupId, outcome, startOffset, nextOffset, historyTerm, batches: found.batches };
  }

  /** The first read waits for memory. Later ones are left to the next fetch if there is none. */
  async #readBatches(
    partition: ServedPartition,
    offset: number,
    maxBytes: number,
  ): Promise<FoundBatches> {
    const { marks, bytes, compacted } = partition.state;
    const expected =
      compacted.at(offset)?.bytes ??
      Math.min(maxBytes, bytes - (marks.atOffset(offset)?.bytes ?? 0));
    if (this.#found.length === 0) {
      await reserve(expected, this.#memory);
    } else if (this.#memory.bytes >= MAX_HELD_BYTES || !this.#memory.tryGrow(expected)) {
      return NONE;
    }
    const found = await partition.read(offset, maxBytes);
    this.#found.push(found);
    this.#memory.resize(this.#memory.bytes + found.heldBytes - expected);
    return found;
  }

  #release(): void {
    this.#memory.resize(0);
    this.#found.splice(0).forEach((found) => found.release());
  }

  #respond(parts: readonly FoundPart[]): void {
    const hasResult = parts.some(
      ({ outcome, batches }) => outcome !== PartOutcome.ok || batches.length > 0,
    );
    const leftMs = this.#endMs - performance.now();
    if (!hasResult && leftMs > 0) {
      this.#release();
      this.#wait(parts, leftMs);
      return;
    }
    // The permission may have been revoked while the fetch waited. The client's retry gets the denial.
    if (parts.some(({ groupId }) => this.#find(groupId)?.mayRead(this.#request) === false)) {
      this.#fail(new RaftError({ code: "DT_RAFT_NOT_READY" }));
      return;
    }
    // The connection counts the response, and would drop it if the batches still took its room.
    this.#memory.resize(0);
    try {
      this.#request.reply(encodeFetchReply, { nodeId: this.#partition.nodeId, parts });
    } finally {
      // The response holds a copy.
      this.#release();
    }
  }

  #wait(parts: readonly FoundPart[], leftMs: number): void {
    const partitions = parts.map(({ groupId }) => this.#find(groupId));
    this.#waitingAt = partitions.filter((partition) => partition !== null);
    const isLate = parts.some(
      ({ nextOffset }, at) => partitions[at]?.state.nextOffset !== nextOffset,
    );
    if (isLate) {
      this.run();
      return;
    }
    if (!memoryBudget.tryReserve("responses", this.#waitingBytes())) {
      this.#fail(overBudget());
      return;
    }
    this.#waitingAt.forEach((partition) => partition.waiters.add(this.run));
    this.#timer = setTimeout(this.run, leftMs);
    const { connection, seq } = this.#request;
    connection.streams.listen(seq, this);
  }

  #waitingBytes(): number {
    return CALL_BYTES + this.#wanted.parts.length * PART_BYTES;
  }

  #stopWaiting(): void {
    if (this.#timer !== null) {
      clearTimeout(this.#timer);
      this.#timer = null;
      memoryBudget.release("responses", this.#waitingBytes());
      const { connection, seq } = this.#request;
      connection.streams.unlisten(seq, this);
    }
    this.#waitingAt.forEach((partition) => partition.waiters.delete(this.run));
    this.#waitingAt = [];
  }

  #fail(error: unknown): void {
    this.#release();
    if (error instanceof RaftError && error.code === "DT_RAFT_COMPACTED") {
      // A trim overtook the read, or this follower is catching up from a snapshot. The client's retry resolves both.
      failRequest(this.#request, new RaftError({ code: "DT_RAFT_NOT_READY" }, { cause: error }));
    } else if (error instanceof RaftError) {
      failRequest(this.#request, error);
    } else {
      this.#request.reject(error);
    }
  }
}
