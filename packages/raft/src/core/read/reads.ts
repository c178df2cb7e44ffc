import type { CoreState } from "../core-state.ts";
import { replyToReadIndex, askLeader } from "./remote-reads.ts";
import type { NodeId } from "../message.ts";
import { DropReason, Role } from "../output.ts";
import type { Peer } from "../replication/progress.ts";
import { reachedByQuorum } from "../membership/quorum.ts";
import { isReadable } from "./readable.ts";

export { isReadable } from "./readable.ts";

/**
 * Linearizable reads without a lease (ReadIndex, Raft thesis, section 6.4). A read records the commit index on arrival,
 * and is granted when a quorum acknowledges messages sent after that. Every message carries the newest token, so one
 * round confirms all reads up to that token, and a reply to an earlier round confirms only earlier reads.
 */
export function onRead(s: CoreState, request: number, mayAskLeader: boolean): void {
  if (s.role === Role.leader) {
    confirm(s, request, 0, 0, s.reads.nextToken(request));
  } else if (mayAskLeader && s.leaderId !== 0) {
    askLeader(s, request);
  } else {
    (s.out.readDrops ??= []).push({ token: request, reason: DropReason.notLeader });
  }
}

/** Leader: queues a local or remote read until a later round confirms it. */
export function confirm(
  s: CoreState,
  request: number,
  asker: NodeId,
  run: number,
  token: number,
): void {
  s.reads.add(token, s.commitIndex, request, asker, run);
  grantReads(s);
}

/** Called at the first commit of the leader's term. Sets the read index of the reads that waited for it. */
export function onReadable(s: CoreState): void {
  const indexes = s.reads.indexes;
  for (let i = 0; i < indexes.length; i++) {
    indexes[i] = s.commitIndex;
  }
  grantReads(s);
}

/** Grants the reads that a quorum, including this node, has confirmed. */
export function grantReads(s: CoreState): void {
  const reads = s.reads;
  if (reads.count === 0 || !isReadable(s)) {
    return;
  }
  const confirmed = Math.max(reads.confirmedToken, confirmedToken(s));
  reads.confirmedToken = confirmed;
  let count = 0;
  while (count < reads.count && (reads.tokens[count] as number) <= confirmed) {
    grant(s, count);
    count++;
  }
  reads.dropFirst(count);
}

function grant(s: CoreState, at: number): void {
  const { askers, runs, requests, indexes } = s.reads;
  const asker = askers[at] as NodeId;
  const token = requests[at] as number;
  const index = indexes[at] as number;
  if (asker === 0) {
    (s.out.readGrants ??= []).push({ token, index });
  } else {
    replyToReadIndex(s, asker, runs[at] as number, token, index);
  }
}

function confirmedToken(s: CoreState): number {
  const { peers, scratch } = s;
  for (let i = 0; i < peers.length; i++) {
    scratch[i] = (peers[i] as Peer).ackedReadToken;
  }
  return reachedByQuorum(s, s.reads.newestToken);
}
