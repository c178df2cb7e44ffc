import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { RaftClient } from "@dt/raft";
import type { Cluster } from "@dt/server";
import { prepareCluster, findFreePort, initialHeapFlag } from "@dt/server/internal";
import { describeExit } from "@dt/cluster/internal";
import { peakMiB } from "../harness/process-usage.ts";
import { codeOf } from "./outcomes.ts";

export const HOST = "127.0.0.1";
const SAMPLE_MS = 100;
const STATUS_TIMEOUT_MS = 30_000;

/** The ports of one node on `HOST`. */
export type Ports = Readonly<Record<"native" | "http" | "kafka" | "etcd", number>>;

export interface CappedClusterOptions {
  readonly memoryMib: number;
  readonly directory: string;
  readonly nodeFlags: readonly string[];
  /** Default 3. */
  readonly nodes?: number;
  readonly httpConnections?: number;
}

/** Server processes that are sized for a memory cap, and killed if they exceed it. */
export class CappedCluster {
  readonly ports: Ports[] = [];
  /** Describes each process that has exited. */
  readonly exits: string[] = [];
  /** Describes each failed request of `terms`. */
  readonly unresponsive: string[] = [];
  readonly raft: RaftClient;
  readonly #cluster: Cluster;
  readonly #stallFile: string;
  readonly #overCap = new Set<number>();
  readonly #sampler: NodeJS.Timeout;
  #peakMiB: number | null = null;

  /** Configures the nodes. Call `start` next. */
  static async prepare(options: CappedClusterOptions): Promise<CappedCluster> {
    const { memoryMib, directory, nodeFlags, nodes = 3, httpConnections = 1000 } = options;
    const stallFile = join(directory, "stalls");
    const query = new URLSearchParams({ stallFile, memoryBytes: String(memoryMib * 2 ** 20) });
    const cluster = await prepareCluster({
      directory,
      http: true,
      nodeCount: nodes,
      settings: { log: { level: "warn" }, http: { maxConnections: httpConnections } },
      readyTimeoutMs: 60_000,
      nodeFlags: [
        // The heap that Node.js and the server choose in a container of this size.
        `--max-old-space-size=${Math.ceil(memoryMib / 2)}`,
        initialHeapFlag(memoryMib * 2 ** 20),
        `--import=${new URL(`server-probe.js?${query.toString()}`, import.meta.url).href}`,
        ...nodeFlags,
      ],
    });
    return new CappedCluster(cluster, stallFile, memoryMib);
  }

  private constructor(cluster: Cluster, stallFile: string, memoryMib: number) {
    this.#cluster = cluster;
    this.#stallFile = stallFile;
    this.raft = new RaftClient({ endpoints: cluster.nodes });
    this.#sampler = setInterval(() => this.#enforce(memoryMib), SAMPLE_MS);
  }

  async start(): Promise<void> {
    const { nodes } = this.#cluster;
    const taken = new Set(nodes.flatMap(({ port, httpPort }) => [port, httpPort ?? 0]));
    for (const node of nodes) {
      const ports = { native: node.port, http: node.httpPort ?? 0, kafka: 0, etcd: 0 };
      for (const name of ["kafka", "etcd"] as const) {
        ports[name] = await findFreePort(HOST, ports.http, taken);
        taken.add(ports[name]);
        appendFileSync(node.configFile, `${name}: { listen: { port: ${ports[name]} } }\n`);
      }
      this.ports.push(ports);
    }
    await this.#cluster.start();
    await this.#cluster.waitUntilServing();
    // Loading the program does not count as a stall.
    writeFileSync(this.#stallFile, "");
    for (const { nodeId, exited } of nodes) {
      void exited?.then((exit) => {
        const reason = this.#overCap.has(nodeId) ? "exceeded its memory cap" : describeExit(exit);
        this.exits.push(`node ${nodeId} ${reason}`);
      });
    }
  }

  /** Rejects when a server exits. */
  async untilExit(): Promise<never> {
    await Promise.race(this.#cluster.nodes.map(({ exited }) => Promise.resolve(exited)));
    throw new Error(this.exits.join(", "));
  }

  get pids(): number[] {
    return this.#cluster.nodes.map(({ pid }) => pid);
  }

  /** The highest resident memory of any server, or null without /proc. */
  get peakMiB(): number | null {
    return this.#peakMiB;
  }

  /** The most CPU time that any server has spent in one turn of its event loop. */
  longestStallMs(): number {
    const lines = readFileSync(this.#stallFile, "utf8").split("\n");
    return lines.reduce((longest, line) => Math.max(longest, Number(line)), 0);
  }

  /** The highest term of each group on the running nodes. */
  async terms(): Promise<Map<number, number>> {
    const terms = new Map<number, number>();
    for (const node of this.#cluster.nodes.filter(({ isRunning }) => isRunning)) {
      const status = await this.raft.status(node, STATUS_TIMEOUT_MS).catch((error: unknown) => {
        this.unresponsive.push(`node ${node.nodeId} did not report its terms: ${codeOf(error)}`);
      });
      for (const { groupId, term } of status?.groups ?? []) {
        terms.set(groupId, Math.max(term, terms.get(groupId) ?? 0));
      }
    }
    return terms;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#sampler);
    await this.raft.close();
    await this.#cluster.close();
  }

  #enforce(capMiB: number): void {
    for (const node of this.#cluster.nodes) {
      const miB = node.isRunning ? peakMiB([node.pid]) : null;
      if (miB !== null) {
        this.#peakMiB = Math.max(miB, this.#peakMiB ?? 0);
        if (miB > capMiB) {
          this.#overCap.add(node.nodeId);
          void node.kill("SIGKILL");
        }
      }
    }
  }
}
