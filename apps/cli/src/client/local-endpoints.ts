import { join, relative } from "node:path";
import type { HostPort } from "@dt/cluster";
import { readClusterFile } from "@dt/server/internal";

export const DEFAULT_DATA_DIR = ".dt-data";
export const DEFAULT_BASE_PORT = 7001;
const DEFAULT_NODE_COUNT = 3;

/** The addresses of the cluster that `dt dev` runs in `cwd`. */
export function localEndpoints(cwd: string): { addresses: readonly HostPort[]; from: string } {
  const directory = join(cwd, DEFAULT_DATA_DIR);
  const cluster = readClusterFile(directory);
  if (cluster !== null) {
    return { addresses: cluster.nodes, from: relative(cwd, directory) };
  }
  const addresses = Array.from({ length: DEFAULT_NODE_COUNT }, (_, index) => ({
    host: "127.0.0.1",
    port: DEFAULT_BASE_PORT + index,
  }));
  return { addresses, from: "the default" };
}
