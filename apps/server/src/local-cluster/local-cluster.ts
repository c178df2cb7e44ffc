import { ClusterAdmin, CONFIG_GROUP_ID, ServerError } from "@dt/cluster";
import { formatAddress } from "@dt/cluster/internal";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { writeClusterFile, type ClusterDescription } from "./cluster-file.ts";
import type { ClusterNode } from "./cluster-node.ts";
import { CutLinks } from "./cut-links.ts";
import { findFreePort } from "./free-port.ts";
import { findLeader, waitUntilServing, type ConnectOptions } from "./serving.ts";

/** A node's id and listen address. */
export interface NodeAddress {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly httpPort?: number;
}

export const HOST = "127.0.0.1";
const STOP_TIMEOUT_MS = 15_000;
const MAX_ROUND_TRIP_MS = 10_000;

/** A cluster of server processes on this machine. Create one with `startCluster`. */
export class Cluster {
  readonly clusterId: string;
  readonly directory: string;
  readonly #nodes: ClusterNode[];
  readonly #makeNode: (address: NodeAddress) => Promise<ClusterNode>;
  readonly #readyTimeoutMs: number;
  readonly #connect: ConnectOptions;
  readonly #cuts = new CutLinks();
  /** The contents of the cluster file. */
  #remembered: ClusterDescription;
  #closing: Promise<void> | null = null;

  constructor(
    clusterId: string,
    directory: string,
    nodes: readonly ClusterNode[],
    readyTimeoutMs: number,
    connect: ConnectOptions | undefined,
    makeNode: (address: NodeAddress) => Promise<ClusterNode>,
    remembered: ClusterDescription = { clusterId, nodes: nodes.map(addressOf) },
  ) {
    this.#remembered = remembered;
    this.clusterId = clusterId;
    this.directory = directory;
    this.#nodes = [...nodes];
    this.#makeNode = makeNode;
    this.#readyTimeoutMs = readyTimeoutMs;
    this.#connect = connect ?? {};
  }

  /** All nodes, running or not. */
  get nodes(): readonly ClusterNode[] {
    return this.#nodes;
  }

  /**
   * Starts an empty node that waits to be added to the cluster, and resolves when it listens. The node
   * is not recorded in the cluster file, so a restarted cluster does not include it.
   */
  startJoining(): Promise<ClusterNode> {
    return this.#startAfter(0);
  }

  async #startAfter(highestId: number): Promise<ClusterNode> {
    const { lastNodeId = 0 } = this.#remembered;
    const nodeId = Math.max(highestId, lastNodeId, ...this.#nodes.map(idOf)) + 1;
    const taken = new Set(this.#nodes.map((node) => node.port));
    const port = await findFreePort(HOST, Math.max(...taken) + 1, taken);
    const node = await this.#makeNode({ nodeId, host: HOST, port });
    this.#nodes.push(node);
    this.#cuts.notify(this.#nodes);
    await node.start();
    return node;
  }

  /**
   * Adds a node to the running cluster, and records it in the cluster file. Resolves when it votes
   * and has received the missing replicas.
   */
  async addNode(): Promise<ClusterNode> {
    let highestId = 0;
    await this.#administrate(async (_, raft) => {
      // Nodes may have been added and removed by other means, and their ids cannot be reused.
      const { configuration } = await new RaftAdmin(raft, CONFIG_GROUP_ID).status();
      const { members = [], removed = [] } = configuration ?? {};
      highestId = Math.max(0, ...members.map(idOf), ...removed);
    });
    const node = await this.#startAfter(highestId);
    const { nodes } = this.#remembered;
    this.#remember([...nodes, { ...addressOf(node), joins: true }], node.nodeId);
    await this.#administrate(async (admin) => {
      await admin.addNode(addressOf(node));
      await admin.widen();
    });
    return node;
  }

  /** Moves a node's groups to the other nodes, removes it from the cluster and stops it. Its id is never reused. */
  async removeNode(nodeId: number): Promise<void> {
    const node = this.node(nodeId);
    await this.#administrate((admin) => admin.replaceNode(nodeId, null));
    this.#remember(this.#remembered.nodes.filter((each) => each.nodeId !== nodeId));
    this.#nodes.splice(this.#nodes.indexOf(node), 1);
    await node.stop(STOP_TIMEOUT_MS);
  }

  /** Returns the node with this id. Throws DT_SERVER_NO_NODE. */
  node(nodeId: number): ClusterNode {
    const node = this.#nodes.find((each) => each.nodeId === nodeId);
    if (node === undefined) {
      const known = this.#nodes.map((each) => each.nodeId);
      throw new ServerError({ code: "DT_SERVER_NO_NODE", nodeId, known });
    }
    return node;
  }

  /**
   * Silently blocks all traffic between two nodes, as in a network partition. Client connections
   * and TLS connections are not affected.
   */
  cut(one: number, other: number): void {
    this.#cuts.add(this.node(one), this.node(other));
    this.#cuts.notify(this.#nodes);
  }

  /** Cuts all links between a zone and the other zones. Throws DT_SERVER_NO_ZONE. */
  cutZone(zone: string): void {
    const inside = this.#nodes.filter((node) => node.zone === zone);
    if (inside.length === 0) {
      const known = [...new Set(this.#nodes.flatMap((node) => node.zone ?? []))];
      throw new ServerError({ code: "DT_SERVER_NO_ZONE", zone, known });
    }
    for (const other of this.#nodes.filter((node) => node.zone !== zone)) {
      inside.forEach((node) => this.#cuts.add(node, other));
    }
    this.#cuts.notify(this.#nodes);
  }

  /**
   * Adds a round-trip time to the links between zones, and 0 removes it. Raft messages and forwarded requests take half
   * of it. Responses to forwarded requests and client connections are not delayed. Throws DT_SERVER_OPTION.
   */
  delayZones(roundTripMs: number): void {
    if (roundTripMs !== 0) {
      checkOption("roundTripMs", roundTripMs, MAX_ROUND_TRIP_MS);
    }
    this.#cuts.roundTripMs = roundTripMs;
    this.#cuts.notify(this.#nodes);
  }

  /** The round-trip time that `delayZones` has set. */
  get zoneDelayMs(): number {
    return this.#cuts.roundTripMs;
  }

  /** Restores one link, all links of one node, or, without arguments, all links. The held traffic is delivered. */
  heal(one?: number, other?: number): void {
    this.#cuts.end(one, other);
    this.#cuts.notify(this.#nodes);
  }

  /** The pairs of nodes that are cut off from each other. */
  get cuts(): readonly (readonly [one: number, other: number])[] {
    return this.#cuts.pairs;
  }

  #remember(nodes: ClusterDescription["nodes"], lastNodeId?: number): void {
    const last = Math.max(lastNodeId ?? 0, this.#remembered.lastNodeId ?? 0, ...nodes.map(idOf));
    this.#remembered = { ...this.#remembered, nodes, lastNodeId: last };
    writeClusterFile(this.directory, this.#remembered);
  }

  async #administrate(
    work: (admin: ClusterAdmin, raft: RaftClient) => Promise<void>,
  ): Promise<void> {
    const endpoints = this.#nodes.filter((node) => node.isRunning);
    const raft = new RaftClient({ endpoints, rpc: this.#connect, timeoutMs: this.#readyTimeoutMs });
    try {
      await work(new ClusterAdmin(raft, { timeoutMs: this.#readyTimeoutMs }), raft);
    } finally {
      await raft.close();
    }
  }

  /** The addresses of all nodes, in the format of `--endpoints`. */
  get endpoints(): string {
    return this.nodes.map(formatAddress).join(",");
  }

  /** The Kafka ports of all nodes, in the format of `bootstrap.servers`. Empty without `kafka`. */
  get kafkaEndpoints(): string {
    return this.#endpointsAt("kafkaPort");
  }

  /** The etcd ports of all nodes, in the format of `etcdctl --endpoints`. Empty without `etcd`. */
  get etcdEndpoints(): string {
    return this.#endpointsAt("etcdPort");
  }

  #endpointsAt(key: "kafkaPort" | "etcdPort"): string {
    return this.nodes
      .flatMap(({ host, [key]: port }) => (port === null ? [] : formatAddress({ host, port })))
      .join(",");
  }

  /** Starts all stopped nodes, and resolves when they listen. */
  async start(): Promise<void> {
    await this.#closing;
    this.#closing = null;
    await Promise.all(this.nodes.map((node) => node.start()));
  }

  /**
   * Resolves when the running nodes serve reads and, in a new cluster, all other requests. Rejects with
   * DT_SERVER_NOT_SERVING, or with DT_SERVER_NODE_EXITED as soon as one of them exits.
   */
  async waitUntilServing(timeoutMs: number = this.#readyTimeoutMs): Promise<void> {
    const running = this.nodes.filter((node) => node.isRunning);
    const isOver = new AbortController();
    try {
      await Promise.race([
        waitUntilServing(running, timeoutMs, isOver.signal, this.#connect),
        ...running.map((node) => node.untilExited()),
      ]);
    } finally {
      isOver.abort();
    }
  }

  /** Returns the leader of the config group, or null if there is none. */
  async leader(): Promise<ClusterNode | null> {
    const running = this.nodes.filter((node) => node.isRunning);
    const leaderId = running.length === 0 ? 0 : await findLeader(running, this.#connect);
    return this.nodes.find((node) => node.nodeId === leaderId) ?? null;
  }

  /** Stops all processes, gracefully if possible. Idempotent. `start` may be called afterwards. */
  close(): Promise<void> {
    this.#closing ??= Promise.all(this.nodes.map((node) => node.stop(STOP_TIMEOUT_MS))).then(
      () => undefined,
    );
    return this.#closing;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

/** Throws DT_SERVER_OPTION unless the value is undefined or an integer from 1 to `max`. */
export function checkOption(option: string, value: number | undefined, max: number): void {
  if (value !== undefined && (!Number.isInteger(value) || value < 1 || value > max)) {
    throw new ServerError({ code: "DT_SERVER_OPTION", option, value, max });
  }
}

function addressOf({ nodeId, host, port }: Omit<NodeAddress, "httpPort">): NodeAddress {
  return { nodeId, host, port };
}

function idOf({ nodeId }: Pick<NodeAddress, "nodeId">): number {
  return nodeId;
}
