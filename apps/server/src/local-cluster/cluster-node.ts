import { join } from "node:path";
import type { HostPort, NodeExit } from "@dt/cluster";
import type { CutMessage, LinkFaults } from "./link-faults.ts";
import { NodeProcess } from "./node-process.ts";

export interface ClusterNodeOptions {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly httpPort?: number | undefined;
  readonly kafkaPort?: number | undefined;
  readonly etcdPort?: number | undefined;
  readonly zone?: string | undefined;
  /** The node's subdirectory of the cluster's directory. */
  readonly directory: string;
  readonly nodeFlags: readonly string[];
  readonly program?: string | undefined;
  readonly onExit: (node: ClusterNode, exit: NodeExit) => void;
}

/** One node of a local cluster. Its process can be stopped and restarted. */
export class ClusterNode implements HostPort {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  /** Null if the node has no HTTP port. */
  readonly httpPort: number | null;
  /** Null unless the cluster was started with `kafka`. */
  readonly kafkaPort: number | null;
  /** Null unless the cluster was started with `etcd`. */
  readonly etcdPort: number | null;
  /** Null unless the cluster has `zones`. */
  readonly zone: string | null;
  readonly configFile: string;
  readonly logFile: string;
  /** The data directory, as `dt log` expects it. */
  readonly dataDir: string;
  readonly #options: ClusterNodeOptions;
  #process: NodeProcess | null = null;
  #isPaused = false;
  #faults: LinkFaults | null = null;

  constructor(options: ClusterNodeOptions) {
    const { directory } = options;
    this.nodeId = options.nodeId;
    this.host = options.host;
    this.port = options.port;
    this.httpPort = options.httpPort ?? null;
    this.kafkaPort = options.kafkaPort ?? null;
    this.etcdPort = options.etcdPort ?? null;
    this.zone = options.zone ?? null;
    this.configFile = join(directory, "server.yaml");
    this.logFile = join(directory, "server.log");
    this.dataDir = join(directory, "data");
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#process !== null && this.#process.isRunning;
  }

  /** Whether the process is suspended. */
  get isPaused(): boolean {
    return this.isRunning && this.#isPaused;
  }

  /** Process id; 0 when the node has never been started. */
  get pid(): number {
    return this.#process?.pid ?? 0;
  }

  /** Resolves when the most recently started process exits. Null if none was started. */
  get exited(): Promise<NodeExit> | null {
    return this.#process?.exited ?? null;
  }

  /** Rejects with DT_SERVER_NODE_EXITED when the current process exits. Never resolves. */
  untilExited(): Promise<never> {
    return this.#process?.untilExited() ?? Promise.reject(new Error("the node was never started"));
  }

  /** Starts the process unless it is running, and resolves when it listens. Rejects with DT_SERVER_NODE_EXITED. */
  async start(): Promise<void> {
    if (this.isRunning) {
      return;
    }
    const { configFile, logFile } = this;
    const started = new NodeProcess({ ...this.#options, configFile, logFile });
    this.#process = started;
    this.#isPaused = false;
    this.#sendFaults();
    void started.exited.then((exit) => this.#options.onExit(this, exit));
    await started.listening;
  }

  /** Sends an IPC message to the running process. */
  send(message: object): void {
    this.#process?.send(message);
  }

  /** Suspends the process. Its connections stay open. */
  pause(): void {
    if (this.isRunning) {
      this.#process?.pause();
      this.#isPaused = true;
    }
  }

  /** Resumes a suspended process. */
  resume(): void {
    this.#process?.resume();
    this.#isPaused = false;
  }

  /** Holds back the node's traffic to `ports`, and delays its traffic to `delay.ports`, also after a restart. */
  cutFrom(
    ports: readonly number[],
    delay: { readonly ports: readonly number[]; readonly ms: number } = { ports: [], ms: 0 },
  ): void {
    this.#faults = { ports, delay };
    this.#sendFaults();
  }

  #sendFaults(): void {
    if (this.isRunning && this.#faults !== null) {
      this.send({ type: "cut", ...this.#faults } satisfies CutMessage);
    }
  }

  /** Sends a signal and waits for the process to exit. */
  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<NodeExit | null> {
    return this.#process === null ? null : this.#process.kill(signal);
  }

  /** Stops the process gracefully, and kills it after `timeoutMs`. */
  async stop(timeoutMs: number): Promise<NodeExit | null> {
    return this.#process === null ? null : this.#process.stop(timeoutMs);
  }

  /** Stops the process with `signal` if it is running, and starts it again. */
  async restart(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    if (this.isRunning) {
      await this.kill(signal);
    }
    await this.start();
  }
}
