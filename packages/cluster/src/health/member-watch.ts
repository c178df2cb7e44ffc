import type { RaftGroup, RaftServer } from "@dt/raft";
import { within } from "../time-limit.ts";

const PROBE_MS = 1000;
/** A reading of a clock is wrong by at most half of this. */
const TIMEOUT_MS = 2000;
/** A member is unreachable after this many failed probes in a row. A pause of this process fails only one. */
const MAX_FAILURES = 2;
/** It must also have been silent for this long, so that a restart raises no warning. */
const SILENT_MS = 5000;
/** The clock of an unreachable member counts for this long, so that a node can restart while another one's clock is wrong. */
const READING_MS = 3_600_000;
/** Fewer clocks cannot outvote a wrong one. */
const MIN_CLOCKS = 3;
const RECENT_MS = 60_000;

interface Watched {
  isProbing: boolean;
  failures: number;
  heardMs: number;
  /** Its wall clock minus this node's monotonic clock, so setting this node's clock does not change it. NaN if unknown. */
  offsetMs: number;
  readMs: number;
}

/** Reads the clock of every other node of the cluster. That gives the cluster's time, and shows which members are reachable. */
export class MemberWatch {
  /** See `ClusterClock`. */
  offsetMs: number = NaN;
  /** How far this node's clock is ahead of the median. Of two clocks, the earlier one counts as the median. */
  aheadMs: number = 0;
  readonly #members = new Map<number, Watched>();
  #timer: NodeJS.Timeout | undefined;

  /** The other nodes, with whether they respond to this one. */
  get peers(): { readonly nodeId: number; readonly isReachable: boolean }[] {
    return Array.from(this.#members, ([nodeId, { failures, heardMs }]) => ({
      nodeId,
      isReachable: failures < MAX_FAILURES || performance.now() - heardMs < SILENT_MS,
    }));
  }

  /**
   * Resolves when groups may start. One with a single replica leads at once, so after a boot with a wrong clock it must wait
   * for the first readings. A recent entry of the config group confirms the clock without them. Never rejects.
   */
  async start(raft: RaftServer, configGroup: RaftGroup): Promise<void> {
    this.#timer = setInterval(() => void this.#probeAll(raft, configGroup), PROBE_MS).unref();
    const probed = this.#probeAll(raft, configGroup);
    const { lastTimestampMs } = configGroup.status();
    const isConfirmed = Math.abs(configGroup.clock.wallMs() - lastTimestampMs) <= RECENT_MS;
    if (lastTimestampMs > 0 && !isConfirmed && this.#members.size + 1 >= MIN_CLOCKS) {
      await within(probed, TIMEOUT_MS, null);
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }

  async #probeAll(raft: RaftServer, { configuration, clock }: RaftGroup): Promise<void> {
    const ids = configuration.members
      .map(({ nodeId }) => nodeId)
      .filter((id) => id !== raft.nodeId);
    for (const id of this.#members.keys()) {
      if (!ids.includes(id)) {
        this.#members.delete(id);
        this.#updateMedian(clock);
      }
    }
    await Promise.all(ids.map((id) => this.#probe(raft, clock, id)));
  }

  /** Never rejects. */
  async #probe({ transport }: RaftServer, clock: RaftGroup["clock"], id: number): Promise<void> {
    const member = this.#members.get(id) ?? {
      isProbing: false,
      failures: 0,
      heardMs: performance.now(),
      offsetMs: NaN,
      readMs: 0,
    };
    if (member.isProbing) {
      return;
    }
    this.#members.set(id, member);
    member.isProbing = true;
    const sentMs = clock.nowMs();
    const wallMs = await transport.readClock(id, TIMEOUT_MS);
    const nowMs = clock.nowMs();
    member.isProbing = false;
    member.failures = wallMs === null ? member.failures + 1 : 0;
    member.heardMs = wallMs === null ? member.heardMs : performance.now();
    if (wallMs !== null && nowMs - sentMs <= TIMEOUT_MS) {
      member.offsetMs = wallMs - (sentMs + nowMs) / 2;
      member.readMs = nowMs;
    }
    this.#updateMedian(clock);
  }

  #updateMedian(clock: RaftGroup["clock"]): void {
    const nowMs = clock.nowMs();
    const own = clock.wallMs() - nowMs;
    const others = [...this.#members.values()]
      .filter(({ offsetMs, readMs }) => !Number.isNaN(offsetMs) && nowMs - readMs < READING_MS)
      .map(({ offsetMs }) => offsetMs);
    const offsets = [own, ...others].toSorted((a, b) => a - b);
    const median = offsets[(offsets.length - 1) >> 1] ?? own;
    this.aheadMs = Math.round(own - median);
    this.offsetMs = offsets.length < MIN_CLOCKS ? NaN : median;
  }
}
