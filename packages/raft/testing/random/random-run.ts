import { keepHinting } from "./faults/link-faults.ts";
import { Nemesis } from "./nemesis.ts";
import type { NodeId } from "../../src/core/message.ts";
import type { ClientCall } from "../check/client-history.ts";
import { countDone, startVoters } from "./faults/admin-faults.ts";
import { replaceLost, replaceWiped } from "./replacement.ts";
import { drawProfile, type Focus } from "./run-profile.ts";
import { SimClients } from "./sim-clients.ts";
import { SimCluster } from "../sim/sim-cluster.ts";
import { withoutEntropy } from "../sim/runtime/entropy-trap.ts";
import { ensure, REJECTED } from "../sim/runtime/sim-failure.ts";
import type { NetworkCounts } from "../sim/network/sim-network.ts";
import type { NodeCounts } from "../sim/sim-machine.ts";
import { SimRandom } from "../sim/runtime/sim-random.ts";

/** The counters of one random run, which show what it exercised. */
export interface RunReport extends NodeCounts, NetworkCounts {
  readonly seed: number;
  readonly focus: Focus;
  readonly traceHash: string;
  readonly steps: number;
  readonly elections: number;
  readonly truncations: number;
  /** Commits of entries that were not yet durable on the leader. */
  readonly commitsAheadOfDisk: number;
  readonly writesOk: number;
  readonly readsOk: number;
  readonly unknown: number;
  /** Accepted leadership transfers and membership change steps. */
  readonly transfers: number;
  readonly memberChanges: number;
  /** Connections that were rejected because a node had lost its disk. */
  readonly refusedConnections: number;
}

/** The options of `runRandom`. */
export interface RunOptions {
  /** The fault that the run focuses on. Default: derived from the seed. */
  readonly focus?: Focus | null;
  /** See `SimClusterOptions.firstLeader`. */
  readonly firstLeader?: NodeId;
  /** Also gives true and false hints that a node has crashed, see `fastFailover`. Default false. */
  readonly hints?: boolean | undefined;
  /** Receives every line of the trace. */
  readonly onLine?: (line: string) => void;
}

/** How often a run is extended if its focus fault has not occurred. */
const MAX_EXTENSIONS = 20;

/**
 * Runs one cluster with random faults and clients that `seed` determines, and checks the invariants at
 * each step. After the faults end, the cluster must have one leader, equal logs and states, and a
 * successful write and read within 20 election timeouts (I13). The client history must be linearizable
 * (I11). A run in which the focus fault did not occur is rejected, see `isRejection`.
 */
export function runRandom(seed: number, options: RunOptions = {}): RunReport {
  return withoutEntropy(() => play(seed, options));
}

function play(seed: number, { focus, onLine, firstLeader = 0, hints }: RunOptions): RunReport {
  const profile = drawProfile(new SimRandom(seed ^ 0x5eed), focus ?? null);
  const { core, host, link, disk, nodeCount, voterCount, clockRates, load, faultMs } = profile;
  const voters = startVoters(voterCount);
  const hasWitness = profile.focus === "witness" || profile.focus === "replicas";
  const members = { nodeCount, voters, hasWitness, firstLeader };
  const cluster = new SimCluster({ seed, ...members, core, host, link, disk, clockRates });
  cluster.trace.onLine = onLine ?? null;
  cluster.reportUnreachable = cluster.random.chance(0.5);
  const clients = new SimClients(cluster, load);
  const nemesis = new Nemesis(cluster, profile);
  if (hints === true) {
    keepHinting(nemesis);
  }
  cluster.run(faultMs);
  for (let i = 0; i < MAX_EXTENSIONS && !isExercised(cluster, nemesis); i++) {
    if (i === MAX_EXTENSIONS / 2) {
      nemesis.narrow();
      cluster.run(faultMs / 2);
    }
    nemesis.strike();
    cluster.run(faultMs / 2);
  }
  cluster.script(() => {
    clients.stop();
    nemesis.stop();
    const problem = `the run did not exercise its focus, ${profile.focus}`;
    ensure(isExercised(cluster, nemesis), REJECTED, problem);
  });
  converge(cluster);
  if (profile.focus === "wipe") {
    replaceWiped(cluster, voterCount);
    converge(cluster);
  }
  if (profile.focus === "replicas") {
    replaceLost(cluster);
    converge(cluster);
  }
  cluster.checkHistory();
  return report(cluster, nemesis);
}

/** Retries rejected calls, because a leader rejects them until its transfer completes or is aborted. */
function converge(cluster: SimCluster): void {
  cluster.settle();
  retryUntilOk(cluster, (leader) => cluster.write(leader));
  retryUntilOk(cluster, (leader) => cluster.read(leader));
  cluster.settle();
}

function retryUntilOk(cluster: SimCluster, ask: (leader: NodeId) => ClientCall): void {
  let call: ClientCall | null = null;
  let askedAtMs = -Infinity;
  const hasResponse = (): boolean => {
    const { leader } = cluster;
    const isOver = call === null || call.outcome === "refused" || call.outcome === "unknown";
    if (isOver && leader !== null && cluster.nowMs > askedAtMs) {
      askedAtMs = cluster.nowMs;
      call = ask(leader.id);
    }
    return call?.outcome === "ok";
  };
  cluster.runUntil(hasResponse, 20 * cluster.electionMs, "I13: a response after all faults");
}

function isExercised(cluster: SimCluster, { profile, adminCalls }: Nemesis): boolean {
  const { focus, clockRates } = profile;
  const counts = totals(cluster);
  const { invariants } = cluster;
  switch (focus) {
    case "loss":
      return counts.lost > 0;
    case "duplication":
      return counts.duplicated > 0;
    case "reordering":
      return counts.reordered > 0;
    case "partition":
      return counts.cut > 0;
    case "clog":
      return counts.clogged > 0;
    case "diskFailure":
      return counts.diskFailures > 0;
    case "damage":
      return cluster.nodes.some(({ disk }) => disk.damageMet > 0);
    case "conflict":
      return invariants.truncations > 0;
    case "crash":
      return counts.crashes > 0 && counts.lostWrites > 0;
    case "stop":
      return counts.stops > 0;
    case "pause":
      return counts.pauses > 0;
    case "suspend":
      return counts.suspensions > 0 && counts.confirmedReads > 0;
    case "slowDisk":
      return invariants.commitsAheadOfDisk > 0;
    case "logRead":
      return counts.logReads > 0;
    case "transfer":
      return countDone(adminCalls, "transfer") > 0;
    case "members":
      return countDone(adminCalls, "change") > 1;
    case "lateAnswers":
      return counts.clogged > 0 && counts.confirmedReads > 0;
    case "wipe":
      return counts.wipes > 0 && cluster.handshakes.refused > 0;
    case "rollback":
      return counts.rollbacks > 0;
    case "sleep":
      return counts.sleeps > 0;
    case "witness":
      return (cluster.witness?.releases ?? 0) > 0 && invariants.elections > 1;
    case "replicas":
      return countDone(adminCalls, "change") > 0 && (cluster.witness?.follows ?? 0) > 0;
    case "removal":
      return counts.removals > 0;
    case "drift":
      return clockRates[0] < clockRates[1] && counts.leaseReads > 0;
  }
}

function totals(cluster: SimCluster): NodeCounts & NetworkCounts {
  const sum = (read: (counts: NodeCounts) => number): number =>
    cluster.nodes.reduce((total, { counts }) => total + read(counts), 0);
  return {
    ...cluster.network.counts,
    starts: sum((counts) => counts.starts),
    crashes: sum((counts) => counts.crashes),
    stops: sum((counts) => counts.stops),
    pauses: sum((counts) => counts.pauses),
    suspensions: sum((counts) => counts.suspensions),
    diskFailures: sum((counts) => counts.diskFailures),
    tickStalls: sum((counts) => counts.tickStalls),
    lostWrites: sum((counts) => counts.lostWrites),
    logReads: sum((counts) => counts.logReads),
    leaseReads: sum((counts) => counts.leaseReads),
    confirmedReads: sum((counts) => counts.confirmedReads),
    proposeDrops: sum((counts) => counts.proposeDrops),
    clones: sum((counts) => counts.clones),
    sleeps: sum((counts) => counts.sleeps),
    wipes: sum((counts) => counts.wipes),
    rollbacks: sum((counts) => counts.rollbacks),
    removals: sum((counts) => counts.removals),
  };
}

function report(cluster: SimCluster, { profile, adminCalls }: Nemesis): RunReport {
  const { calls } = cluster.history;
  const { steps, elections, truncations, commitsAheadOfDisk } = cluster.invariants;
  return {
    ...totals(cluster),
    seed: cluster.seed,
    focus: profile.focus,
    traceHash: cluster.trace.hash,
    steps,
    elections,
    truncations,
    commitsAheadOfDisk,
    writesOk: calls.filter(({ kind, outcome }) => kind === "write" && outcome === "ok").length,
    readsOk: calls.filter(({ kind, outcome }) => kind === "read" && outcome === "ok").length,
    transfers: countDone(adminCalls, "transfer"),
    memberChanges: countDone(adminCalls, "change"),
    refusedConnections: cluster.handshakes.refused,
    unknown: calls.filter(({ outcome }) => outcome === "unknown").length,
  };
}
