// For scenarios that run in one client process, so that they can mix client calls and faults.
// Each promise here settles in that process. `world.sleep` and `settle` would leave it.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect, isDeepStrictEqual } from "node:util";
import { RaftClient } from "@dt/raft";
import { Cluster } from "../../src/cluster-sim/cluster/cluster.ts";
import type { CommandResult } from "../../src/cluster-sim/cluster/command.ts";
import { PLAIN_LAYOUT, type Layout } from "../../src/cluster-sim/cluster/layout.ts";
import { PORT, type Machine } from "../../src/cluster-sim/cluster/machine.ts";
import { install } from "../../src/cluster-sim/operator/nodes.ts";
import { current } from "../../src/cluster-sim/runtime/context.ts";
import { between, CUT } from "../../src/cluster-sim/runtime/network.ts";
import { KILLED } from "../../src/cluster-sim/runtime/sim-process.ts";
import type { World } from "../../src/cluster-sim/runtime/world.ts";

/** The deadline of calls and waits, in virtual time. */
export const TIMEOUT_MS = 60_000;

/** Returns a scenario that installs a cluster and runs `script`. */
export function scripted(
  script: (cluster: ScriptedCluster) => Promise<void>,
  layout: Partial<Layout> = {},
): (world: World) => Promise<void> {
  return async (world) => {
    const cluster = new ScriptedCluster(world, { ...PLAIN_LAYOUT, ...layout });
    await install(cluster, world.random("install"));
    await cluster.program(() => script(cluster));
  };
}

/** Polls until `probe` returns something other than `false`, `null` or `undefined`. */
export async function until<T>(
  what: string | (() => string),
  probe: () => T | false | null | undefined | Promise<T | false | null | undefined>,
  timeoutMs: number = TIMEOUT_MS,
): Promise<T> {
  const startMs = performance.now();
  for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs = performance.now() - startMs) {
    const value = await probe();
    if (value !== false && value !== null && value !== undefined) {
      return value;
    }
    await sleep(20 + waitedMs / 10);
  }
  throw new Error(`timed out waiting for: ${typeof what === "string" ? what : what()}`);
}

/** Polls until `read` returns the expected value, also if it throws meanwhile. */
export async function untilEqual(read: () => unknown, expected: unknown): Promise<void> {
  let last: unknown;
  await until(
    () => `${inspect(expected)} instead of ${inspect(last)}`,
    async () => {
      last = await Promise.resolve()
        .then(read)
        .catch((error: unknown) => error);
      return isDeepStrictEqual(last, expected);
    },
  );
}

/** Awaits a promise that settles outside the current process, and continues inside it. */
export async function inProcess<T>(promise: Promise<T>): Promise<T> {
  const process = current();
  try {
    return await promise;
  } finally {
    await new Promise<void>((resolve) => void process.after(0, resolve));
  }
}

/** Compares the whole value of a key. `partialDeepStrictEqual` would accept a longer one. */
export function assertValue(node: object | null, text: string): void {
  assert.equal(node !== null && "value" in node ? String(node.value) : node, text);
}

export class ScriptedNode {
  readonly machine: Machine;
  readonly host: string;
  readonly port: number = PORT;
  readonly #cluster: Cluster;
  #log = "";

  constructor(cluster: Cluster, machine: Machine) {
    this.#cluster = cluster;
    this.machine = machine;
    this.host = machine.name;
    const { program } = machine;
    machine.program = () => {
      const { onOutput } = current();
      current().onOutput = (text) => {
        this.#log += text;
        onOutput(text);
      };
      return program();
    };
  }

  get nodeId(): number {
    return this.machine.nodeId;
  }

  /** Starts the server, and waits until it logs this message. */
  async start(message: string = "serving"): Promise<void> {
    this.#log = "";
    this.#cluster.start(this.machine);
    await this.untilLogged(message);
  }

  /** Considers the messages since the last call of `start`. */
  async untilLogged(message: string): Promise<void> {
    await until(`${this.host} logs "${message}"`, () => this.#log.includes(`"msg":"${message}"`));
  }

  stop(): Promise<void> {
    return inProcess(this.machine.stop());
  }

  /** The server stays down until `start`. */
  kill(): Promise<void> {
    this.#cluster.world.tell(`kill ${this.host}`);
    this.machine.process?.exit(KILLED);
    return inProcess(this.machine.stop());
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  pause(): void {
    this.#cluster.world.tell(`pause ${this.host}`);
    this.machine.process?.pause();
  }

  resume(): void {
    this.#cluster.world.tell(`resume ${this.host}`);
    this.machine.process?.resume();
  }
}

export class ScriptedCluster extends Cluster {
  readonly nodes: ScriptedNode[] = [];

  override addMachine(): Machine {
    const machine = super.addMachine();
    this.nodes.push(new ScriptedNode(this, machine));
    return machine;
  }

  node(nodeId: number): ScriptedNode {
    return this.nodes.find((node) => node.nodeId === nodeId) ?? assert.fail(`no node ${nodeId}`);
  }

  /** A client that knows the nodes that exist now. It ends with the scenario. */
  client(): RaftClient {
    return new RaftClient({ endpoints: this.endpoints, timeoutMs: TIMEOUT_MS });
  }

  /** Starts a node that waits to be added. */
  async startJoining(): Promise<ScriptedNode> {
    const node = this.node(this.addMachine().nodeId);
    await node.start();
    return node;
  }

  /** Runs a `dt` command once, by default on the operator's terminal. */
  run(line: string, node?: ScriptedNode): Promise<CommandResult> {
    return inProcess(this.dt(line, node?.machine));
  }

  /** Cuts the links between two sets of nodes until the result is called. */
  cut(some: readonly ScriptedNode[], others: readonly ScriptedNode[]): () => void {
    const names = [some, others].map((nodes) => nodes.map(({ host }) => host).join());
    this.world.tell(`cut ${names.join(" from ")}`);
    return this.world.network.impair(between(machinesOf(some), machinesOf(others)), CUT);
  }
}

export function machinesOf(nodes: readonly ScriptedNode[]): Machine[] {
  return nodes.map(({ machine }) => machine);
}
