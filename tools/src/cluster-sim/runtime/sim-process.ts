import { EventEmitter } from "node:events";
import type { SimEvent, SimRandom } from "@dt/raft/testing";
import type { OpenFile } from "./disk.ts";
import { active, switchTo } from "./context-switch.ts";
import type { Host } from "./host.ts";
import type { World } from "./world.ts";

/** The exit code after SIGKILL. */
export const KILLED = 137;

/** A process on a host. Objects of the product belong to the process that created them, and only it may call them. */
export class SimProcess {
  readonly world: World;
  readonly host: Host;
  readonly pid: number;
  readonly random: SimRandom;
  /** When its monotonic clock was 0. */
  startMs: number;
  /** The values of `modules`. */
  readonly variables: unknown[][] = [];
  readonly signals: EventEmitter = new EventEmitter();
  readonly sockets: Set<{
    readonly remotePort: number;
    release(): void;
    fail(code: string): void;
    destroy(error: Error): void;
  }> = new Set();
  readonly files: Map<number, OpenFile> = new Map();
  /** The name lookups that run or wait for a thread. */
  readonly lookups: (() => void)[] = [];
  /** Resolves with the exit code. */
  readonly exited: Promise<number>;
  /** libuv gives half of its thread pool to lookups. */
  lookupThreads = 2;
  isAlive = true;
  onOutput: (text: string) => void = (text) => this.world.log(`${this.host.name} ${text}`);
  onSend: (() => void) | null = null;
  readonly #onExit: (code: number) => void;
  #isTerminating = false;
  /** The events that became due during a pause. Null while the process runs. */
  #backlog: (() => void)[] | null = null;

  constructor(host: Host) {
    this.host = host;
    this.world = host.world;
    this.pid = this.world.nextId();
    this.random = this.world.random(`process ${this.pid}`);
    this.startMs = this.world.nowMs - this.random.between(50, 500);
    ({ promise: this.exited, resolve: this.#onExit } = Promise.withResolvers<number>());
    host.processes.add(this);
  }

  after(ms: number, action: () => void): SimEvent {
    return this.world.after(ms, () => this.deliver(action));
  }

  /** Continues the current event in this process. It must be the event's last call. */
  deliver(action: () => void): void {
    if (this.#backlog !== null) {
      this.#backlog.push(action);
    } else if (this.isAlive) {
      switchTo(this);
      action();
    }
  }

  /** Runs `work` in this process, and settles outside it. Never settles if the process ends first. */
  async run<T>(work: () => T | Promise<T>): Promise<T> {
    await new Promise<void>((resolve) => void this.after(0, resolve));
    try {
      return await work();
    } finally {
      await this.world.sleep(0);
    }
  }

  /** Reads the state of this process, as a debugger would. `read` must have no effects. */
  inspect<T>(read: () => T): T {
    const caller = active;
    switchTo(this);
    try {
      return read();
    } finally {
      switchTo(caller);
    }
  }

  pause(): void {
    this.#backlog ??= [];
  }

  /** For `frozenMs` of the pause, the monotonic clock has stopped too, as in a suspended virtual machine. */
  resume(frozenMs: number = 0): void {
    this.startMs += frozenMs;
    this.#backlog?.forEach((action) => this.after(0, action));
    this.#backlog = null;
  }

  /** Sends SIGTERM once. A second one would force the exit. */
  terminate(): void {
    if (!this.#isTerminating) {
      this.#isTerminating = true;
      this.after(0, () => this.signals.emit("SIGTERM", "SIGTERM") || this.kill());
    }
  }

  kill(): void {
    this.exit(KILLED);
  }

  exit(code: number): void {
    if (this.isAlive) {
      this.isAlive = false;
      this.host.processes.delete(this);
      this.sockets.forEach((socket) => socket.release());
      this.world.after(0, () => this.#onExit(code));
    }
  }
}
