import { MOST_INTERVALS } from "../../core/replication/leader.ts";
import { ProgressState } from "../../core/replication/progress.ts";
import { DiskSpace, type HeartbeatReply, type NodeId } from "../../core/message.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";

interface PeerDisk {
  readonly heardMs: number;
  readonly space: DiskSpace;
  readonly isLow: boolean;
  /** 0 if unknown. */
  readonly writeMs: number;
  readonly spareBytes: number;
}

/** The disk status that followers have reported to the leader. */
export class DiskPeers {
  readonly #core: RaftCore;
  readonly #options: Pick<ResolvedGroupOptions, "electionTimeoutMinMs" | "heartbeatMs">;
  readonly #disks = new Map<NodeId, PeerDisk>();
  /** Nodes that do not report disk status and have already been tried as a transfer target. */
  readonly #tried = new Set<NodeId>();
  /** When a follower last reported that it is full or low on space for this group. */
  #lowMs = -Infinity;

  constructor(
    core: RaftCore,
    options: Pick<ResolvedGroupOptions, "electionTimeoutMinMs" | "heartbeatMs">,
  ) {
    this.#core = core;
    this.#options = options;
  }

  note(
    { from, diskSpace, diskWriteMs, spareBytes: spare = 0 }: HeartbeatReply,
    nowMs: number,
  ): void {
    const reported = diskSpace ?? DiskSpace.unknown;
    const isLow = reported === DiskSpace.low || reported === DiskSpace.fullAndLow;
    if (isLow) {
      this.#lowMs = nowMs;
    }
    // A node that is low on space can still lead, because it has room for the writes that free space.
    const space = reported === DiskSpace.low ? DiskSpace.free : reported;
    const assumed = spare > 0 || isLow ? 0 : Infinity;
    const spareBytes = spare > 1 ? spare : assumed;
    this.#disks.set(from, { heardMs: nowMs, space, isLow, writeMs: diskWriteMs ?? 0, spareBytes });
  }

  /** The lowest spare space that a follower recently reported, or Infinity. Paused followers do not count. */
  spareBytes(nowMs: number): number {
    let lowest = Infinity;
    for (const [id, { heardMs, spareBytes }] of this.#disks) {
      if (nowMs - heardMs < this.#freshMs() && !this.#core.isPaused(id)) {
        lowest = Math.min(lowest, spareBytes);
      }
    }
    return lowest;
  }

  /** Whether a follower recently reported low space. Silent followers do not count, because they receive no entries. */
  isLow(nowMs: number): boolean {
    return nowMs - this.#lowMs < this.#freshMs();
  }

  /** Returns the most up-to-date voter that has space, or 0. */
  withSpace(nowMs: number): NodeId {
    return this.#first(nowMs, ({ space }) => space === DiskSpace.free);
  }

  /** Like `withSpace`, among the voters that are not low on space either. */
  withReserve(nowMs: number): NodeId {
    return this.#first(nowMs, ({ space, isLow }) => space === DiskSpace.free && !isLow);
  }

  /** Like `withSpace`, among the voters whose write latency is below `maxWriteMs`. */
  faster(maxWriteMs: number, nowMs: number): NodeId {
    return this.#first(nowMs, ({ space, writeMs }) => {
      return space === DiskSpace.free && writeMs > 0 && writeMs < maxWriteMs;
    });
  }

  /** Like `withSpace`, among the voters that have had nothing to write recently. */
  idle(nowMs: number): NodeId {
    return this.#first(nowMs, ({ space, writeMs }) => space === DiskSpace.free && writeMs === 0);
  }

  /** Returns a voter that does not report disk status, each at most once, or 0. */
  untried(nowMs: number): NodeId {
    const id = this.#first(nowMs, ({ space }, peer) => {
      return space === DiskSpace.unknown && !this.#tried.has(peer);
    });
    this.#tried.add(id);
    return id;
  }

  /** Whether a follower recently reported a full disk, or writes that take at least `slowMs`. */
  isUnfit(id: NodeId, slowMs: number, nowMs: number): boolean {
    const disk = this.#disks.get(id);
    return (
      disk !== undefined &&
      nowMs - disk.heardMs < this.#freshMs() &&
      (disk.space === DiskSpace.full ||
        disk.space === DiskSpace.fullAndLow ||
        disk.writeMs >= slowMs)
    );
  }

  forgetTries(): void {
    this.#tried.clear();
  }

  /** How long a report stays valid. Longer than the maximum heartbeat interval. */
  #freshMs(): number {
    const { electionTimeoutMinMs, heartbeatMs } = this.#options;
    return Math.max(electionTimeoutMinMs, (MOST_INTERVALS + 1) * heartbeatMs);
  }

  #first(nowMs: number, isFit: (disk: PeerDisk, id: NodeId) => boolean): NodeId {
    const freshMs = this.#freshMs();
    const { voters, nextVoters } = this.#core.configuration;
    const eligible = nextVoters.length > 0 ? nextVoters : voters;
    const [best] = this.#core
      .progress()
      .toSorted((a, b) => b.matchIndex - a.matchIndex)
      .filter(({ id, state }) => {
        const disk = this.#disks.get(id);
        const isHeard = disk !== undefined && nowMs - disk.heardMs < freshMs;
        const hasLog = state !== ProgressState.snapshot && !this.#core.isPaused(id);
        return isHeard && hasLog && eligible.includes(id) && isFit(disk, id);
      });
    return best?.id ?? 0;
  }
}
