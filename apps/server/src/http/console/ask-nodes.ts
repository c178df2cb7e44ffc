import type { NodeClient } from "@dt/cluster/internal";
import type { Member } from "@dt/raft";
import { createClient, type ServiceClient } from "@dt/rpc";
import { MonitorDefinition } from "../../gen/monitor.ts";

/** Administration commands: only nodes and administrators may send them. */
export const MONITOR_COMMANDS = { metrics: 92, load: 94, look: 70, partitions: 71 } as const;

/** For one look of a page. */
export const LOOK_MS = 3000;

type Monitor = ServiceClient<typeof MonitorDefinition>;

/** What each node says of itself; null for one that does not answer, or is of an earlier version. */
export function askEach<T>(
  client: Pick<NodeClient, "raft">,
  nodes: readonly Pick<Member, "host" | "port">[],
  question: (monitor: Monitor) => Promise<T>,
): Promise<(T | null)[]> {
  return Promise.all(
    nodes.map(async ({ host, port }) => {
      try {
        const channel = await client.raft.connectTo({ host, port }, AbortSignal.timeout(LOOK_MS));
        const options = { groupId: 0, commands: MONITOR_COMMANDS, timeoutMs: LOOK_MS };
        return await question(createClient(MonitorDefinition, channel, options));
      } catch {
        // The picture of the cluster says which nodes are silent, and why.
        return null;
      }
    }),
  );
}
