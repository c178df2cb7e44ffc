// This file must keep its path: `dt bench turns` of another build imports it from here.
import { KvClient } from "@dt/kv";
import { RaftClient } from "@dt/raft";
import { startCluster, type Cluster, type ClusterOptions, type NodeSettings } from "@dt/server";
import { CONFIG_GROUP_ID } from "@dt/cluster";
import { createScratch, type Scratch } from "./harness/scratch.ts";
import { poll } from "./harness/wait.ts";

export interface KvTargetOptions {
  /** The number of nodes to start if `endpoints` is empty. */
  readonly nodes: number;
  /** Addresses of a running cluster, separated by commas; empty or absent to start one. */
  readonly endpoints?: string;
  /** The data directory of a started cluster. Use a real disk. */
  readonly directory: string;
  /** Configuration sections for the started nodes. */
  readonly settings?: NodeSettings;
  /** Node.js flags for the server processes, such as profiler flags. */
  readonly nodeFlags?: readonly string[];
  /** Enables the HTTP port and metrics on the started nodes. Default false. */
  readonly http?: boolean;
  /** Further options of a started cluster. */
  readonly cluster?: Partial<ClusterOptions>;
  /** See the `KvClient` option. Default true. */
  readonly joinPuts?: boolean;
}

/** The cluster under test: an existing one, or server processes started in a temporary directory. */
export class KvTarget {
  /** Null for an existing cluster. */
  readonly cluster: Cluster | null;
  readonly raft: RaftClient;
  readonly kv: KvClient;
  readonly #scratch: Scratch | null;
  readonly #watching: RaftClient[] = [];

  static async open(options: KvTargetOptions): Promise<KvTarget> {
    if (options.endpoints !== undefined && options.endpoints !== "") {
      return new KvTarget(options, options.endpoints, null, null);
    }
    const scratch = createScratch(options.directory);
    try {
      const cluster = await startCluster({
        directory: scratch.path,
        nodeCount: options.nodes,
        settings: { log: { level: "warn" }, ...options.settings },
        nodeFlags: options.nodeFlags ?? [],
        http: options.http ?? false,
        ...options.cluster,
      });
      return new KvTarget(options, cluster.endpoints, cluster, scratch);
    } catch (error) {
      scratch.remove();
      throw error;
    }
  }

  private constructor(
    { joinPuts = true }: KvTargetOptions,
    endpoints: string,
    cluster: Cluster | null,
    scratch: Scratch | null,
  ) {
    this.cluster = cluster;
    this.#scratch = scratch;
    this.raft = new RaftClient({ endpoints });
    this.kv = new KvClient(this.raft, { groupId: CONFIG_GROUP_ID, joinPuts });
  }

  /** Calls `onEvent` with the key of each event below `prefix`. Uses a separate connection from the writes. */
  async watch(prefix: string, onEvent: (key: string) => void): Promise<void> {
    const raft = new RaftClient({ endpoints: this.raft.endpoints() });
    this.#watching.push(raft);
    const kv = new KvClient(raft, { groupId: CONFIG_GROUP_ID });
    const watch = await kv.watch(prefix, { prefix: true, only: "puts" });
    watch
      .onEnd(() => {
        // The watch ends with its connection.
      })
      .onChange(({ events }) => {
        for (const { key } of events) {
          onEvent(key);
        }
      });
  }

  /** The process IDs of a started cluster. */
  get pids(): number[] {
    return this.cluster?.nodes.map((node) => node.pid) ?? [];
  }

  /** The data directories of a started cluster. */
  get dataDirectories(): string[] {
    return this.cluster?.nodes.map((node) => node.dataDir) ?? [];
  }

  /** Waits until every node has applied the highest commit index, and resolves with that index. */
  settle(timeoutMs: number): Promise<number> {
    return poll<number>(timeoutMs, 50, async () => {
      const { committed, applied } = await this.#indexes();
      return applied === committed
        ? committed
        : new Error(`after ${timeoutMs} ms a node is still ${committed - applied} entries behind`);
    });
  }

  /** The highest commit index and the lowest applied one. */
  async #indexes(): Promise<{ readonly committed: number; readonly applied: number }> {
    const endpoints = this.cluster?.nodes ?? this.raft.endpoints();
    const replies = await Promise.allSettled(
      endpoints.map((endpoint) => this.raft.status(endpoint, 1000)),
    );
    const applied: number[] = [];
    const committed: number[] = [];
    for (const reply of replies) {
      const group =
        reply.status === "fulfilled"
          ? reply.value.groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID)
          : undefined;
      applied.push(group?.appliedIndex ?? -1);
      committed.push(group?.commitIndex ?? -1);
    }
    return { committed: Math.max(...committed), applied: Math.min(...applied) };
  }

  /** Closes the connections. Stops a started cluster and deletes its data. */
  async close(): Promise<void> {
    await Promise.all([this.raft, ...this.#watching].map((client) => client.close()));
    await this.cluster?.close();
    this.#scratch?.remove();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
