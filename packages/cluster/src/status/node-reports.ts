import { RaftClient, type Member } from "@dt/raft";
import { createClient, RpcClient, RpcError, type Channel, type ServiceClient } from "@dt/rpc";
import { formatAddress, type HostPort } from "../address.ts";
import { REPORT_COMMANDS } from "../commands.ts";
import { errorCode } from "../error-code.ts";
import { ServerError } from "../errors.ts";
import { GroupsDefinition, type NodeReport, type ReportedGroup } from "../gen/groups.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";

/** A longer reconnect backoff could outlast the timeout, and a running node would count as unreachable. */
const MAX_BACKOFF_MS = 500;

/** A report from this group id on lists no groups. */
export const NO_GROUP: number = 0xffff_ffff;

export const WRONG_STORE = "DT_RAFT_WRONG_STORE";

/** The report of a node about its groups, or why there is none. */
export interface NodeResponse {
  readonly nodeId: number;
  readonly report: NodeReport | null;
  readonly reason: string;
}

/** Connects to the groups service of one node. Rejects like `connectToNode`. */
export async function nodeService(
  raft: RaftClient,
  node: Member,
  timeoutMs: number,
): Promise<ServiceClient<typeof GroupsDefinition>> {
  return serviceOn(await connectToNode(raft, node, timeoutMs), timeoutMs);
}

function serviceOn(channel: Channel, timeoutMs: number): ServiceClient<typeof GroupsDefinition> {
  const options = { groupId: CONFIG_GROUP_ID, commands: REPORT_COMMANDS, timeoutMs };
  return createClient(GroupsDefinition, channel, options);
}

/** Like `connectWithin`, but rejects with DT_SERVER_WRONG_NODE if another node responds at the address. */
export async function connectToNode(
  raft: RaftClient,
  node: Member,
  timeoutMs: number,
): Promise<Channel> {
  const channel = await connectWithin(raft, { host: node.host, port: node.port }, timeoutMs);
  assertReaches(raft, channel, node);
  return channel;
}

/** Throws DT_SERVER_WRONG_NODE if the channel is connected to another node. The client then checks for a stale DNS record. */
export function assertReaches(raft: RaftClient, channel: Channel, node: Member): void {
  const { nodeId } = node;
  const found = channel instanceof RpcClient ? (channel.connection?.peer.nodeId ?? 0) : 0;
  // A node that has yet to choose its id announces 0.
  if (found !== 0 && found !== nodeId) {
    checkMember(raft, node);
    const address = formatAddress(node);
    throw new ServerError({ code: "DT_SERVER_WRONG_NODE", nodeId, address, found });
  }
}

function checkMember(raft: RaftClient, node: Member): void {
  if (raft instanceof RaftClient) {
    raft.checkMember(node);
  }
}

/** Rejects as soon as the connection fails, or with DT_RPC_TIMEOUT. */
export async function connectWithin(
  raft: RaftClient,
  address: HostPort,
  timeoutMs: number,
): Promise<Channel> {
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    const channel = raft instanceof RaftClient ? raft.channelTo(address) : null;
    if (channel instanceof RpcClient) {
      channel.retryWithin(MAX_BACKOFF_MS);
    }
    return await raft.connectTo(address, signal);
  } catch (cause) {
    throw signal.aborted
      ? new RpcError({ code: "DT_RPC_TIMEOUT", timeoutMs, wasSent: false }, { cause })
      : cause;
  }
}

/** Like `askAddresses`, but each report belongs to the node that sent it, at whichever of the addresses. */
export async function askNodes(...args: Parameters<typeof askAddresses>): Promise<NodeResponse[]> {
  return bySender(args[0], args[1], await askAddresses(...args));
}

/**
 * Like `askNodes`, but a node keeps the report of another node that responds at its address. Such a node is probably up, and
 * a new group would otherwise start with fewer replicas.
 */
export async function askCandidates(
  ...args: Parameters<typeof askAddresses>
): Promise<NodeResponse[]> {
  const responses = await askAddresses(...args);
  return bySender(args[0], args[1], responses).map((own, at) =>
    own.report === null ? (responses[at] as NodeResponse) : own,
  );
}

/** Whether `askCandidates` gave a node the report of another node. */
export function isFromOtherNode({ nodeId, report }: NodeResponse): boolean {
  return report !== null && report.nodeId !== nodeId;
}

function bySender(
  raft: RaftClient,
  nodes: readonly Member[],
  responses: readonly NodeResponse[],
): NodeResponse[] {
  return responses.map((response, at) => {
    const { nodeId } = response;
    if (response.report?.nodeId === nodeId) {
      return response;
    }
    if (response.report !== null) {
      checkMember(raft, nodes[at] as Member);
    }
    const report = responses.find((each) => each.report?.nodeId === nodeId)?.report ?? null;
    const reason = report === null ? response.reason || "DT_SERVER_WRONG_NODE" : "";
    return { nodeId, report, reason };
  });
}

/**
 * Requests a report from each address in parallel, on the groups from `firstGroupId` on. Never rejects. A member whose data
 * directory the leader rejects can neither vote nor get a replica, so its report is dropped.
 */
export async function askAddresses(
  raft: RaftClient,
  nodes: readonly Member[],
  timeoutMs: number,
  firstGroupId: number = 0,
  withHealth: boolean = false,
): Promise<NodeResponse[]> {
  const responses = await Promise.all(
    nodes.map(async ({ nodeId, host, port }): Promise<NodeResponse> => {
      try {
        const service = serviceOn(await connectWithin(raft, { host, port }, timeoutMs), timeoutMs);
        return { nodeId, report: await service.report({ firstGroupId, withHealth }), reason: "" };
      } catch (error) {
        return { nodeId, report: null, reason: errorCode(error) };
      }
    }),
  );
  const rejected = new Set(responses.flatMap(({ report }) => report?.wrongStores?.nodeIds ?? []));
  return responses.map((response) =>
    response.report !== null && rejected.has(response.report.nodeId)
      ? { nodeId: response.nodeId, report: null, reason: WRONG_STORE }
      : response,
  );
}

/** A node's report on its replica. */
type ReportedReplica = ReportedGroup & { readonly nodeId: number };

/** Returns a lookup of the reports on one incarnation of a group. */
export function reportedGroups(
  responses: readonly NodeResponse[],
): (groupId: number, entry: { readonly incarnation: number }) => ReportedReplica[] {
  const all = Map.groupBy(
    responses.flatMap(
      ({ report }) => report?.groups.map((each) => ({ ...each, nodeId: report.nodeId })) ?? [],
    ),
    ({ groupId }) => groupId,
  );
  return (groupId, { incarnation }) =>
    all.get(groupId)?.filter((each) => each.incarnation === incarnation) ?? [];
}
