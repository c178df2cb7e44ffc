// A server process of `dt bench workers`. argv[2] is a ShardServerOptions as JSON. Each thread is a
// separate node with its own port, directory and share of the groups.
import { once } from "node:events";
import { join } from "node:path";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import { RaftServer } from "@dt/raft";
import { DataDirectory } from "@dt/raft-log-file";
import { announce } from "../harness/announce.ts";
import { addKvGroup } from "./kv-groups.ts";

export interface ShardServerOptions {
  readonly path: string;
  /** One for each thread. */
  readonly ports: readonly number[];
  readonly groupsPerPort: number;
}

const options = JSON.parse(process.argv[2] ?? "{}") as ShardServerOptions;
const { path, ports, groupsPerPort } = options;

async function serve(port: number): Promise<void> {
  const data = await DataDirectory.open({
    path: join(path, String(port)),
    clusterId: "bench",
    nodeId: 1,
  });
  const members = [{ nodeId: 1, host: "127.0.0.1", port }];
  const server = new RaftServer({ clusterId: "bench", nodeId: 1, members });
  for (let groupId = 1; groupId <= groupsPerPort; groupId++) {
    await addKvGroup(server, data, groupId);
  }
  await server.listen();
}

const [first, ...others] = ports;
if (first === undefined) {
  throw new Error("no port");
}
if (isMainThread) {
  const started = others.map(async (port) => {
    const argument = JSON.stringify({ ...options, ports: [port] });
    const worker = new Worker(new URL(import.meta.url), { argv: [argument] });
    await once(worker, "message");
  });
  await serve(first);
  await Promise.all(started);
  announce("ready");
} else {
  await serve(first);
  parentPort?.postMessage("ready");
}
