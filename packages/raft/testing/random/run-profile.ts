// Faults with special rules:
// - `wipe` erases disks or restores old copies. The other nodes reject such a node, and the group serves without it until a
//   node with a new id replaces it. Its acknowledged entries still count as stored. A disk is wiped only if every other
//   intact voter has durably recorded it, because a member that never met the node cannot detect the change.
// - `rollback` restores a copy taken from a running follower, so that its start count is correct, and then partitions the
//   leader. It does so only if every other node has the lost entries or knows that they are committed.
// - `replicas` runs two replicas and a witness. It adds, removes and replaces replicas, replaces the witness, and wipes one
//   replica while the other is degraded.
// - `suspend`, and other runs without leases, suspend whole machines including their clocks.
import type { CoreOptions } from "../../src/core/options.ts";
import { SCRIPT_CORE_OPTIONS } from "../sim/sim-cluster.ts";
import type { ClientLoad } from "./sim-clients.ts";
import { type DiskTiming, FAST_DISK } from "../sim/disk/sim-disk.ts";
import { GOOD_LINK, type LinkFaults } from "../sim/network/sim-network.ts";
import { type HostTiming, PROMPT_HOST } from "../sim/host-timing.ts";
import type { SimRandom } from "../sim/runtime/sim-random.ts";

/** The faults that a random run can focus on. A run is rejected if its focus did not occur. */
export const FOCUSES = [
  "loss",
  "duplication",
  "reordering",
  "partition",
  "clog",
  "conflict",
  "crash",
  "stop",
  "pause",
  "slowDisk",
  "logRead",
  "diskFailure",
  "damage",
  "drift",
  "lateAnswers",
  "transfer",
  "members",
  "wipe",
  "suspend",
  "rollback",
  "removal",
  "sleep",
  "witness",
  "replicas",
] as const;
/** One of `FOCUSES`. */
export type Focus = (typeof FOCUSES)[number];

/** Faults that need an active leader, which a very slow network rarely has. */
const NEEDS_LEADERS: ReadonlySet<Focus> = new Set([
  "conflict",
  "crash",
  "slowDisk",
  "logRead",
  "diskFailure",
  "damage",
  "drift",
  "lateAnswers",
  "transfer",
  "members",
  "wipe",
  "suspend",
  "rollback",
  "removal",
  "sleep",
  "witness",
  "replicas",
]);

/** The parameters of a random run, chosen before it starts. */
export interface RunProfile {
  readonly focus: Focus;
  readonly nodeCount: number;
  /** The number of initial voters. The other nodes wait to be added. */
  readonly voterCount: number;
  readonly core: CoreOptions;
  readonly host: HostTiming;
  readonly link: LinkFaults;
  readonly disk: DiskTiming;
  readonly clockRates: readonly [number, number];
  readonly load: ClientLoad;
  /** The duration of the fault phase, and the longest pause between two faults. */
  readonly faultMs: number;
  readonly calmMaxMs: number;
}

/** Picks a random profile. A non-null `wanted` overrides the focus. */
export function drawProfile(random: SimRandom, wanted: Focus | null = null): RunProfile {
  const drawn = random.pick(FOCUSES);
  const focus = wanted ?? drawn;
  const electionMs = random.pick([150, 400, 1000]);
  // Lease expiry is decided within a small fraction of a timeout, which coarse timing would miss.
  const isFine = focus === "drift";
  const heartbeatMs = Math.floor(electionMs / (isFine ? 10 : random.pick([3, 5, 10])));
  const drawnCount = drawNodeCount(random, focus);
  const voterCount = drawVoterCount(random, focus, drawnCount);
  const core = drawCore(random, focus, electionMs, heartbeatMs);
  const host = drawHost(random, focus, heartbeatMs, core);
  // A group becomes quiescent only after a long idle period.
  const isCalm = focus === "sleep";
  return {
    focus,
    nodeCount: focus === "wipe" ? voterCount + maxWiped(voterCount) : drawnCount,
    voterCount,
    core: { ...core, leaseReads: host.useLease },
    host,
    link: drawLink(random, focus, electionMs),
    disk: drawDisk(random, focus, electionMs),
    clockRates: focus === "drift" || random.chance(0.3) ? [0.953, 1.047] : [1, 1],
    load: {
      clients: random.int(2, 6),
      keys: random.int(1, 3),
      readRate: random.pick([0.2, 0.5]),
      thinkMaxMs: isCalm ? 40 * electionMs : electionMs / random.pick([1, 4, 10]),
      patienceMs: electionMs * random.int(1, 4),
      strayRate: random.pick([0.1, 0.4]),
      payloadMaxBytes: random.pick([8, 60, 400]),
    },
    faultMs: electionMs * random.int(15, 30),
    calmMaxMs: electionMs * random.pick([1, 2, 4]) * (isCalm ? 3 : 1),
  };
}

function drawVoterCount(random: SimRandom, focus: Focus, nodeCount: number): number {
  if (focus === "replicas") {
    return 2;
  }
  return focus === "members" ? random.int(1, 3) : nodeCount;
}

function drawNodeCount(random: SimRandom, focus: Focus): number {
  if (focus === "members") {
    return random.int(4, 7);
  }
  if (focus === "witness") {
    return 2;
  }
  if (focus === "replicas") {
    return random.int(4, 6);
  }
  if ((focus === "crash" || focus === "stop") && random.chance(0.15)) {
    return random.int(1, 2);
  }
  return random.pick([3, 3, 3, 5, 5, 4]);
}

function drawCore(
  random: SimRandom,
  focus: Focus,
  electionTimeoutMinMs: number,
  heartbeatMs: number,
): CoreOptions {
  const keepsLittle = focus === "logRead" || random.chance(0.3);
  // A leader that sends one entry at a time never commits ahead of its own disk.
  const isNarrow = focus !== "slowDisk" && random.chance(0.75);
  const maxAppendBytes = isNarrow ? random.pick([1, 100, 1000]) : 1 << 20;
  return {
    ...SCRIPT_CORE_OPTIONS,
    electionTimeoutMinMs,
    electionTimeoutMaxMs: Math.ceil(
      electionTimeoutMinMs * (focus === "drift" ? 1.1 : random.pick([1.1, 1.3, 2])),
    ),
    heartbeatMs,
    preVote: random.chance(0.85),
    checkQuorum: focus === "drift" || random.chance(focus === "lateAnswers" ? 0.3 : 0.85),
    windowAppends: isNarrow ? random.pick([1, 2, 3, 4]) : 256,
    maxAppendBytes,
    windowBytes: isNarrow ? Math.max(maxAppendBytes, random.pick([1, 300, 3000])) : 16 << 20,
    tailBytes: keepsLittle ? random.pick([1, 200, 1000]) : 64 << 20,
  };
}

function drawHost(
  random: SimRandom,
  focus: Focus,
  heartbeatMs: number,
  { electionTimeoutMinMs, electionTimeoutMaxMs }: CoreOptions,
): HostTiming {
  // A node that never catches up with the commit index never serves lease reads.
  const isPrompt = focus === "drift";
  const tickMs = heartbeatMs / (isPrompt ? 10 : random.pick([2, 3, 5]));
  return {
    ...PROMPT_HOST,
    // The same limit as in group-options.ts.
    tickMs: Math.min(tickMs, (electionTimeoutMaxMs - electionTimeoutMinMs) / 4),
    turnMaxMs: isPrompt ? 0 : random.pick([0, 0, heartbeatMs / 20, heartbeatMs / 4]),
    applyMaxMs: isPrompt ? 0 : random.pick([0, 0, heartbeatMs]),
    applyBytes: random.pick([1, 200, 1 << 20]),
    takeEarlyRate: random.pick([0, 0.3, 1]),
    cloneRate: random.pick([0, 0, 0.01]),
    // Leases are unsafe on a machine that gets suspended.
    useLease: focus !== "suspend" && (isPrompt || (focus !== "lateAnswers" && random.chance(0.8))),
    shareReads: random.chance(0.5),
    askLeader: random.chance(0.5),
    blindRate: random.pick([0, 0.2]),
    sleeps: focus === "sleep" || random.chance(0.3),
  };
}

function drawLink(random: SimRandom, focus: Focus, electionMs: number): LinkFaults {
  const isSlow = !NEEDS_LEADERS.has(focus) && random.chance(0.2);
  return {
    ...GOOD_LINK,
    delayMinMs: 0,
    delayMaxMs: isSlow
      ? electionMs / 2
      : electionMs / (focus === "drift" ? 200 : random.pick([500, 50, 20])),
    lossRate: focus === "loss" ? random.pick([0.05, 0.3]) : random.pick([0, 0, 0.02]),
    duplicateRate: focus === "duplication" ? random.pick([0.1, 0.5]) : random.pick([0, 0, 0.05]),
    ordered: focus !== "reordering" && random.chance(0.6),
  };
}

function drawDisk(random: SimRandom, focus: Focus, electionMs: number): DiskTiming {
  const syncMaxMs = electionMs / (focus === "drift" ? 200 : random.pick([500, 100, 20, 4]));
  return {
    ...FAST_DISK,
    syncMinMs: syncMaxMs * random.pick([0, 0.5]),
    syncMaxMs,
    readMaxMs: electionMs / random.pick([500, 20, 2]),
    gather: random.chance(0.7),
    reportLast: random.chance(0.5),
    readErrorRate: random.pick([0, 0, 0.2]),
  };
}

/** Returns how many voters may lose their disks while the others remain a quorum. */
export function maxWiped(voterCount: number): number {
  return Math.floor((voterCount - 1) / 2);
}
