import { join } from "node:path";
import { startCluster, type Cluster, type NodeSettings } from "@dt/server";
import { afterAll } from "vitest";
import { sharedDirectory } from "./scratch.kit.ts";

/** Elections that are soon over. */
export const QUICK: NodeSettings = {
  raft: { electionTimeoutMinMs: 300, electionTimeoutMaxMs: 600, heartbeatMs: 60, tickMs: 20 },
};

/** Three nodes for all tests of the file that calls this, and a directory for what those write. */
export async function shareCluster(
  settings: NodeSettings = {},
): Promise<{ readonly cluster: Cluster; readonly directory: string }> {
  const directory = sharedDirectory();
  const options = { directory: join(directory, "cluster"), nodeCount: 3, settings };
  const cluster = await startCluster(options);
  afterAll(() => cluster.close());
  return { cluster, directory };
}
