import type { ClusterStatus, GroupRow, NodeRow } from "@dt/cluster";
import {
  connectToNode,
  COORDINATOR_KIND,
  errorCode,
  FLAT_KIND,
  PARTITION_KIND,
  TREE_KIND,
} from "@dt/cluster/internal";
import type { RaftClient } from "@dt/raft";
import { createClient } from "@dt/rpc";
import { describeCommand } from "../definition/description.ts";
import { type JsonCall, rpcDefinition } from "../definition/rpc-definition.ts";
import { InspectCommand, type ReplicaReport } from "./protocol.ts";

const BUILT_IN = new Set(["", "config", TREE_KIND, FLAT_KIND, PARTITION_KIND, COORDINATOR_KIND]);
const UNKNOWN_COMMAND = "DT_RPC_UNKNOWN_COMMAND";

export interface ServiceStatus {
  readonly name: string;
  readonly shards: readonly ShardStatus[];
}

export interface ShardStatus {
  readonly shard: number;
  readonly groupId: number;
  /** 0 if there is no leader. */
  readonly leaderId: number;
  readonly replicas: readonly ReplicaStatus[];
}

export interface ReplicaStatus {
  readonly nodeId: number;
  /** Null if the node is down or has stopped the replica. */
  readonly report: ReplicaReport | null;
  /** Why the replica needs attention or has no report. Empty for a healthy one. */
  readonly problem: string;
}

type Ask = (nodeId: number, groupId: number, command: number) => Promise<unknown>;

/**
 * Asks every replica of the cluster's services for its report. `raft` must log in as a node or an administrator. A failed request
 * becomes the replica's `problem`, so it never rejects. A kind whose replicas are all down counts as a service.
 */
export async function serviceStatus(
  raft: RaftClient,
  { nodes, groups }: ClusterStatus,
  timeoutMs: number = 2000,
): Promise<ServiceStatus[]> {
  const ask: Ask = async (nodeId, groupId, command) => {
    const node = nodes.find((each) => each.nodeId === nodeId);
    if (node === undefined) {
      throw new Error(`the cluster's status lacks node ${nodeId}`);
    }
    const channel = await connectToNode(raft, node, timeoutMs);
    const options = { groupId, timeoutMs, commands: { ask: command } };
    const { ask: send } = createClient(rpcDefinition("dt.inspect", ["ask"]), channel, options);
    return (send as unknown as JsonCall)("");
  };
  const kinds = Map.groupBy(
    groups.filter(({ kind, state }) => state === "wanted" && !BUILT_IN.has(kind)),
    ({ kind }) => kind,
  );
  const services = [...kinds].map(async ([name, rows]) => {
    const firstId = rows[0]?.groupId ?? 0;
    return (await isService(name, rows, ask))
      ? { name, shards: await Promise.all(rows.map((row) => shardOf(row, firstId, nodes, ask))) }
      : [];
  });
  return (await Promise.all(services)).flat();
}

async function isService(name: string, rows: readonly GroupRow[], ask: Ask): Promise<boolean> {
  const row = rows.find((each) => runningOn(each).length > 0);
  if (row === undefined) {
    return true;
  }
  const codes = runningOn(row).map((nodeId) =>
    ask(nodeId, row.groupId, describeCommand(name)).then(() => "", errorCode),
  );
  return !(await Promise.all(codes)).includes(UNKNOWN_COMMAND);
}

function runningOn({ nodes }: GroupRow): number[] {
  return nodes.filter(({ phase }) => phase === "running").map(({ nodeId }) => nodeId);
}

async function shardOf(
  row: GroupRow,
  firstId: number,
  nodes: readonly NodeRow[],
  ask: Ask,
): Promise<ShardStatus> {
  const { groupId, leaderId, members, voters, problems } = row;
  const replicaOn = async (nodeId: number): Promise<ReplicaStatus> => {
    const problem = problems.find((each) => each.nodeId === nodeId)?.reason ?? "";
    if (!runningOn(row).includes(nodeId)) {
      const isUp = nodes.some((node) => node.nodeId === nodeId && node.reason === "");
      const absence = isUp ? "the replica is not running" : "the node does not respond";
      return { nodeId, report: null, problem: problem || absence };
    }
    try {
      const report = (await ask(nodeId, groupId, InspectCommand.status)) as ReplicaReport;
      const all = [problem || report.obstacle, ...report.timerProblems];
      return { nodeId, report, problem: all.filter((each) => each !== "").join("; ") };
    } catch (error) {
      return { nodeId, report: null, problem: problem || errorCode(error) };
    }
  };
  const nodeIds = [...new Set([...members, ...voters])].toSorted((a, b) => a - b);
  const replicas = await Promise.all(nodeIds.map((nodeId) => replicaOn(nodeId)));
  const shard = replicas.find(({ report }) => report !== null)?.report?.shard ?? groupId - firstId;
  return { shard, groupId, leaderId, replicas };
}
