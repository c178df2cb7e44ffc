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
  const channel = await connectToNode(raft, node, timeoutMs);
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
  const found = channel instanceof RpcClient ? channel.connection?.peer.nodeId : undefined;
  if (found !== undefined && found !== nodeId) {
    if (raft instanceof RaftClient) {
      raft.checkMember(node);
    }
    const address = formatAddress(node);
    throw new ServerError({ code: "DT_SERVER_WRONG_NODE", nodeId, address, found });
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

/** Requests the reports of all nodes in parallel, on the groups from `firstGroupId` on. Never rejects. */
export function askNodes(
  raft: RaftClient,
  nodes: readonly Member[],
  timeoutMs: number,
  firstGroupId: number = 0,
  withHealth: boolean = false,
): Promise<NodeResponse[]> {
  return Promise.all(
    nodes.map(async (node) => {
      const { nodeId } = node;
      try {
        const service = await nodeService(raft, node, timeoutMs);
        return { nodeId, report: await service.report({ firstGroupId, withHealth }), reason: "" };
      } catch (error) {
        return { nodeId, report: null, reason: errorCode(error) };
      }
    }),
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
