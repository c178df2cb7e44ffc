import { connectToNode, type NodeClient, MONITOR_COMMANDS } from "@dt/cluster/internal";
import type { Member } from "@dt/raft";
import { createClient, type ServiceClient } from "@dt/rpc";
import { MonitorDefinition } from "../../gen/monitor.ts";

/** Timeout of one query to a node. */
export const QUERY_TIMEOUT_MS = 3000;

type Monitor = ServiceClient<typeof MonitorDefinition>;

/** Queries each node. Yields null for a node that does not respond. */
export function askEach<T>(
  client: Pick<NodeClient, "raft">,
  nodes: readonly Member[],
  question: (monitor: Monitor) => Promise<T>,
): Promise<(T | null)[]> {
  return Promise.all(
    nodes.map(async (node) => {
      try {
        const channel = await connectToNode(client.raft, node, QUERY_TIMEOUT_MS);
        const options = { groupId: 0, commands: MONITOR_COMMANDS, timeoutMs: QUERY_TIMEOUT_MS };
        return await question(createClient(MonitorDefinition, channel, options));
      } catch {
        // The cluster status reports which nodes are unreachable, and why.
        return null;
      }
    }),
  );
}
