import type { CoreState } from "../core-state.ts";
import { type Message, MessageKind } from "../message.ts";
import { isMemberOf } from "./membership.ts";

/**
 * Returns true for a message from a node that forced members have left in an earlier history. Such nodes may be a majority of
 * their configuration. If a response revealed the current term, they would elect a leader in a later one. They are only told
 * that they are removed, so that they stop leading and campaigning.
 */
export function rejectAbandoned(s: CoreState, message: Message): boolean {
  const { active } = s.configs;
  const { from, term } = message;
  if (term >= (active.history?.term ?? 0) || isMemberOf(active, from)) {
    return false;
  }
  const knownIndex = knownIndexOf(message);
  if (knownIndex > 0) {
    s.out.send({
      kind: MessageKind.preVoteReply,
      from: s.id,
      to: from,
      term: 0,
      granted: false,
      // The sender ignores a removal that precedes its configuration.
      removedAtIndex: Math.max(active.index, knownIndex + 1),
      wallMs: s.wallMs,
    });
  }
  return true;
}

/** An index that the log of a leader or a candidate has reached, or 0. */
function knownIndexOf(message: Message): number {
  switch (message.kind) {
    case MessageKind.preVote:
    case MessageKind.vote:
      return message.lastIndex;
    case MessageKind.heartbeat:
      return message.leaderCommitIndex;
    default:
      return 0;
  }
}
