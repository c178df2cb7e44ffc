// Hot path: `decide`, per turn.
import { InputKind } from "../../core/input.ts";
import { DiskSpace, type HeartbeatReply, type NodeId } from "../../core/message.ts";
import { Role } from "../../core/output.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";
import type { Logger } from "../logger.ts";
import { DiskPeers } from "./disk-peers.ts";
import type { StateMachine } from "../state-machine.ts";
import type { WriteStage } from "../pipeline/write-stage.ts";

/** After a transfer that came to nothing. */
const RETRY_MS = 10_000;
/** A disk that was full is taken for full so much longer: space that comes and goes moves no leader. */
const FULL_LASTS_MS = 30_000;

const LOOK_MS = 1000;
/** A disk is slow whose writes take so many times as long as another member's, for so long, and at least so long each. */
const SLOW_FACTOR = 5;
const SLOW_LASTS_MS = 5000;
const SLOW_WRITE_MS = 50;
/** A new leader is not judged for its pace before. */
const SETTLED_MS = 10_000;

export interface DiskHandoverParts {
  readonly groupId: number;
  readonly core: RaftCore;
  readonly options: ResolvedGroupOptions;
  readonly writes: WriteStage;
  readonly stateMachine: Pick<StateMachine, "lacksSpace">;
  readonly logger: Logger;
  readonly nowMs: () => number;
}

/** What becomes of writes. */
export const DiskDecision = {
  takes: 0,
  /** Somebody else is to take over: they wait. */
  holds: 1,
  /** They are refused: there is no space. */
  full: 2,
  /** They are refused: the disk has too much to catch up on. */
  behind: 3,
} as const;
export type DiskDecision = (typeof DiskDecision)[keyof typeof DiskDecision];

type Reason = "full" | "behind" | "slow";

/**
 * Gives up the leadership when this node's disk does not keep up and another voter's does. Writes wait meanwhile as in
 * every transfer; where nobody can take over, a disk that takes nothing has them refused.
 */
export class DiskHandover {
  readonly #parts: DiskHandoverParts;
  readonly #peers: DiskPeers;
  /** When the disk took nothing last. */
  #fullMs = -Infinity;
  #isUnderWay = false;
  #decision: DiskDecision = DiskDecision.takes;
  #nextTryMs = 0;
  #nextLookMs = 0;
  #leadsSinceMs = -1;
  #slowSinceMs = -1;
  /** Bytes of committed entries that are not durable here. */
  unsyncedBytes = 0;
  /** What the disk said when it refused a write for lack of space. */
  cause: Error | null = null;

  constructor(parts: DiskHandoverParts) {
    this.#parts = parts;
    this.#peers = new DiskPeers(parts.core, parts.options);
  }

  /** Writes are taken, by the last decision. */
  get isTaking(): boolean {
    return this.#decision === DiskDecision.takes;
  }

  /** The disk of a follower is to keep the space that it has left. */
  get isFollowerLow(): boolean {
    return this.#peers.isLow(this.#parts.nowMs());
  }

  /** The answer to a leader, with what it should know of this node's disk. */
  tell(reply: HeartbeatReply): HeartbeatReply {
    const { stateMachine, writes, nowMs } = this.#parts;
    const now = nowMs();
    if (writes.isFull) {
      this.#fullMs = now;
    }
    const isLow = writes.isFull || stateMachine.lacksSpace === true;
    const left = isLow ? DiskSpace.low : DiskSpace.free;
    const unfit = isLow ? DiskSpace.fullAndLow : DiskSpace.full;
    const diskSpace = now - this.#fullMs < FULL_LASTS_MS ? unfit : left;
    return { ...reply, diskSpace, diskWriteMs: writes.writeMs() };
  }

  /** A follower has answered. */
  onReply(reply: HeartbeatReply): void {
    this.#peers.note(reply, this.#parts.nowMs());
  }

  /** Once a turn; `sealedBytes` are those of entries that wait to be applied. */
  decide(sealedBytes: number, nowMs: number, wallMs: number): DiskDecision {
    this.#decision = this.#decide(sealedBytes, nowMs, wallMs);
    return this.#decision;
  }

  #decide(sealedBytes: number, nowMs: number, wallMs: number): DiskDecision {
    const { core, writes, options } = this.#parts;
    if (core.role !== Role.leader) {
      this.#leadsSinceMs = -1;
      this.#isUnderWay = false;
      return DiskDecision.takes;
    }
    // Also one that somebody asked for: with two targets, both would campaign.
    if (core.transferTo !== 0) {
      return this.#decision;
    }
    if (this.#isUnderWay) {
      this.#isUnderWay = false;
      this.#nextTryMs = nowMs + RETRY_MS;
    }
    this.unsyncedBytes = writes.byteLength - sealedBytes;
    if (writes.isFull) {
      return this.#handOver("full", nowMs, wallMs) ? DiskDecision.holds : DiskDecision.full;
    }
    // Writes are taken again when half of the bound is free.
    const isTaking = this.#decision === DiskDecision.takes;
    if (this.unsyncedBytes > options.maxUnsyncedBytes / (isTaking ? 1 : 2)) {
      return this.#handOver("behind", nowMs, wallMs) ? DiskDecision.holds : DiskDecision.behind;
    }
    if (nowMs >= this.#nextLookMs) {
      this.#nextLookMs = nowMs + LOOK_MS;
      this.#lookAtPace(nowMs, wallMs);
    }
    return DiskDecision.takes;
  }

  #lookAtPace(nowMs: number, wallMs: number): void {
    if (nowMs - this.#fullMs >= FULL_LASTS_MS) {
      this.#peers.forgetTries();
    }
    if (this.#leadsSinceMs < 0) {
      this.#leadsSinceMs = nowMs;
      this.#slowSinceMs = -1;
    }
    const ownMs = this.#parts.writes.writeMs();
    const isSlow = ownMs >= SLOW_WRITE_MS && this.#peers.faster(ownMs / SLOW_FACTOR, nowMs) !== 0;
    if (!isSlow) {
      this.#slowSinceMs = -1;
    } else if (this.#slowSinceMs < 0) {
      this.#slowSinceMs = nowMs;
    }
    const isLasting = isSlow && nowMs - this.#slowSinceMs >= SLOW_LASTS_MS;
    if (isLasting && nowMs - this.#leadsSinceMs >= SETTLED_MS && nowMs >= this.#nextTryMs) {
      this.#handOver("slow", nowMs, wallMs);
    }
  }

  /** False when no voter can do better, or the last try is not long ago. */
  #handOver(reason: Reason, nowMs: number, wallMs: number): boolean {
    const { core, groupId, logger } = this.#parts;
    if (reason !== "slow") {
      this.#fullMs = nowMs;
    }
    if (nowMs < this.#nextTryMs) {
      return false;
    }
    const to = this.#successor(reason, nowMs);
    if (to === 0) {
      this.#nextTryMs = nowMs + LOOK_MS;
      return false;
    }
    logger.info({ groupId, reason, to }, "the disk does not keep up, another node is to lead");
    core.step({ kind: InputKind.transfer, token: NO_TOKEN, to }, nowMs, wallMs);
    this.#isUnderWay = core.transferTo !== 0;
    return this.#isUnderWay;
  }

  #successor(reason: Reason, nowMs: number): NodeId {
    const ownMs = this.#parts.writes.writeMs();
    switch (reason) {
      case "full":
        return this.#peers.withSpace(nowMs) || this.#peers.untried(nowMs);
      case "behind":
        return this.#peers.faster(ownMs, nowMs) || this.#peers.untried(nowMs);
      case "slow":
        return this.#peers.faster(ownMs / SLOW_FACTOR, nowMs);
    }
  }
}

/** Nobody waits for the core's answer. */
const NO_TOKEN = 0;
