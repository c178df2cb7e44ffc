import { readFileSync, writeFileSync } from "node:fs";
import { freePorts } from "@dt/raft/testing/internal";
import { parse, stringify } from "yaml";
import type { Cluster } from "../../src/index.ts";
import { preparedCluster } from "./scratch.ts";

/**
 * Starts a cluster with an etcd or Kafka endpoint, and resolves with the endpoint address of each node. With
 * `isOneAddress`, all nodes advertise the first node's address, like nodes on separate machines that each advertise
 * 127.0.0.1.
 */
export async function startWithEndpoint(
  name: "kafka" | "etcd",
  nodeCount: number,
  isOneAddress: boolean = false,
): Promise<{ readonly cluster: Cluster; readonly addresses: string[] }> {
  const cluster = await preparedCluster({ nodeCount });
  const ports = await freePorts(nodeCount);
  for (const [at, node] of cluster.nodes.entries()) {
    const config = parse(readFileSync(node.configFile, "utf8")) as object;
    const endpoint = {
      listen: { port: ports[at] },
      ...(isOneAddress ? { advertise: { host: "127.0.0.1", port: ports[0] } } : {}),
    };
    writeFileSync(node.configFile, stringify({ ...config, [name]: endpoint }));
  }
  await cluster.start();
  await cluster.waitUntilServing();
  return { cluster, addresses: ports.map((port) => `127.0.0.1:${port}`) };
}
