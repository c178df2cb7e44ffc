import { Status, type AuthIdentity, type PeerInfo, type Rejection } from "@dt/rpc";
import { addressText } from "../../core/membership/address-text.ts";
import type { NodeId } from "../../core/message.ts";
import { checker } from "../../errors.ts";
import type { Member } from "../../node/group-config.ts";
import { type OwnHistory, rejectHistory } from "./history-check.ts";
import { rejectCopy, rejectStart } from "./start-check.ts";
import { rejectStore } from "./store-check.ts";
import type { Founding } from "./founding.ts";
import type { HistoryFence } from "./history-fence.ts";

/** The role that members announce in the handshake. Only members may send Raft messages. */
export const MEMBER_ROLE = "member";

export interface OwnIdentity extends OwnHistory {
  /** 32 hexadecimal digits, new for each start. */
  readonly processId: string;
  readonly clusterId: string;
  /** Whether an authenticated identity may act as a member. Default: any peer that claims the role. */
  readonly isMember?: IsMember | undefined;
  readonly fence?: HistoryFence | undefined;
  readonly founding?: Founding | undefined;
}

export type IsMember = (identity: AuthIdentity) => boolean;

const MAX_NODE_ID = 0xffff_ffff;

/** Throws DT_RAFT_OPTIONS listing every problem of a member list. */
export function checkMembers(nodeId: NodeId, members: readonly Member[]): void {
  checker.reject(memberProblems(nodeId, members));
}

/** Returns the problems of a member list. An empty list is valid for a node that waits to be added. */
export function memberProblems(nodeId: NodeId, members: readonly Member[]): string[] {
  const problems: string[] = [];
  const ids = new Set<NodeId>();
  const addresses = new Set<string>();
  for (const member of members) {
    const name = `members: node ${member.nodeId}`;
    if (!Number.isInteger(member.nodeId) || member.nodeId < 1 || member.nodeId > MAX_NODE_ID) {
      problems.push(`${name}: the id is not within 1..2^32-1`);
    }
    if (ids.has(member.nodeId)) {
      problems.push(`${name}: the id appears twice`);
    }
    const address = addressText(member);
    if (addresses.has(address)) {
      problems.push(`${name}: the address ${address} appears twice`);
    }
    ids.add(member.nodeId);
    addresses.add(address);
  }
  if (members.length > 0 && !ids.has(nodeId)) {
    problems.push(`nodeId: ${nodeId} is not among the members`);
  }
  return problems;
}

/**
 * Checks an incoming connection. A client is accepted unless it names another cluster. A member must belong to
 * this cluster and must not be this process. Each group checks its own membership against its log.
 * `connected` is the node with the same id that this node has a connection to.
 */
export function rejectPeer(
  own: OwnIdentity,
  peer: PeerInfo,
  connected?: PeerInfo,
): Rejection | null {
  if (peer.clusterId !== "" && peer.clusterId !== own.clusterId) {
    return deny(
      "DT_RAFT_WRONG_CLUSTER",
      `this node belongs to cluster ${own.clusterId}, but the peer belongs to cluster ${peer.clusterId}`,
    );
  }
  if (peer.role !== MEMBER_ROLE) {
    return null;
  }
  if (peer.processId === own.processId || peer.nodeId === own.nodeId) {
    return deny(
      "DT_RAFT_SELF_CONNECTION",
      `the peer has the same identity as this node, node ${own.nodeId}`,
    );
  }
  // Require exactly true, because an async callback would return a truthy promise.
  const decision: unknown = own.isMember?.(peer.identity) ?? own.isMember === undefined;
  if (decision !== true) {
    const { kind, name } = peer.identity;
    return deny(
      "DT_RAFT_MEMBER_IDENTITY",
      `${kind} "${name}" is not allowed to connect as a member`,
    );
  }
  const separate = own.founding?.reject(peer, false) ?? null;
  if (separate !== null || own.founding?.isBeforeFounding(peer) === true) {
    return separate;
  }
  // The start of a recovered copy must not be recorded as a start of the original.
  return (
    rejectHistory(own, peer) ??
    own.fence?.reject(peer) ??
    rejectCopy(connected, peer) ??
    rejectData(own, peer)
  );
}

/** Checks an outgoing connection. The peer must be the member expected at that address. */
export function rejectMember(own: OwnIdentity, expected: NodeId, peer: PeerInfo): Rejection | null {
  if (peer.clusterId !== own.clusterId) {
    return deny(
      "DT_RAFT_WRONG_CLUSTER",
      `expected node ${expected} of cluster ${own.clusterId} at this address, but found ${peer.clusterId === "" ? "a server of no cluster" : `cluster ${peer.clusterId}`}`,
    );
  }
  const separate = own.founding?.reject(peer, true) ?? null;
  if (separate !== null) {
    return separate;
  }
  if (peer.nodeId !== expected) {
    return deny(
      "DT_RAFT_WRONG_MEMBER",
      `expected node ${expected} at this address, but found node ${peer.nodeId}`,
    );
  }
  return own.founding?.isBeforeFounding(peer) === true
    ? null
    : (rejectHistory(own, peer) ?? rejectData(own, peer));
}

/** Checks the identity of a member's data directory. */
function rejectData(own: OwnIdentity, peer: PeerInfo): Rejection | null {
  const { stores } = own;
  return rejectStore(stores, peer) ?? rejectStart(stores, peer);
}

function deny(code: string, message: string): Rejection {
  return { status: Status.denied, code, message };
}
