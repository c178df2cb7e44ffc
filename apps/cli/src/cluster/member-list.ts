import { formatAddress } from "@dt/cluster/internal";
import type { RaftAdmin } from "@dt/raft";

type Status = Awaited<ReturnType<RaftAdmin["status"]>>;

/** A member's current role and, during a membership change, its next role. */
interface MemberRow {
  readonly nodeId: number;
  readonly address: string;
  readonly role: "voter" | "observer" | "none";
  /** Differs from `role` only during a membership change. */
  readonly nextRole: "voter" | "observer" | "none";
  readonly isLeader: boolean;
  /** The highest index that the member has stored durably, or null if the leader does not know it. */
  readonly matchIndex: number | null;
}

export interface MemberView {
  readonly members: readonly MemberRow[];
  /** Log index of this configuration. */
  readonly index: number;
  /** A membership change is in progress. */
  readonly isJoint: boolean;
  readonly leaderId: number;
  readonly lastIndex: number;
}

/** Extracts the members from the leader's status. */
export function describeMembers(status: Status): MemberView {
  const { leaderId, lastIndex, progress } = status;
  const members = status.configuration?.members ?? [];
  const { voters = [], observers = [] } = status.configuration ?? {};
  const { nextVoters = [], nextObservers = [] } = status.configuration ?? {};
  const isJoint = nextVoters.length > 0;
  return {
    index: status.configurationIndex,
    isJoint,
    leaderId,
    lastIndex,
    members: members.map(({ nodeId, host, port }) => {
      const role = roleIn(nodeId, voters, observers);
      const known = progress.find((each) => each.nodeId === nodeId)?.matchIndex ?? null;
      return {
        nodeId,
        address: formatAddress({ host, port }),
        role,
        nextRole: isJoint ? roleIn(nodeId, nextVoters, nextObservers) : role,
        isLeader: nodeId === leaderId,
        matchIndex: nodeId === leaderId ? lastIndex : known,
      };
    }),
  };
}

function roleIn(
  nodeId: number,
  voters: readonly number[],
  observers: readonly number[],
): MemberRow["role"] {
  if (voters.includes(nodeId)) {
    return "voter";
  }
  return observers.includes(nodeId) ? "observer" : "none";
}
