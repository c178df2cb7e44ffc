import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { type NodeSettings } from "@dt/server";
import { SERVER_PROGRAM } from "@dt/server/internal";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { TopicAdmin } from "@dt/mq/broker";
import { PeerServers } from "../peers/peer-servers.ts";
import type { Host } from "./hosts.ts";

const SETUP = { timeoutMs: 60_000 };

/** A dt server on each host. */
export class HostedCluster extends PeerServers {
  readonly members: readonly { id: number; host: string; port: number }[];
  readonly #clients: RaftClient[] = [];

  constructor(hosts: readonly Host[], directory: string, settings: NodeSettings = {}) {
    super(directory, "hosts");
    this.members = hosts.map(({ id, address }) => ({ id, host: address, port: 7001 }));
    const shared = {
      ...settings,
      log: { level: "fatal" },
      insecure: true,
      cluster: { id: "bench", members: this.members },
    };
    for (const { id, enter } of hosts) {
      const file = join(this.scratch.path, `${id}.json`);
      writeFileSync(file, JSON.stringify({ ...shared, node: { id }, dataDir: `data-${id}` }));
      this.spawn(
        "nsenter",
        [enter, [process.execPath, SERVER_PROGRAM, "--config", file]],
        "pipe",
      ).stderr?.pipe(process.stderr);
    }
  }

  /** Each client has its own connections, like a separate application. */
  client(timeoutMs?: number): RaftClient {
    const client = new RaftClient({ endpoints: this.members, timeoutMs });
    this.#clients.push(client);
    return client;
  }

  tree(session: boolean = false): KvClient {
    return new KvClient(this.client(), { groupId: CONFIG_GROUP_ID, session });
  }

  /** Also waits for the servers to start. */
  async createTopic(name: string, partitions: number): Promise<void> {
    await new TopicAdmin(this.client(SETUP.timeoutMs), SETUP).create({ name, partitions });
  }

  protected override disconnect(): void {
    this.#clients.forEach((client) => void client.close());
  }
}
