import type { CoreState } from "../core-state.ts";
import type { NodeId } from "../message.ts";
import type { Peer } from "../replication/progress.ts";

/**
 * Returns the k-th largest (k >= 1) of the first `count` values, which at least k members have reached. Sorts
 * them in place. Groups are small, so insertion sort is faster than anything that allocates.
 */
export function kthLargest(values: number[], count: number, k: number): number {
  for (let i = 1; i < count; i++) {
    const value = values[i] as number;
    let at = i - 1;
    while (at >= 0 && (values[at] as number) < value) {
      values[at + 1] = values[at] as number;
      at--;
    }
    values[at + 1] = value;
  }
  return values[k - 1] as number;
}

/**
 * Returns the highest value that a quorum has reached; in a joint configuration, a quorum of each half.
 * `s.scratch[i]` is the value of `s.peers[i]`, and `own` is this node's. Overwrites the scratch space.
 */
export function reachedByQuorum(s: CoreState, own: number): number {
  if (s.nextQuorum !== 0) {
    return Math.min(
      reachedByHalf(s, own, s.quorum, s.isOldVoter, false),
      reachedByHalf(s, own, s.nextQuorum, s.isNextVoter, true),
    );
  }
  // Voters come first in `peers`.
  const { scratch, voterPeers } = s;
  let count = voterPeers;
  if (s.isOldVoter) {
    scratch[count] = own;
    count++;
  }
  return kthLargest(scratch, count, s.quorum);
}

/** Whether this node and member `id` together form a quorum. */
export function isQuorumWith(s: CoreState, id: NodeId): boolean {
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    scratch[i] = (peers[i] as Peer).id === id ? 1 : 0;
  }
  return reachedByQuorum(s, 1) === 1;
}

function reachedByHalf(
  s: CoreState,
  own: number,
  quorum: number,
  isSelfIn: boolean,
  isNext: boolean,
): number {
  const { peers, scratch } = s;
  const half: number[] = [];
  if (isSelfIn) {
    half.push(own);
  }
  for (let i = 0; i < peers.length; i++) {
    const peer = peers[i] as Peer;
    if (isNext ? peer.isNextVoter : peer.isOldVoter) {
      half.push(scratch[i] as number);
    }
  }
  return kthLargest(half, half.length, quorum);
}
