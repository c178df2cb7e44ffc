// Hot path: `decide`, per turn.
import type { OwnSpace } from "../../core/core-state.ts";
import { STALLED_MS } from "../../core/election/succession.ts";
import { InputKind } from "../../core/input.ts";
import { DiskSpace, type Heartbeat, type HeartbeatReply, type NodeId } from "../../core/message.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import type { Logger } from "../logger.ts";
import { ApplyLatency } from "./apply-latency.ts";
import { DiskPeers } from "./disk-peers.ts";
import type { StateMachine } from "../state-machine.ts";
import type { MachineTasks } from "../store/machine-tasks.ts";
import type { WriteStage } from "../pipeline/write-stage.ts";

/** Delay after a failed transfer. */
const RETRY_MS = 10_000;
/** A disk counts as full for this long after it recovers, so that fluctuating free space does not move leadership. */
const FULL_LASTS_MS = 30_000;
/** A leader that could not build a snapshot is avoided for this long, because the other members may fail in the same way. */
const NO_SNAPSHOT_LASTS_MS = 300_000;

const CHECK_MS = 1000;
/** A leader that is low on space accepts writes for this long, while it looks for a successor. */
const HAND_OVER_MS = 3000;
/**
 * A disk or a state machine is slow if its writes take SLOW_FACTOR times as long as another member's, and at least
 * SLOW_WRITE_MS each, for SLOW_LASTS_MS.
 */
const SLOW_FACTOR = 5;
const SLOW_LASTS_MS = 5000;
const SLOW_WRITE_MS = 50;
/** Grace period before a new leader can be considered slow. */
const SETTLED_MS = 10_000;

export interface DiskHandoverParts {
  readonly groupId: number;
  readonly core: RaftCore;
  readonly options: ResolvedGroupOptions;
  readonly writes: WriteStage;
  /** Null for a synchronous state machine. */
  readonly tasks: MachineTasks | null;
  readonly stateMachine: Pick<
    StateMachine,
    "lacksSpace" | "spareBytes" | "outvotedIndex" | "blockedEntry" | "deletedBeforeIndex"
  >;
  readonly logger: Logger;
  readonly nowMs: () => number;
  /** How long a callback typically waits for the event loop. */
  readonly loopDelayMs: () => number;
  /** See `RunningCalls.hasStuckRetry`. */
  readonly hasStuckRetry: () => boolean;
}

/** Undefined for a state machine whose group pauses no follower. @internal */
export function ownSpaceOf(machine: DiskHandoverParts["stateMachine"]): OwnSpace | undefined {
  const deletedBeforeIndex = machine.deletedBeforeIndex?.bind(machine);
  return deletedBeforeIndex && { isLow: () => machine.lacksSpace === true, deletedBeforeIndex };
}

/** How to handle new writes. */
export const DiskDecision = {
  takes: 0,
  /** Hold them while leadership is transferred. */
  holds: 1,
  /** Reject them because the disk is full. */
  full: 2,
  /** Reject them because too much data is unsynced. */
  behind: 3,
} as const;
export type DiskDecision = (typeof DiskDecision)[keyof typeof DiskDecision];

const WHY = {
  full: "the disk cannot keep up",
  low: "the disk is nearly full",
  behind: "the disk cannot keep up",
  slow: "the disk cannot keep up",
  slowState: "the state machine is much slower than another member's",
  stalled: "the state machine has stalled",
  snapshot: "this node cannot build a snapshot for a follower",
  outvoted: "this replica differs from the majority",
} as const;
type Reason = keyof typeof WHY;

/**
 * Transfers leadership when this node's disk or state machine cannot keep up and another voter's can, when it cannot build a
 * snapshot for a follower, or when its state is known to be wrong. Writes are held during the transfer. If no voter can take over, writes are rejected while the disk is
 * full or too far behind.
 */
export class DiskHandover {
  readonly #parts: DiskHandoverParts;
  readonly #peers: DiskPeers;
  readonly #applyLatency: ApplyLatency;
  /** When the disk was last full or too far behind. */
  #fullMs = -Infinity;
  /** When this node last gave up leadership because it could not build a snapshot. */
  #noSnapshotMs = -Infinity;
  #lacksSnapshot = false;
  #isTransferring = false;
  #decision: DiskDecision = DiskDecision.takes;
  #nextTryMs = 0;
  #nextCheckMs = 0;
  #leadsSinceMs = -1;
  #slowSinceMs = -1;
  /** Since when this leader should have handed over for lack of space. */
  #lowSinceMs = Infinity;
  /** Bytes of committed entries that are not durable here. */
  unsyncedBytes = 0;
  /**
   * The leader has deleted the entries before this index. A follower that lacks space deletes them too, because it does not get the
   * entry that deletes them. Otherwise 0.
   */
  deletedBeforeIndex = 0;
  /** The error of the last write that failed for lack of space. */
  cause: Error | null = null;

  constructor(parts: DiskHandoverParts) {
    this.#parts = parts;
    this.#peers = new DiskPeers(parts.core, parts.options);
    this.#applyLatency = new ApplyLatency(parts);
  }

  /** Whether the last decision was to accept writes. */
  get isTaking(): boolean {
    return this.#decision === DiskDecision.takes;
  }

  /** Whether the last decision was to reject writes, because no voter has space. */
  get isRejecting(): boolean {
    return this.#decision === DiskDecision.full;
  }

  #isFull(): boolean {
    return this.#parts.writes.isFull || this.#parts.tasks?.isFull === true;
  }

  #isOutvoted(): boolean {
    return (this.#parts.stateMachine.outvotedIndex ?? 0) > 0;
  }

  /** See `RaftGroup.lacksSpace`. A leader that can hand over accepts writes, which wait for the transfer. */
  get lacksSpace(): boolean {
    const { core, stateMachine, nowMs } = this.#parts;
    return stateMachine.lacksSpace === true
      ? !core.hasSpaceQuorum() || nowMs() - this.#lowSinceMs > HAND_OVER_MS
      : this.#peers.isLow(nowMs()) && !core.hasSpaceQuorum();
  }

  /** The group must not quiesce, because the leader would not notice that a member has stalled or recovered. */
  get needsHeartbeats(): boolean {
    const { core, tasks, nowMs } = this.#parts;
    const isLow = this.#peers.isLow(nowMs()) || this.#lowSinceMs !== Infinity;
    return isLow || core.applyMs > 0 || tasks?.isBusy === true;
  }

  /** See `RaftGroup.spareBytes`. */
  get spareBytes(): number {
    const { stateMachine, nowMs } = this.#parts;
    const own = stateMachine.spareBytes ?? (stateMachine.lacksSpace === true ? 0 : Infinity);
    return Math.min(own, this.#peers.spareBytes(nowMs()));
  }

  /** Whether a follower would give leadership back because of its disk or state machine. */
  isUnfit(id: NodeId): boolean {
    const slowMs = Math.max(SLOW_WRITE_MS, SLOW_FACTOR * this.#ownMs());
    return this.#peers.isUnfit(id, slowMs, this.#parts.nowMs());
  }

  /** Measures the state machine. `lacksSnapshot` means that this node keeps failing to build a snapshot for a follower. */
  onTick(lacksSnapshot: boolean, nowMs: number, wallMs: number): void {
    const { core, tasks } = this.#parts;
    // A successor that is leaving the group gives leadership back.
    this.#lacksSnapshot = lacksSnapshot && nowMs - this.#noSnapshotMs >= NO_SNAPSHOT_LASTS_MS;
    this.#applyLatency.sample(nowMs);
    const measuredMs = this.#applyLatency.ms;
    const isHigh = measuredMs >= SLOW_WRITE_MS;
    if (tasks !== null) {
      tasks.watchesLoop = isHigh;
    }
    const isSlow = isHigh && (tasks?.isBlocking === true || measuredMs >= this.#leastSlowMs());
    const slowMs = isSlow ? measuredMs : 0;
    // Leaders of every version avoid a member whose state machine has stalled.
    const isBlocked = Boolean(this.#parts.stateMachine.blockedEntry) || this.#parts.hasStuckRetry();
    const ms = this.#isOutvoted() || isBlocked ? STALLED_MS : slowMs;
    if (ms !== core.applyMs) {
      core.step({ kind: InputKind.applyLatency, ms }, nowMs, wallMs);
    }
  }

  /** Adds this node's disk status to a heartbeat response. */
  withDiskStatus(reply: HeartbeatReply): HeartbeatReply {
    const { core, stateMachine, nowMs } = this.#parts;
    const now = nowMs();
    if (this.#isFull()) {
      this.#fullMs = now;
    }
    const isLow = this.#isFull() || stateMachine.lacksSpace === true;
    const left = isLow ? DiskSpace.low : DiskSpace.free;
    const unfit = isLow ? DiskSpace.fullAndLow : DiskSpace.full;
    const isAvoided =
      this.#isOutvoted() ||
      now - this.#fullMs < FULL_LASTS_MS ||
      now - this.#noSnapshotMs < NO_SNAPSHOT_LASTS_MS;
    const diskSpace = isAvoided ? unfit : left;
    const spare = this.#isFull() ? 0 : stateMachine.spareBytes;
    const spareBytes = spare === undefined ? 0 : Math.max(1, spare);
    return { ...reply, diskSpace, diskWriteMs: this.#ownMs(), spareBytes, applyMs: core.applyMs };
  }

  /** Tells followers which entries they may delete. */
  withRetention(heartbeat: Heartbeat): Heartbeat {
    const retainedIndex = this.#parts.stateMachine.deletedBeforeIndex?.() ?? 0;
    return retainedIndex > 0 ? { ...heartbeat, retainedIndex } : heartbeat;
  }

  onHeartbeat({ term, retainedIndex = 0 }: Heartbeat): void {
    const { core, stateMachine } = this.#parts;
    const isWanted = retainedIndex > 0 && term >= core.term && stateMachine.lacksSpace === true;
    this.deletedBeforeIndex = isWanted ? retainedIndex : 0;
  }

  /** Records the disk status in a follower's heartbeat response. */
  onReply(reply: HeartbeatReply): void {
    this.#peers.note(reply, this.#parts.nowMs());
  }

  /** Called once per turn. `sealedBytes` is the size of the entries waiting to be applied. */
  decide(sealedBytes: number, nowMs: number, wallMs: number): DiskDecision {
    this.#decision = this.#decide(sealedBytes, nowMs, wallMs);
    return this.#decision;
  }

  #decide(sealedBytes: number, nowMs: number, wallMs: number): DiskDecision {
    const { core, writes, options } = this.#parts;
    if (core.role !== Role.leader) {
      this.#leadsSinceMs = -1;
      this.#lowSinceMs = Infinity;
      this.#isTransferring = false;
      return DiskDecision.takes;
    }
    this.deletedBeforeIndex = 0;
    // This includes a transfer requested by an administrator. Two targets would both campaign.
    if (core.transferTo !== 0) {
      return this.#decision;
    }
    if (this.#isTransferring) {
      this.#isTransferring = false;
      this.#noSnapshotMs = -Infinity;
      this.#nextTryMs = nowMs + RETRY_MS;
    }
    this.unsyncedBytes = writes.byteLength - sealedBytes;
    if (this.#isFull()) {
      return this.#transfer("full", nowMs, wallMs) ? DiskDecision.holds : DiskDecision.full;
    }
    // Resume accepting writes at half the limit.
    const isTaking = this.#decision === DiskDecision.takes;
    if (this.unsyncedBytes > options.maxUnsyncedBytes / (isTaking ? 1 : 2)) {
      return this.#transfer("behind", nowMs, wallMs) ? DiskDecision.holds : DiskDecision.behind;
    }
    const mustHandOver = this.#mustHandOver();
    this.#lowSinceMs = mustHandOver ? Math.min(this.#lowSinceMs, nowMs) : Infinity;
    if (mustHandOver && this.#transfer("low", nowMs, wallMs)) {
      return DiskDecision.holds;
    }
    if (nowMs >= this.#nextCheckMs) {
      this.#nextCheckMs = nowMs + CHECK_MS;
      if (this.#isOutvoted()) {
        this.#transfer("outvoted", nowMs, wallMs);
      } else if (core.applyMs >= STALLED_MS) {
        this.#transfer("stalled", nowMs, wallMs);
      } else if (this.#lacksSnapshot && this.#transfer("snapshot", nowMs, wallMs)) {
        this.#noSnapshotMs = nowMs;
      } else {
        this.#checkLatency(nowMs, wallMs);
      }
    }
    return DiskDecision.takes;
  }

  /** The group could continue without this node, which is low on space. */
  #mustHandOver(): boolean {
    const { core, stateMachine } = this.#parts;
    return (
      stateMachine.deletedBeforeIndex !== undefined &&
      stateMachine.lacksSpace === true &&
      core.hasSpaceQuorum()
    );
  }

  #checkLatency(nowMs: number, wallMs: number): void {
    if (nowMs - this.#fullMs >= FULL_LASTS_MS) {
      this.#peers.forgetTries();
    }
    if (this.#leadsSinceMs < 0) {
      this.#leadsSinceMs = nowMs;
      this.#slowSinceMs = -1;
    }
    const { core, writes } = this.#parts;
    const logMs = writes.writeMs();
    const ownMs = Math.max(logMs >= this.#leastSlowMs() ? logMs : 0, core.applyMs);
    const isSlow = ownMs > 0 && this.#peers.faster(ownMs / SLOW_FACTOR, nowMs) !== 0;
    if (!isSlow) {
      this.#slowSinceMs = -1;
    } else if (this.#slowSinceMs < 0) {
      this.#slowSinceMs = nowMs;
    }
    const isLasting = isSlow && nowMs - this.#slowSinceMs >= SLOW_LASTS_MS;
    if (isLasting && nowMs - this.#leadsSinceMs >= SETTLED_MS && nowMs >= this.#nextTryMs) {
      this.#transfer(ownMs === core.applyMs ? "slowState" : "slow", nowMs, wallMs);
    }
  }

  /** The latency of the log or of the state machine, whichever is higher. */
  #ownMs(): number {
    return Math.max(this.#parts.writes.writeMs(), this.#applyLatency.ms);
  }

  /** A write takes several turns of the event loop, so a busy loop makes a fast disk look slow. */
  #leastSlowMs(): number {
    return Math.max(SLOW_WRITE_MS, SLOW_FACTOR * this.#parts.loopDelayMs());
  }

  /** Starts a transfer. Returns false if no voter is better or the last attempt was too recent. */
  #transfer(reason: Reason, nowMs: number, wallMs: number): boolean {
    const { core, groupId, logger } = this.#parts;
    if (reason !== "slow" && reason !== "slowState") {
      this.#fullMs = nowMs;
    }
    if (nowMs < this.#nextTryMs) {
      return false;
    }
    const to = this.#successor(reason, nowMs);
    if (to === 0) {
      this.#nextTryMs = nowMs + CHECK_MS;
      return false;
    }
    const level = reason === "slowState" ? "warn" : "info"; // Nothing else has reported it.
    logger[level]({ groupId, reason, to }, `transferring leadership because ${WHY[reason]}`);
    core.step({ kind: InputKind.transfer, token: NO_TOKEN, to }, nowMs, wallMs);
    this.#isTransferring = core.transferTo !== 0;
    return this.#isTransferring;
  }

  #successor(reason: Reason, nowMs: number): NodeId {
    const ownMs = this.#ownMs();
    switch (reason) {
      case "behind":
        return this.#peers.faster(ownMs, nowMs) || this.#peers.untried(nowMs);
      case "slow":
      case "slowState":
        return this.#peers.faster(ownMs / SLOW_FACTOR, nowMs);
      case "stalled":
        return (
          this.#peers.faster(Math.min(ownMs / SLOW_FACTOR, STALLED_MS), nowMs) ||
          this.#peers.idle(nowMs) ||
          this.#peers.untried(nowMs)
        );
      case "low":
        return this.#peers.withReserve(nowMs);
      case "full":
      case "snapshot":
      case "outvoted":
        return this.#peers.withSpace(nowMs) || this.#peers.untried(nowMs);
    }
  }
}

/** No request is waiting for the core's response. */
const NO_TOKEN = 0;
