import { MOST_INTERVALS } from "../../core/replication/leader.ts";
import { DiskSpace, type HeartbeatReply, type NodeId } from "../../core/message.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { ResolvedGroupOptions } from "../group-options.ts";

interface PeerDisk {
  readonly heardMs: number;
  readonly space: DiskSpace;
  /** 0 = unknown. */
  readonly writeMs: number;
}

/** What the followers of a leader have told of their disks. */
export class DiskPeers {
  readonly #core: RaftCore;
  readonly #options: Pick<ResolvedGroupOptions, "electionTimeoutMinMs" | "heartbeatMs">;
  readonly #disks = new Map<NodeId, PeerDisk>();
  /** Nodes that tell nothing and were to take over once: whether they have space is not known. */
  readonly #tried = new Set<NodeId>();
  /** When one of them said last that it has no space, or none for this group. */
  #lowMs = -Infinity;

  constructor(
    core: RaftCore,
    options: Pick<ResolvedGroupOptions, "electionTimeoutMinMs" | "heartbeatMs">,
  ) {
    this.#core = core;
    this.#options = options;
  }

  note({ from, diskSpace, diskWriteMs }: HeartbeatReply, nowMs: number): void {
    const said = diskSpace ?? DiskSpace.unknown;
    if (said === DiskSpace.low || said === DiskSpace.fullAndLow) {
      this.#lowMs = nowMs;
    }
    // It can lead: there is room for what gives space back.
    const space = said === DiskSpace.low ? DiskSpace.free : said;
    this.#disks.set(from, { heardMs: nowMs, space, writeMs: diskWriteMs ?? 0 });
  }

  /** One of them has no space for this group. Who is silent does not count: nothing gets to its disk. */
  isLow(nowMs: number): boolean {
    return nowMs - this.#lowMs < this.#freshMs;
  }

  /** The voter that has most of the log among those that have space; 0 = there is none. */
  withSpace(nowMs: number): NodeId {
    return this.#first(nowMs, ({ space }) => space === DiskSpace.free);
  }

  /** The same among those that also write within `maxWriteMs`. */
  faster(maxWriteMs: number, nowMs: number): NodeId {
    return this.#first(nowMs, ({ space, writeMs }) => {
      return space === DiskSpace.free && writeMs > 0 && writeMs < maxWriteMs;
    });
  }

  /** One that tells nothing of its disk, each only once; 0 = there is none. */
  untried(nowMs: number): NodeId {
    const id = this.#first(nowMs, ({ space }, peer) => {
      return space === DiskSpace.unknown && !this.#tried.has(peer);
    });
    this.#tried.add(id);
    return id;
  }

  forgetTries(): void {
    this.#tried.clear();
  }

  /** For so long an answer is news: longer than heartbeats are apart. */
  get #freshMs(): number {
    const { electionTimeoutMinMs, heartbeatMs } = this.#options;
    return Math.max(electionTimeoutMinMs, (MOST_INTERVALS + 1) * heartbeatMs);
  }

  #first(nowMs: number, isFit: (disk: PeerDisk, id: NodeId) => boolean): NodeId {
    const freshMs = this.#freshMs;
    const { voters, nextVoters } = this.#core.configuration;
    const eligible = nextVoters.length > 0 ? nextVoters : voters;
    const [best] = this.#core
      .progress()
      .toSorted((a, b) => b.matchIndex - a.matchIndex)
      .filter(({ id }) => {
        const disk = this.#disks.get(id);
        const isHeard = disk !== undefined && nowMs - disk.heardMs < freshMs;
        return isHeard && eligible.includes(id) && isFit(disk, id);
      });
    return best?.id ?? 0;
  }
}
