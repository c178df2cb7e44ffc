import {
  type AppendReply,
  type Message,
  MessageKind,
  type VoteRequest,
} from "../../src/core/message.ts";
import type { Ledger } from "./ledger.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";
import type { SimNode } from "../sim/sim-node.ts";

/**
 * Checks I9 when a message is sent: a vote or candidacy is durable on the sender, and an accepted
 * append covers only durable entries that match the leader's.
 */
export function checkDurability(node: SimNode, message: Message, ledger: Ledger): void {
  switch (message.kind) {
    case MessageKind.vote:
      checkCandidacy(node, message);
      return;
    case MessageKind.voteReply:
      if (message.granted) {
        checkVote(node, message.term, message.to);
      }
      return;
    case MessageKind.appendReply:
      if (message.accepted) {
        checkAck(node, message, ledger);
      }
      return;
    case MessageKind.preVote:
    case MessageKind.preVoteReply:
    case MessageKind.append:
    case MessageKind.heartbeat:
    case MessageKind.heartbeatReply:
    case MessageKind.timeoutNow:
    case MessageKind.readIndex:
    case MessageKind.readIndexReply:
    case MessageKind.snapshotChunk:
    case MessageKind.snapshotReply:
      return;
  }
}

/** Otherwise a candidate that loses its log or term in a crash could be elected by replies to its earlier requests. */
function checkCandidacy(node: SimNode, request: VoteRequest): void {
  checkVote(node, request.term, node.id);
  const { durable } = node.disk;
  const holds =
    durable.lastIndex >= request.lastIndex &&
    durable.termAt(request.lastIndex) === request.lastTerm;
  ensure(
    holds || node.core.term > request.term,
    "I9",
    () =>
      `node ${node.id} campaigns in term ${request.term} with ${request.lastTerm}:${request.lastIndex}, ` +
      `but its disk ends at ${durable.lastTerm}:${durable.lastIndex}`,
  );
}

function checkVote(node: SimNode, term: number, candidate: number): void {
  ensure(
    node.disk.durableVote(term) === candidate,
    "I9",
    () =>
      `node ${node.id} sends a vote for ${candidate} in term ${term}, but the vote on its disk is ` +
      String(node.disk.durableVote(term)),
  );
}

function checkAck(node: SimNode, reply: AppendReply, ledger: Ledger): void {
  const { durable } = node.disk;
  ensure(
    durable.hardState.term >= reply.term,
    "I9",
    () =>
      `node ${node.id} sends an ack in term ${reply.term}, but the term on its disk is ` +
      String(durable.hardState.term),
  );
  const chains = ledger.leaderChains(reply.term);
  if (reply.index === 0 || chains === null) {
    return;
  }
  const chain = chains[reply.index - 1];
  // If a later leader has replaced the entry, it must have been durable before that.
  const isThere =
    durable.lastIndex >= reply.index
      ? durable.chainAt(reply.index) === chain
      : durable.hardState.term > reply.term;
  ensure(
    chain !== undefined && node.disk.everHeld(chain) && (isThere || node.core.term > reply.term),
    "I9",
    () =>
      `node ${node.id} acks ${reply.index} in term ${reply.term}, but its disk ends at ` +
      `${durable.lastTerm}:${durable.lastIndex}`,
  );
}
