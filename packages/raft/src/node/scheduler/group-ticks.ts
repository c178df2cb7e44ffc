import { type Input, InputKind } from "../../core/input.ts";
import { FIRST_INCARNATION, type HeardCommit } from "../../core/log/log-state.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { BaseGroupConfig, GroupDeps } from "../group-config.ts";
import type { GroupParts } from "../group-parts.ts";
import type { LiveOptions } from "../live-options.ts";
import { GroupMemory, NodeMemory } from "../node-memory.ts";
import { GroupQuiescence, type Quiescible } from "../quiesce/group-quiescence.ts";
import { Ticker, type Ticking } from "./ticker.ts";

export const TICK: Input = Object.freeze({ kind: InputKind.tick });

/** A group that is awake is looked at as often, and when it has written so much since the last look. */
const LOOK_MS = 500;
export const LOOK_BYTES: number = 64 << 10;

/** Lets a group know that time passes, as long as it has something to do. */
export class GroupTicks<R> implements Quiescible, Ticking {
  readonly core: RaftCore;
  readonly options: BaseGroupConfig<R>["options"];
  /** Where the group sleeps meanwhile. */
  readonly quiescence: GroupQuiescence;
  readonly #deps: GroupDeps;
  readonly #parts: GroupParts<R>;
  readonly #live: LiveOptions;
  /** One of a data directory keeps what leaders say of the commit index for the next start. */
  readonly #log: { keepHeardCommit?(heard: HeardCommit): void };
  readonly #ticker: Ticker;
  readonly #memory: GroupMemory;
  /** The group cannot go on. */
  readonly #onError: (cause: unknown) => void;
  #nextLookMs = 0;
  /** What it had written at the last look. */
  #lookedBytes = 0;
  /** It gets no ticks for a while. */
  #isResting = false;
  /** `RaftCore.workCount` at the last tick. */
  #workCount = 0;

  constructor(
    config: BaseGroupConfig<R>,
    deps: GroupDeps,
    parts: GroupParts<R>,
    live: LiveOptions,
    onError: (cause: unknown) => void,
  ) {
    const { groupId, incarnation = FIRST_INCARNATION, log, options } = config;
    this.core = parts.core;
    this.options = options;
    this.#deps = deps;
    this.#parts = parts;
    this.#live = live;
    this.#log = log as typeof log & { keepHeardCommit?(heard: HeardCommit): void };
    this.#ticker = deps.ticker ?? new Ticker(deps.clock);
    this.#onError = onError;
    this.#memory = new GroupMemory(deps.memory ?? new NodeMemory());
    this.quiescence = new GroupQuiescence({ groupId, incarnation }, this, deps.sleeping ?? null);
    parts.reads.quiescence = this.quiescence;
  }

  get tickMs(): number {
    return this.options.tickMs;
  }

  start(): void {
    this.#ticker.add(this);
  }

  /** The group ends here. */
  close(): void {
    this.quiescence.close();
    this.#isResting = false;
    this.#ticker.remove(this);
    this.#memory.release();
  }

  onTick(nowMs: number, wallMs: number): number {
    this.#isResting = false;
    if (this.quiescence.isQuiescent) {
      this.#ticker.remove(this);
      return 0;
    }
    try {
      const untilMs = this.#tick(nowMs, wallMs);
      this.#isResting = untilMs > 0;
      return untilMs;
    } catch (cause) {
      this.#onError(cause);
      return 0;
    }
  }

  /** Something has happened that may need the next tick. */
  hurry(): void {
    if (this.#isResting) {
      this.#isResting = false;
      this.#ticker.add(this);
    }
  }

  step(input: Input): void {
    const { clock } = this.#deps;
    this.core.step(input, clock.nowMs(), clock.wallMs());
  }

  isIdle(): boolean {
    const { adminRequests, disk, proposals, reads, snapshots, writes } = this.#parts;
    const isWaitedFor = adminRequests.isBusy || proposals.count > 0 || reads.queue.count > 0;
    // Nobody would hear when a follower has space again.
    const isWorking = writes.isFull || disk.isFollowerLow || snapshots?.isBusy === true;
    return !isWaitedFor && !isWorking && this.#live.isSettled && !this.core.hasOutput;
  }

  onAwake(): void {
    this.#ticker.add(this);
    this.#parts.onInput(TICK);
  }

  /** Between two turns: the state machine stands at the applied index. */
  onLook(): void {
    this.#parts.snapshots?.onTick();
    this.#log.keepHeardCommit?.(this.core.heardCommit);
    this.#shareMemory();
  }

  /**
   * Most ticks change nothing, and a node may have thousands of groups that are awake: only what comes of one gets a turn. What
   * has arrived is heard before time is held against its sender. Returns as `onTick`.
   */
  #tick(nowMs: number, wallMs: number): number {
    const { onInput, signal, availability, writes } = this.#parts;
    const isTimed = this.#isTimed();
    const hasWritten = writes.totalBytes - this.#lookedBytes >= LOOK_BYTES;
    const isLookDue = isTimed || hasWritten || nowMs >= this.#nextLookMs;
    const needsTurn = signal.isGiven || isTimed || (isLookDue && !this.isIdle());
    if (needsTurn) {
      onInput(TICK);
    } else {
      this.core.step(TICK, nowMs, wallMs);
      if (this.core.hasOutput) {
        signal.give();
      }
    }
    if (isLookDue) {
      this.#live.onTick(nowMs);
      this.onLook();
      // What was waited for may have come by the next tick.
      this.#nextLookMs = isTimed ? 0 : nowMs + LOOK_MS;
      this.#lookedBytes = writes.totalBytes;
    }
    if (!signal.isGiven) {
      this.quiescence.onTick(nowMs);
    }
    const isGone = this.quiescence.isQuiescent || availability.stopped !== null;
    return needsTurn || hasWritten || isGone ? 0 : this.#restUntilMs(nowMs);
  }

  /** A rest is short, so that what nobody has thought of is only late. A leader without work has to see when it may sleep. */
  #restUntilMs(nowMs: number): number {
    const { core, options } = this;
    const { workCount } = core;
    const hasWorked = workCount !== this.#workCount;
    this.#workCount = workCount;
    const isIdleLeader = !hasWorked && core.role === Role.leader;
    if (isIdleLeader && (this.#parts.signal.isGiven || !core.isAnswered)) {
      return 0;
    }
    return Math.min(core.tickDueMs, nowMs + Math.min(options.heartbeatMs, LOOK_MS));
  }

  /** Somebody waits for a time to come; writes only wait for the other members. */
  #isTimed(): boolean {
    const { adminRequests, disk, proposals, reads, snapshots, writes } = this.#parts;
    const isHandingOver = proposals.isHeld || this.core.transferTo !== 0;
    const isWaitedFor = adminRequests.isBusy || reads.queue.count > 0 || isHandingOver;
    const isWorking = writes.isFull || !disk.isTaking || snapshots?.isBusy === true;
    return isWaitedFor || isWorking || !this.#live.isSettled || this.core.isStateMissing;
  }

  #shareMemory(): void {
    const windowBytes = Math.max(0, ...this.core.progress().map((peer) => peer.inflightBytes));
    this.#memory.note(this.#parts.writes.totalBytes, windowBytes, this.#deps.clock.nowMs());
    this.#live.limit(this.#memory.limits(this.#live.wanted));
  }
}
