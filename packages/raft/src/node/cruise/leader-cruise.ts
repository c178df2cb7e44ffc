// Hot path: per bundled batch. Bench: dt bench groups. No closures, no promises.
import { crc32 } from "@dt/codec";
import type { CruiseReport } from "../../core/cruise.ts";
import type { ItemCursor } from "../../entry/bundle.ts";
import {
  draftRecord,
  EntryType,
  RECORD_HEADER_BYTES,
  recordBytes,
  sealDraft,
} from "../../entry/record.ts";
import type { GroupStatus } from "../group-status.ts";
import type { ProposalQueue } from "../proposal-queue.ts";
import type { WriteTaker } from "../proposal-stage.ts";
import type { Proposal } from "../state-machine.ts";
import { Cruise, CRUISE_BYTES, type CruisingMember, MAX_ITEM_BYTES } from "./cruise.ts";
import type { Route, RouteUser } from "./route.ts";

/** Heartbeats tell what bundles do not: of clocks, levels and disks. So a cruise is complete after so long, in intervals and in time. */
const CRUISE_INTERVALS = 32;
const CRUISE_MS = 9600;
/** Or an interval. Cruises are complete at multiples of it, so that they end together, and wait as long for the write that ends them. */
const STEP_MS = 300;
const MAX_FILL = 0.6;
/** In heartbeat intervals, of which an election timeout has three at least. */
const PATIENCE = 2;

/** Gives the writes of a group their indexes and a place in the bundles of its route, and applies them when they are committed. */
export class LeaderCruise extends Cruise implements RouteUser, WriteTaker {
  storedIndex = 0;
  storedMs = 0;
  /** See `BundleHold.fill`. */
  readonly #maxFill: number;
  readonly #route: Route;
  readonly #maxBytes: number;
  readonly #queue: ProposalQueue<unknown>;
  readonly #endMs: number;
  readonly #beganMs: number;
  readonly #firstStampMs: number;
  /** Below these no limit of the group is reached. */
  readonly #maxPayloadBytes: number;
  readonly #maxWaiting: number;
  /** Of the last write, which the state machine has accepted. */
  #bizType = -1;
  #stampMs = 0;
  /** Of the newest item. */
  #itemBytes = 0;

  /** `stampMs` is what the core would stamp an entry with now. It lasts a `share` of what it may. */
  constructor(
    member: CruisingMember,
    route: Route,
    queue: ProposalQueue<unknown>,
    stampMs: number,
    share: number,
  ) {
    route.open();
    const { nowMs } = route;
    super(member, nowMs);
    // The last heartbeat may be as old.
    this.storedMs = nowMs - member.options.heartbeatMs;
    const { maxEntryBytes, maxPendingBytes, maxPendingProposals } = member.options;
    this.#maxPayloadBytes = Math.min(maxEntryBytes, MAX_ITEM_BYTES);
    this.#maxWaiting = Math.min(
      maxPendingProposals,
      Math.floor(maxPendingBytes / (2 * MAX_ITEM_BYTES)),
    );
    this.#maxFill = share * MAX_FILL;
    this.#maxBytes = share * CRUISE_BYTES;
    this.#route = route;
    this.#queue = queue;
    const { heartbeatMs } = member.options;
    const endMs = nowMs + share * Math.min(CRUISE_MS, CRUISE_INTERVALS * heartbeatMs);
    this.#endMs = endMs - (endMs % Math.min(STEP_MS, heartbeatMs));
    this.#beganMs = nowMs;
    this.#firstStampMs = stampMs;
    this.#stampMs = stampMs;
    route.join(this);
  }

  /** Takes the writes that have waited for the cruise. */
  begin(): void {
    const route = this.#route;
    const batches = this.#queue.seal(this.lastIndex + 1, this.term, this.#stampMs, this.lastChain);
    for (const { bytes, lastIndex, chain, memory } of batches) {
      bytes.copy(route.builder.buf, this.#reserve(bytes.length, lastIndex));
      this.gather(bytes, 0, bytes.length, lastIndex, chain);
      memory?.release();
    }
  }

  admits(bizType: number, payloadBytes: number): boolean {
    const isSmall = payloadBytes <= this.#maxPayloadBytes;
    return bizType === this.#bizType && isSmall && this.#queue.count < this.#maxWaiting;
  }

  add(
    bizType: number,
    payload: Buffer,
    start: number,
    end: number,
    proposal: Proposal<unknown>,
    type: EntryType,
  ): boolean {
    const route = this.#route;
    const payloadBytes = end - start;
    const bytes = recordBytes(payloadBytes);
    route.open();
    if (!this.#takes(bytes)) {
      this.end();
      return false;
    }
    const { term, lastChain } = this;
    const { buf } = route.builder;
    const index = this.lastIndex + 1;
    const at = this.#reserve(bytes, index);
    const to = at + RECORD_HEADER_BYTES;
    payload.copy(buf, to, start, end);
    draftRecord(buf, at, payloadBytes, crc32(buf, to, to + payloadBytes), type, bizType);
    this.#stamp();
    const chain = sealDraft(buf, at, term, index, this.#stampMs, lastChain);
    this.gather(buf, at, at + bytes, index, chain);
    this.#bizType = type === EntryType.normal ? bizType : this.#bizType;
    this.#queue.addSealed(proposal, bytes, index, term);
    return true;
  }

  commit(item: ItemCursor, tookMs: number): void {
    if (!this.isOn) {
      return;
    }
    this.commitIndex = item.lastIndex;
    this.times?.committed(tookMs);
    this.apply(item.buf, item.start, item.end, item);
  }

  end(): void {
    if (this.isOn) {
      this.member.endCruise();
    }
  }

  /**
   * A bundle that every member has answered stands for a heartbeat. When it has lasted long enough, the next write ends it, or
   * else the next look: a writer that waits for its answers has nothing under way then, which would have to be sent again.
   */
  dueMs(nowMs: number, fill: number): number {
    const patienceMs = PATIENCE * this.member.options.heartbeatMs;
    if (this.#route.oldestMs + patienceMs <= nowMs) {
      this.#route.giveUp();
    }
    if (this.isComplete) {
      return nowMs;
    }
    this.isComplete = nowMs >= this.#endMs || fill >= this.#maxFill;
    return Math.min(this.storedMs + patienceMs, this.isComplete ? nowMs + STEP_MS : this.#endMs);
  }

  override describe(status: GroupStatus): GroupStatus {
    const acks = this.#route.acksOf(this);
    const progress = status.progress.map(({ nodeId, matchIndex }) => ({
      nodeId,
      matchIndex: acks.find(({ id }) => id === nodeId)?.index ?? matchIndex,
    }));
    const durableIndex = Math.max(status.durableIndex, this.storedIndex);
    return { ...super.describe(status), progress, durableIndex, lastStampMs: this.#stampMs };
  }

  override finish(): CruiseReport {
    const report = { ...super.finish(), stampMs: this.#stampMs, acks: this.#route.acksOf(this) };
    this.#route.leave(this);
    return report;
  }

  #takes(bytes: number): boolean {
    const itemBytes = bytes + (this.#route.builder.isNew(this) ? 0 : this.#itemBytes);
    this.isComplete ||= this.bytes >= this.#maxBytes;
    return !this.isComplete && itemBytes <= MAX_ITEM_BYTES;
  }

  /** The wall clock, as `LogClock` has it: never back, and at half speed while that is behind. A leap is for the core to judge. */
  #stamp(): void {
    const { nowMs, wallMs } = this.#route;
    const passedMs = Math.floor(nowMs - this.#beganMs);
    const slowMs = this.#firstStampMs + (passedMs >> 1);
    this.#stampMs = Math.max(
      this.#stampMs,
      slowMs,
      Math.min(wallMs, this.#firstStampMs + passedMs),
    );
  }

  #reserve(bytes: number, lastIndex: number): number {
    const { builder, nowMs } = this.#route;
    if (builder.isNew(this)) {
      this.items++;
      this.#itemBytes = 0;
    }
    this.#itemBytes += bytes;
    this.activeMs = nowMs;
    return builder.reserve(this, bytes, lastIndex);
  }
}
