import { join } from "node:path";
import { startCluster, type Cluster, type NodeSettings } from "@dt/server";
import { afterAll } from "vitest";
import { sharedDirectory } from "./scratch.kit.ts";

/** Settings for fast elections. */
export const QUICK: NodeSettings = {
  raft: { electionTimeoutMinMs: 300, electionTimeoutMaxMs: 600, heartbeatMs: 60, tickMs: 20 },
};

/** Starts a three-node cluster and creates a directory. All tests of the calling file share them. */
export async function shareCluster(
  settings: NodeSettings = {},
): Promise<{ readonly cluster: Cluster; readonly directory: string }> {
  const directory = sharedDirectory();
  const options = { directory: join(directory, "cluster"), nodeCount: 3, settings };
  const cluster = await startCluster(options);
  afterAll(() => cluster.close());
  return { cluster, directory };
}
