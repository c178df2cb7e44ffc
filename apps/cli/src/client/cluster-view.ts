import { CONFIG_GROUP_ID, type HostPort } from "@dt/cluster";
import {
  adviceOnMoves,
  describeMove,
  errorCode,
  formatAddress,
  within,
} from "@dt/cluster/internal";
import type { RaftClient, RoleName, StatusReply } from "@dt/raft";
import { RpcError } from "@dt/rpc";

/** A node's own status, or the reason why it is unreachable. */
export type NodeView =
  | {
      readonly address: string;
      readonly isReachable: true;
      readonly nodeId: number;
      readonly clusterId: string;
      /** The start of the node's history. Present after a recovery or a restore. */
      readonly historyStartMs?: number;
      readonly role: RoleName;
      readonly term: number;
      readonly leaderId: number;
      readonly commitIndex: number;
      readonly appliedIndex: number;
      readonly lastIndex: number;
      readonly durableIndex: number;
      /** The error that stopped the group on this node. Empty while the group runs. */
      readonly stoppedCode: string;
      /** Present if the node knows that the cluster has removed it. */
      readonly isRemoved?: true;
      /** Members that this node is not connected to because one side rejects the other. */
      readonly refusals: StatusReply["refusals"];
      /** Present if some members get this node's small packets, but not its full-size ones. */
      readonly wrongMtu?: readonly number[];
      /** Present if the node has no leader, and does not run at its stored address. */
      readonly move?: string;
    }
  | { readonly address: string; readonly isReachable: false; readonly reason: string };

export interface ClusterView {
  readonly nodes: readonly NodeView[];
  /** The leader with the highest term, or null if no node reports being the leader. */
  readonly leader: { readonly nodeId: number; readonly address: string } | null;
}

/** Indexed by the role's wire value. */
const ROLES: readonly RoleName[] = ["follower", "preCandidate", "candidate", "leader"];

/** Why a client rejects a node after it has met another cluster, or a later history. */
const FOREIGN: ReadonlySet<string> = new Set(["DT_RAFT_WRONG_CLUSTER", "DT_RAFT_WRONG_HISTORY"]);

/** Fetches every node's status. A node that does not respond within `timeoutMs` is unreachable. */
export async function viewCluster(
  client: RaftClient,
  addresses: readonly HostPort[],
  timeoutMs: number,
): Promise<ClusterView> {
  const nodes = await Promise.all(addresses.map((address) => viewNode(client, address, timeoutMs)));
  let leader: (NodeView & { isReachable: true }) | null = null;
  for (const node of nodes) {
    if (node.isReachable && node.role === "leader" && node.term > (leader?.term ?? 0)) {
      leader = node;
    }
  }
  return {
    nodes,
    leader: leader === null ? null : { nodeId: leader.nodeId, address: leader.address },
  };
}

/**
 * Returns the address of the leader that the nodes of a view follow, if the view lacks that node. The endpoints may be one
 * follower or a load balancer.
 */
export async function findUnlistedLeader(
  client: RaftClient,
  addresses: readonly HostPort[],
  { nodes, leader }: ClusterView,
  timeoutMs: number,
): Promise<HostPort | null> {
  const follower = addresses.find((_, at) => nodes[at]?.isReachable && nodes[at].leaderId !== 0);
  if (leader !== null || follower === undefined) {
    return null;
  }
  // The view already shows the state of a node that has just stopped responding.
  const status = client.status(follower, timeoutMs).catch(() => null);
  const { groups = [] } = (await within(status, timeoutMs, null)) ?? {};
  const group = groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID);
  const member = group?.configuration?.members.find(({ nodeId }) => nodeId === group.leaderId);
  const isListed =
    member === undefined || nodes.some(({ address }) => address === formatAddress(member));
  return isListed ? null : { host: member.host, port: member.port };
}

/** Whether the nodes belong to several clusters or histories. A node without a log has no history yet. */
export function isMixed({ nodes }: ClusterView): boolean {
  const origins = nodes.flatMap((node) =>
    node.isReachable && node.commitIndex > 0 ? `${node.historyStartMs ?? 0} ${node.clusterId}` : [],
  );
  return (
    new Set(origins).size > 1 || nodes.some((node) => !node.isReachable && FOREIGN.has(node.reason))
  );
}

/** Returns null unless changed addresses may be why there is no leader. */
export function adviceOnAddresses({ nodes, leader }: ClusterView): string | null {
  const moves = nodes.flatMap((node) => (node.isReachable ? (node.move ?? []) : []));
  return leader === null ? adviceOnMoves(moves) : null;
}

async function viewNode(
  client: RaftClient,
  address: HostPort,
  timeoutMs: number,
): Promise<NodeView> {
  const name = formatAddress(address);
  try {
    // The client closes its connections when it meets a later history.
    const reply = await client
      .status(address, timeoutMs)
      .catch((error: unknown) =>
        errorCode(error) === "DT_RPC_CLOSED"
          ? client.status(address, timeoutMs)
          : Promise.reject(error),
      );
    return describeNode(name, reply);
  } catch (error) {
    return { address: name, isReachable: false, reason: reasonOf(error) };
  }
}

/** Returns the most specific code: the remote node's, the client's own reason, or the TLS reason. */
function reasonOf(error: unknown): string {
  if (error instanceof RpcError && error.fault.code === "DT_RPC_REJECTED") {
    return error.fault.reason;
  }
  return error instanceof RpcError && error.fault.code === "DT_RPC_TLS"
    ? `${error.code} ${error.fault.reason}`
    : errorCode(error);
}

function describeNode(address: string, reply: StatusReply): NodeView {
  const group = reply.groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID);
  if (group === undefined) {
    return { address, isReachable: false, reason: "it does not serve the configuration tree" };
  }
  const { term, leaderId, commitIndex, appliedIndex, lastIndex, durableIndex, stoppedCode } = group;
  const move = describeMove(reply);
  const history = group.configuration?.history;
  return {
    address,
    isReachable: true,
    nodeId: reply.nodeId,
    clusterId: reply.clusterId,
    ...(history && { historyStartMs: history.startMs }),
    role: ROLES[group.role] ?? "follower",
    term,
    leaderId,
    commitIndex,
    appliedIndex,
    lastIndex,
    durableIndex,
    stoppedCode,
    ...(group.isRemoved && { isRemoved: true as const }),
    refusals: reply.refusals,
    ...(reply.wrongMtu && { wrongMtu: reply.wrongMtu.nodeIds }),
    ...(move !== null && { move }),
  };
}
