import { MessageKind } from "../../../src/core/message.ts";
import type { SimNode } from "../../sim/sim-node.ts";
import { write } from "./bursts.ts";
import { healLater } from "./link-faults.ts";
import type { FaultContext } from "./fault-context.ts";

/** Partitions a leader with the slowest clock from voters with the fastest, to test lease expiry. */
export function driftApart(nemesis: FaultContext): void {
  const { cluster, profile } = nemesis;
  const { leader } = cluster;
  if (leader === null) {
    return;
  }
  const [slowest, fastest] = profile.clockRates;
  for (const node of cluster.nodes) {
    node.clock.setRate(node === leader ? slowest : fastest);
  }
  const electionMs = profile.core.electionTimeoutMinMs;
  nemesis.later(2 * electionMs, 3 * electionMs, () => {
    const others = cluster.nodes.filter((node) => node !== leader).map(({ id }) => id);
    cluster.network.cut([leader.id], others);
    readWhileOthersWrite(nemesis, leader, 0.8 * electionMs, 1.2 * electionMs);
    healLater(nemesis);
  });
}

/** Crashes a voter that the lease depends on, while a node that lost contact with the leader requests its vote. */
export function forget(nemesis: FaultContext): void {
  const { cluster, profile, random } = nemesis;
  const { leader } = cluster;
  const others = cluster.nodes.filter((node) => node !== leader);
  if (leader === null || others.length < 2) {
    return;
  }
  const { quorum } = cluster.invariants;
  const voters = others.slice(0, quorum - 1);
  const rivals = others.slice(quorum - 1).map(({ id }) => id);
  cluster.network.cut([leader.id], rivals);
  const electionMs = profile.core.electionTimeoutMinMs;
  nemesis.later(2 * electionMs, 3 * electionMs, () => {
    const voter = random.pick(voters);
    if (voter.isUp) {
      voter.crash();
      nemesis.revive(voter);
      cluster.network.cut([leader.id], [voter.id]);
    }
    readWhileOthersWrite(nemesis, leader, 0, electionMs);
    healLater(nemesis);
  });
}

/** Asks the followers that the lease depends on to campaign, after enough others have lost contact with the leader. */
export function usurp(nemesis: FaultContext): void {
  const { cluster, profile } = nemesis;
  const { leader } = cluster;
  const others = cluster.nodes.filter((node) => node !== leader);
  if (leader === null || others.length < 2) {
    return;
  }
  const { quorum } = cluster.invariants;
  const loyal = others.slice(0, quorum - 1);
  const lost = others.slice(quorum - 1).map(({ id }) => id);
  cluster.network.cut([leader.id], lost);
  const electionMs = profile.core.electionTimeoutMinMs;
  nemesis.later(1.2 * electionMs, 1.5 * electionMs, () => {
    for (const { id } of loyal) {
      nemesis.ask(id, { action: "campaign" });
    }
    readWhileOthersWrite(nemesis, leader, 0, electionMs);
    healLater(nemesis);
  });
}

/** Delays the followers' replies until a new leader is elected and writes, while the old leader receives reads. */
export function delayReplies(nemesis: FaultContext): void {
  const { cluster, profile } = nemesis;
  const { leader } = cluster;
  if (leader === null) {
    return;
  }
  const others = cluster.nodes.filter((node) => node !== leader).map(({ id }) => id);
  for (const id of others) {
    cluster.network.clog(id, leader.id);
  }
  const electionMs = profile.core.electionTimeoutMinMs;
  nemesis.later(0.1 * electionMs, 0.5 * electionMs, () => {
    for (const id of others) {
      cluster.network.cutOneWay(leader.id, id);
    }
  });
  readWhileOthersWrite(nemesis, leader, electionMs, 4 * electionMs);
  nemesis.later(3 * electionMs, 5 * electionMs, () => cluster.network.heal());
}

/**
 * Delivers only the leader's heartbeats from an earlier term, possibly from before a restart. The followers
 * reply to those while they elect a new leader that writes, and the old leader receives reads.
 */
export function echoOldTerm(nemesis: FaultContext): void {
  const { cluster, profile, random } = nemesis;
  const { leader } = cluster;
  if (leader === null) {
    return;
  }
  const { term } = leader.core;
  // Prefer the highest read tokens, because a restarted node numbers its reads from 1 again.
  const old = (cluster.network.recorded ?? [])
    .filter((message) => message.kind === MessageKind.heartbeat)
    .filter((message) => message.from === leader.id && message.term < term)
    .toSorted((a, b) => b.readToken - a.readToken)
    .slice(0, 20);
  if (old.length === 0 || random.chance(0.3)) {
    leader.crash();
    nemesis.revive(leader);
    nemesis.ask(leader.id, { action: "campaign" });
    return;
  }
  const electionMs = profile.core.electionTimeoutMinMs;
  for (const { id } of cluster.nodes) {
    if (id !== leader.id) {
      cluster.network.cutOneWay(leader.id, id);
    }
  }
  for (let i = 0; i < 40; i++) {
    nemesis.later(0, 4 * electionMs, () => cluster.network.inject(random.pick(old)));
  }
  readWhileOthersWrite(nemesis, leader, electionMs, 4 * electionMs);
  nemesis.later(3 * electionMs, 5 * electionMs, () => cluster.network.heal());
}

/** Delays the last replies to the leader. Its lease must count from the much earlier send time. */
export function stretchLease(nemesis: FaultContext): void {
  const { cluster, profile } = nemesis;
  const { leader } = cluster;
  if (leader === null) {
    return;
  }
  const others = cluster.nodes.filter((node) => node !== leader).map(({ id }) => id);
  const electionMs = profile.core.electionTimeoutMinMs;
  for (const id of others) {
    cluster.network.clog(id, leader.id);
  }
  nemesis.later(0.1 * electionMs, 0.3 * electionMs, () => {
    for (const id of others) {
      cluster.network.cutOneWay(leader.id, id);
    }
  });
  nemesis.later(0.7 * electionMs, 0.95 * electionMs, () => {
    for (const id of others) {
      cluster.network.unclog(id, leader.id);
      cluster.network.cutOneWay(id, leader.id);
    }
  });
  readWhileOthersWrite(nemesis, leader, electionMs, 2 * electionMs);
  nemesis.later(2 * electionMs, 4 * electionMs, () => cluster.network.heal());
}

/**
 * Suspends the leader's machine, including its clocks, until another leader is elected. It then
 * resumes with queued reads and receives more.
 */
export function suspendLeader(nemesis: FaultContext): void {
  const { cluster, profile } = nemesis;
  const { leader } = cluster;
  if (leader === null || leader.isPaused) {
    return;
  }
  const electionMs = profile.core.electionTimeoutMinMs;
  leader.suspend();
  readWhileOthersWrite(nemesis, leader, 0, 5 * electionMs);
  nemesis.later(2 * electionMs, 4 * electionMs, () => nemesis.revive(leader));
}

function readWhileOthersWrite(
  nemesis: FaultContext,
  leader: SimNode,
  fromMs: number,
  toMs: number,
): void {
  for (let i = 0; i < 20; i++) {
    nemesis.later(fromMs, toMs, () => {
      nemesis.cluster.read(leader.id);
      const next = nemesis.cluster.leader;
      if (next !== null) {
        write(nemesis, next, 1);
      }
    });
  }
}
