import type { CoreState } from "../core-state.ts";
import type { Peer } from "../replication/progress.ts";
import { reachedByQuorum } from "../membership/quorum.ts";

/** Wall time and monotonic time go apart by less between two looks at them, when the machine has not stood still. */
const MAX_PARTING_MS = 10;

/**
 * Until when reads need no round. A voter that is a quorum by itself has no rival, whatever the clocks do. Others have a
 * lease with `leaseReads`: a quorum answered messages, and said for how long it refuses every rival from when it got them.
 * Counted from the sending, and by a clock that may be slow, nobody else leads for a little less than that. Who leads and
 * votes no more has no lease: a voter that it leaves alone elects itself as soon as it starts, whatever it promised before.
 */
export function renewLease(s: CoreState): void {
  if (s.isLeaseGivenUp || !s.isVoter) {
    s.leaseUntilMs = 0;
    return;
  }
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    scratch[i] = promisedUntilMs(s, peers[i] as Peer);
  }
  s.leaseUntilMs = reachedByQuorum(s, Infinity);
}

/** The first release makes its promise without a word, for the election timeout that all members have. */
function promisedUntilMs(s: CoreState, { ackedSentAtMs, promiseMs, freedMs }: Peer): number {
  const { leaseReads, checkQuorum, electionTimeoutMinMs, leaseDriftPercent } = s.options;
  const isBound = ackedSentAtMs > freedMs && ackedSentAtMs >= Math.max(0, s.partedMs);
  return leaseReads && checkQuorum && isBound && promiseMs >= 0
    ? ackedSentAtMs + ((promiseMs || electionTimeoutMinMs) * (100 - leaseDriftPercent)) / 100
    : 0;
}

/** Voters are told that no lease counts on them. One that needs no voter stays. */
export function endLease(s: CoreState): void {
  if (s.leaseUntilMs !== Infinity) {
    s.leaseUntilMs = 0;
  }
}

/**
 * Looks at both clocks. When they went apart since the last look, the machine stood still, or somebody set its clock: what
 * was answered before says nothing about the time that passed.
 */
export function compareClocks(s: CoreState, nowMs: number, wallMs: number): void {
  const apartMs = wallMs - nowMs;
  const partedMs = apartMs - s.clocksApartMs;
  const hasParted = Math.abs(partedMs) > MAX_PARTING_MS;
  s.clocksApartMs = apartMs;
  if (!hasParted) {
    return;
  }
  s.partedMs = nowMs;
  s.freshMs = -1;
  s.coveredMs = -1;
  endLease(s);
}

/** Leader: since when a quorum has answered messages; -1 = it has not, Infinity = it needs nobody. */
export function quorumAckedSentMs(s: CoreState): number {
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    scratch[i] = (peers[i] as Peer).ackedSentAtMs;
  }
  return reachedByQuorum(s, Infinity);
}
