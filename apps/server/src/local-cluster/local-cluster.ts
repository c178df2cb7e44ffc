import { formatAddress, ClusterAdmin, CONFIG_GROUP_ID, ServerError } from "@dt/cluster";
import { RaftAdmin, RaftClient } from "@dt/raft";
import { writeClusterFile, type ClusterDescription } from "./cluster-file.ts";
import type { ClusterNode } from "./cluster-node.ts";
import { CutLinks } from "./cut-links.ts";
import { findFreePort } from "./free-port.ts";
import { findLeader, waitUntilServing, type ConnectOptions } from "./serving.ts";

/** Which node, and where it listens. */
export interface NodeAddress {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly httpPort?: number;
}

export const HOST = "127.0.0.1";
const STOP_TIMEOUT_MS = 15_000;

/** A cluster of real server processes on this machine. */
export class Cluster {
  readonly clusterId: string;
  readonly directory: string;
  readonly #nodes: ClusterNode[];
  readonly #makeNode: (place: NodeAddress) => Promise<ClusterNode>;
  readonly #readyTimeoutMs: number;
  readonly #connect: ConnectOptions;
  readonly #cuts = new CutLinks();
  /** Nodes that the directory knows. */
  #remembered: ClusterDescription;
  #closing: Promise<void> | null = null;

  constructor(
    clusterId: string,
    directory: string,
    nodes: readonly ClusterNode[],
    readyTimeoutMs: number,
    connect: ConnectOptions | undefined,
    makeNode: (place: NodeAddress) => Promise<ClusterNode>,
    remembered: ClusterDescription = { clusterId, nodes: nodes.map(placeOf) },
  ) {
    this.#remembered = remembered;
    this.clusterId = clusterId;
    this.directory = directory;
    this.#nodes = [...nodes];
    this.#makeNode = makeNode;
    this.#readyTimeoutMs = readyTimeoutMs;
    this.#connect = connect ?? {};
  }

  get nodes(): readonly ClusterNode[] {
    return this.#nodes;
  }

  /**
   * Starts one more node, which has nothing and waits to be added to the group; resolves when it listens. The
   * directory does not remember it: a cluster that is started again has the nodes that it began with.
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
    await node.start();
    return node;
  }

  /** Adds a node while the others run; resolves when it votes and has the missing replicas of groups. The directory remembers it. */
  async addNode(): Promise<ClusterNode> {
    let highestId = 0;
    await this.#administrate(async (_, raft) => {
      // Somebody may have added and removed nodes by other means: their ids never come back.
      const { configuration } = await new RaftAdmin(raft, CONFIG_GROUP_ID).status();
      const { members = [], removed = [] } = configuration ?? {};
      highestId = Math.max(0, ...members.map(idOf), ...removed);
    });
    const node = await this.#startAfter(highestId);
    const { nodes } = this.#remembered;
    this.#remember([...nodes, { ...placeOf(node), joins: true }], node.nodeId);
    await this.#administrate(async (admin) => {
      await admin.addNode(placeOf(node));
      await admin.widen();
    });
    return node;
  }

  /** Has the others take over what a node has, takes it out of the cluster and stops it. Its id never comes back. */
  async removeNode(nodeId: number): Promise<void> {
    const node = this.node(nodeId);
    await this.#administrate((admin) => admin.replaceNode(nodeId, null));
    this.#remember(this.#remembered.nodes.filter((each) => each.nodeId !== nodeId));
    this.#nodes.splice(this.#nodes.indexOf(node), 1);
    await node.stop(STOP_TIMEOUT_MS);
  }

  /** Throws DT_SERVER_NO_NODE. */
  node(nodeId: number): ClusterNode {
    const node = this.#nodes.find((each) => each.nodeId === nodeId);
    if (node === undefined) {
      const known = this.#nodes.map((each) => each.nodeId);
      throw new ServerError({ code: "DT_SERVER_NO_NODE", nodeId, known });
    }
    return node;
  }

  /**
   * From now on nothing arrives that two nodes send to each other, and neither is told, as when a network loses everything.
   * Clients are not cut off, and connections with TLS never are.
   */
  cut(one: number, other: number): void {
    this.#cuts.add(this.node(one), this.node(other));
    this.#cuts.tell(this.#nodes);
  }

  /** Ends one cut, or without arguments all of them. What was held back arrives. */
  heal(one?: number, other?: number): void {
    this.#cuts.end(one, other);
    this.#cuts.tell(this.#nodes);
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

  /** Addresses of all nodes as `--endpoints` takes them. */
  get endpoints(): string {
    return this.nodes.map(formatAddress).join(",");
  }

  /** Starts every node that does not run; resolves when all of them listen. */
  async start(): Promise<void> {
    await this.#closing;
    this.#closing = null;
    await Promise.all(this.nodes.map((node) => node.start()));
  }

  /**
   * Resolves when the nodes that run serve reads and, in a new cluster, everything else. Rejects with DT_SERVER_NOT_SERVING, or with
   * DT_SERVER_NODE_EXITED as soon as one of them ends.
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

  /** The node that leads; null when none does right now. */
  async leader(): Promise<ClusterNode | null> {
    const running = this.nodes.filter((node) => node.isRunning);
    const leaderId = running.length === 0 ? 0 : await findLeader(running, this.#connect);
    return this.nodes.find((node) => node.nodeId === leaderId) ?? null;
  }

  /** Stops every process, gracefully first. Idempotent; `start` may follow. */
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

function placeOf({ nodeId, host, port }: Omit<NodeAddress, "httpPort">): NodeAddress {
  return { nodeId, host, port };
}

function idOf({ nodeId }: Pick<NodeAddress, "nodeId">): number {
  return nodeId;
}
