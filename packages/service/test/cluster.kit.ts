import { join } from "node:path";
import { inspect } from "node:util";
import { ClusterAdmin } from "@dt/cluster";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { freePorts } from "@dt/raft/testing/internal";
import { QUICK, until } from "@dt/test-kit";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { onTestFinished } from "vitest";
import {
  connect,
  type ConnectOptions,
  type ReplicaOptions,
  type ReplicatedService,
  type RunningReplica,
  serve,
} from "../src/index.ts";

export const TIMEOUT = { timeoutMs: 60_000 };

/** Keeps a cluster at the level of 0.6.0, where the log has the inputs of writes. */
export const LEVEL_6 = { group: { ...QUICK, maxLevel: 6 } };

/** The definition that 0.6.0 made of `state: "sqlite"`. Below level 7, a new group of it logs inputs. */
export function loggingInputs<S extends ReplicatedService>(service: S): S {
  return { ...service, database: undefined };
}

/** A logger that keeps each error as its message and its fields. */
export function errorLog() {
  const errors: ({ message: string } & Record<string, unknown>)[] = [];
  const error = (facts: object, message: string) => void errors.push({ ...facts, message });
  const warnings: string[] = [];
  const warn = (_: object, message: string) => void warnings.push(message);
  return { errors, warnings, logger: { debug() {}, info() {}, warn, error } };
}

/** The nodes of a service in this process. */
export class Cluster {
  readonly directory = scratchDirectory();
  readonly nodes = new Map<number, RunningReplica>();
  readonly logs = new Map<number, ReturnType<typeof errorLog>["errors"]>();
  readonly warnings = new Map<number, string[]>();
  readonly endpoints: string;
  /** Each start of a node reads them. */
  readonly options: { -readonly [Name in keyof ReplicaOptions]?: ReplicaOptions[Name] };

  static async start(
    service: ReplicatedService,
    count: number,
    options: Partial<ReplicaOptions> = {},
  ) {
    const cluster = new Cluster(await freePorts(count), options);
    await Promise.all(Array.from({ length: count }, (_, at) => cluster.run(at + 1, service)));
    return cluster;
  }

  constructor(ports: readonly number[], options: Partial<ReplicaOptions>) {
    this.endpoints = ports.map((port) => `127.0.0.1:${port}`).join();
    this.options = { ...options };
    onTestFinished(() => this.stopAll());
  }

  /** Starts or restarts a node with this version of the service. */
  async run(
    nodeId: number,
    service: ReplicatedService,
    options: Partial<ReplicaOptions> = {},
  ): Promise<void> {
    await this.stop(nodeId);
    const { errors, warnings, logger } = errorLog();
    this.logs.set(nodeId, errors);
    this.warnings.set(nodeId, warnings);
    const own = {
      members: this.endpoints,
      nodeId,
      dataDir: this.dataDir(nodeId),
      logger,
      group: QUICK,
    };
    this.nodes.set(nodeId, await serve(service, { ...own, ...this.options, ...options }));
  }

  /** Restarts these nodes with a version, each after the one before is ready. */
  async deploy(service: ReplicatedService, nodeIds = [...this.nodes.keys()]): Promise<void> {
    for (const nodeId of nodeIds) {
      await this.run(nodeId, service);
      await this.nodes.get(nodeId)?.ready(TIMEOUT);
    }
  }

  /** A node's errors as text, with their causes. */
  logOf(nodeId: number): string {
    return inspect(this.logs.get(nodeId), { depth: 6, maxStringLength: null });
  }

  /** Stops a node without a snapshot, as a crash does. */
  async crash(nodeId: number): Promise<void> {
    await this.group(nodeId)?.close();
    await this.stop(nodeId);
  }

  /** Replaces a node with a new one that runs this version. */
  async replace(oldId: number, nodeId: number, service: ReplicatedService): Promise<void> {
    await this.stop(oldId);
    const [port = 0] = await freePorts(1);
    await this.run(nodeId, service, { members: [], listen: `127.0.0.1:${port}` });
    await using raft = new RaftClient({ endpoints: this.endpoints });
    await new ClusterAdmin(raft, TIMEOUT).replaceNode(oldId, { nodeId, host: "127.0.0.1", port });
  }

  dataDir(nodeId: number): string {
    return join(this.directory, String(nodeId));
  }

  async stop(nodeId: number): Promise<void> {
    await this.nodes.get(nodeId)?.close();
    this.nodes.delete(nodeId);
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.nodes.keys()].map((nodeId) => this.stop(nodeId)));
  }

  async connect<S extends ReplicatedService>(service: S, options: ConnectOptions = {}) {
    const client = await connect(service, this.endpoints, { ...TIMEOUT, ...options });
    onTestFinished(() => client.close());
    return client;
  }

  group(nodeId: number, groupId = 2) {
    return this.nodes.get(nodeId)?.node.raft.group(groupId) ?? undefined;
  }

  /** Makes a node the leader of the first shard. */
  async lead(nodeId: number): Promise<void> {
    await using raft = new RaftClient({ endpoints: this.endpoints });
    await until(`node ${nodeId} to lead`, async () => {
      // A transfer fails until the node has caught up.
      await new RaftAdmin(raft, 2).transferLeadership(nodeId).catch(() => {});
      return this.group(nodeId)?.status().role === "leader";
    });
  }

  /** Waits until all running nodes have applied the whole log of the first shard. */
  async settled(): Promise<void> {
    await until("the replicas to catch up", () => {
      const all = [...this.nodes.keys()].map((nodeId) => this.group(nodeId)?.status());
      const leader = all.find((status) => status?.role === "leader");
      return (
        leader !== undefined && all.every((status) => status?.appliedIndex === leader.lastIndex)
      );
    });
  }
}
