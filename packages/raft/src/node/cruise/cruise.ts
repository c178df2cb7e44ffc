// Hot path: per bundled batch. Bench: dt bench groups. No closures, no promises.
import type { CruiseReport } from "../../core/cruise.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { BatchMemory } from "../../entry/batch-memory.ts";
import { type BatchBounds, cutBatch, type EntryBatch } from "../../entry/entry-batch.ts";
import type { ApplyStage } from "../apply-stage.ts";
import type { TurnTimes } from "../group-meter.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import type { GroupStatus } from "../group-status.ts";
import { type Chunk, CHUNK_BYTES } from "./chunks.ts";

/** A leader ends its cruise with so many bytes, which each log takes as one write. */
export const CRUISE_BYTES: number = 128 << 10;
/** More at a time is a good batch by itself. */
export const MAX_ITEM_BYTES: number = 8 << 10;

const NO_CHUNK: Buffer = Buffer.alloc(0);

/** The member that cruises. */
export interface CruisingMember {
  readonly groupId: number;
  readonly incarnation: number;
  readonly core: RaftCore;
  readonly applies: Pick<ApplyStage<unknown>, "applyAhead">;
  readonly times: TurnTimes | null;
  readonly options: ResolvedGroupOptions;
  takeChunk(): Chunk;
  /** Ends its cruise, at once. */
  endCruise(): void;
  /** Stops the group. Never throws: the other groups of a bundle go on. */
  fail(cause: unknown): void;
}

/** One cruise of one member: the entries that its core does not know of yet. */
export abstract class Cruise {
  /** False when the core has them. */
  isOn = true;
  /** It has lasted as long as it may. */
  isComplete = false;
  readonly groupId: number;
  readonly incarnation: number;
  readonly term: number;
  lastIndex: number;
  /** Chains and times begin as numbers: V8 then changes them in place, and makes no object for each new one. */
  lastChain = 0;
  commitIndex: number;
  /** Of the entries. */
  bytes = 0;
  /** Of bundles, that they came in. */
  items = 0;
  /** When the last one came. */
  activeMs = 0;
  tickedMs = 0;
  protected readonly member: CruisingMember;
  /** The entries, but for those in `[#start, #end)` of the chunk. */
  protected readonly batches: EntryBatch[] = [];
  protected readonly times: TurnTimes | null;
  readonly #applies: CruisingMember["applies"];
  #chunk: Buffer = NO_CHUNK;
  #chunkEnd = 0;
  #memory: BatchMemory | undefined = undefined;
  #start = 0;
  #end = 0;
  /** The last entry before `#start`. */
  #cutIndex: number;
  #cutChain = 0;

  constructor(member: CruisingMember, nowMs: number) {
    const { core } = member;
    this.groupId = member.groupId;
    this.incarnation = member.incarnation;
    this.term = core.term;
    this.lastIndex = core.lastIndex;
    this.lastChain = core.lastChain;
    this.commitIndex = core.commitIndex;
    this.activeMs = nowMs;
    this.tickedMs = nowMs;
    this.member = member;
    this.times = member.times;
    this.#applies = member.applies;
    this.#cutIndex = core.lastIndex;
    this.#cutChain = core.lastChain;
  }

  /** Until when it may go on if nothing comes; it has to end when that is not after `nowMs`. `fill` is that of its hold. */
  abstract dueMs(nowMs: number, fill: number): number;

  /** What the core would say if it knew. */
  describe(status: GroupStatus): GroupStatus {
    const { lastIndex } = this;
    return { ...status, lastIndex, commitIndex: Math.min(this.commitIndex, lastIndex) };
  }

  /** Once. The memory of the batches is the core's from then on. */
  finish(): CruiseReport {
    this.isOn = false;
    this.cut();
    this.#memory?.release();
    const { batches, commitIndex, tickedMs } = this;
    return { batches, commitIndex, tickedMs, heardMs: this.activeMs, stampMs: 0, acks: [] };
  }

  /** Copies records that follow the last entry, up to the one with this index and chain; `MAX_ITEM_BYTES` at most. */
  protected gather(buf: Buffer, start: number, end: number, index: number, chain: number): void {
    const bytes = end - start;
    if (this.#end + bytes > this.#chunkEnd) {
      this.#beginChunk();
    }
    buf.copy(this.#chunk, this.#end, start, end);
    this.#end += bytes;
    this.bytes += bytes;
    this.lastIndex = index;
    this.lastChain = chain;
  }

  /** Applies committed records, or ends. */
  protected apply(buf: Buffer, start: number, end: number, batch: BatchBounds): void {
    const applies = this.#applies;
    const { times } = this;
    try {
      const isApplied =
        times === null
          ? applies.applyAhead(buf, start, end, batch)
          : times.applyAhead(applies, buf, start, end, batch);
      if (!isApplied) {
        this.member.endCruise();
      }
    } catch (cause) {
      this.member.fail(cause);
    }
  }

  /** Makes a batch of the newest entries. */
  protected cut(): void {
    if (this.#start === this.#end) {
      return;
    }
    const { lastIndex, lastChain, term } = this;
    this.#memory?.keep();
    this.batches.push(
      cutBatch(
        this.#chunk,
        this.#start,
        this.#end,
        this.#cutIndex + 1,
        lastIndex,
        term,
        this.#cutChain,
        lastChain,
        this.#memory,
      ),
    );
    this.#start = this.#end;
    this.#cutIndex = lastIndex;
    this.#cutChain = lastChain;
  }

  #beginChunk(): void {
    this.cut();
    this.#memory?.release();
    const { buf, start, memory } = this.member.takeChunk();
    this.#chunk = buf;
    this.#memory = memory;
    this.#start = start;
    this.#end = start;
    this.#chunkEnd = start + CHUNK_BYTES;
  }
}
