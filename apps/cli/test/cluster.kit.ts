import { join } from "node:path";
import { startCluster, type Cluster, type NodeSettings } from "@dt/server";
import { QUICK as QUICK_TIMING } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { afterAll } from "vitest";

/** Settings for tests that wait for elections. */
export const QUICK: NodeSettings = { raft: QUICK_TIMING };

/** Starts a three-node cluster and creates a directory. All tests of the calling file share them. */
export async function shareCluster(
  settings: NodeSettings = {},
): Promise<{ readonly cluster: Cluster; readonly directory: string }> {
  const directory = scratchDirectory(afterAll);
  const options = { directory: join(directory, "cluster"), nodeCount: 3, settings };
  const cluster = await startCluster(options);
  afterAll(() => cluster.close());
  return { cluster, directory };
}
