import { isDeepStrictEqual } from "node:util";
import type { Message } from "../../src/core/message.ts";
import { RaftError } from "../../src/errors.ts";
import { MemorySnapshotStore } from "../../src/log/memory-snapshot-store.ts";
import { resolveGroupOptions } from "../../src/node/group-options.ts";
import type { StateMachine } from "../../src/node/state-machine.ts";
import { DriftingClock } from "../sim/runtime/drifting-clock.ts";
import { EventQueue } from "../sim/runtime/event-queue.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";
import { GOOD_LINK, SimNetwork } from "../sim/network/sim-network.ts";
import { SimRandom } from "../sim/runtime/sim-random.ts";
import { SimTrace } from "../sim/runtime/sim-trace.ts";
import { onSimDisk } from "./member-storage.ts";
import { SimHost } from "./sim-host.ts";
import { copyOf, ResultRegistry } from "./watch-machine.ts";

/** A write, as a request handler would propose it. */
export interface SimulatedCommand {
  readonly payload: Buffer;
  /** Default 0. */
  readonly bizType?: number;
}

/** The state machine and workload that `simulateStateMachine` runs. */
export interface SimulatedService<M extends StateMachine> {
  /** Creates an empty state machine for a new process. */
  readonly create: () => M;
  /** Generates the next write. It must use only `random` for randomness. */
  readonly command: (random: SimRandom) => SimulatedCommand;
  /** Returns the state that must be equal on all members, as plain values, maps and buffers. */
  readonly state: (machine: M) => unknown;
}

/** The counters of a `simulateStateMachine` run. */
export interface SimulationReport {
  /** Writes that were acknowledged. */
  readonly writes: number;
  readonly crashes: number;
  /** Snapshots that were restored. */
  readonly restores: number;
}

const IDS = [1, 2, 3];
const ELECTION_MS = 500;
/** Time under load and faults. */
const LOAD_MS = 40 * ELECTION_MS;
/** A group without faults must converge within this time. */
const REST_MS = 20 * ELECTION_MS;

const OPTIONS = resolveGroupOptions({
  electionTimeoutMinMs: ELECTION_MS,
  electionTimeoutMaxMs: 2 * ELECTION_MS,
  heartbeatMs: ELECTION_MS / 10,
  tickMs: ELECTION_MS / 20,
  snapshotEveryEntries: 20,
  snapshotTailEntries: 5,
});

/**
 * Runs a state machine on three members in virtual time, with load, crashes, power failures, stalls, partitions and
 * snapshots that `seed` determines. Rejects if the state machine throws, if two members return different results for
 * an entry, or if their states differ at the end or after a restart. Run it with many seeds.
 */
export async function simulateStateMachine<M extends StateMachine>(
  seed: number,
  service: SimulatedService<M>,
): Promise<SimulationReport> {
  const simulation = new Simulation<M>(seed, service);
  return simulation.play();
}

interface SimulatedNode<M> {
  readonly id: number;
  readonly host: SimHost<unknown>;
  machine: M | null;
}

class Simulation<M extends StateMachine> {
  readonly #service: SimulatedService<M>;
  readonly #random: SimRandom;
  readonly #queue = new EventQueue();
  readonly #network: SimNetwork;
  readonly #nodes: readonly SimulatedNode<M>[];
  readonly #registry = new ResultRegistry();
  #failure: Error | null = null;
  #isCalm = false;
  #leaderGuess = 1;
  #writes = 0;
  #crashes = 0;

  constructor(seed: number, service: SimulatedService<M>) {
    this.#service = service;
    this.#random = new SimRandom(seed);
    const queue = this.#queue;
    const link = { ...GOOD_LINK, lossRate: 0.01 };
    this.#network = new SimNetwork(queue, this.#random.fork(), new SimTrace(), this, link);
    this.#nodes = IDS.map((id) => this.#makeNode(id));
  }

  async play(): Promise<SimulationReport> {
    this.#nodes.forEach((node) => this.#start(node));
    this.#write();
    this.#strike();
    await this.#runUntil(this.#queue.nowMs + LOAD_MS, () => false);
    this.#isCalm = true;
    this.#network.setAllLinks(GOOD_LINK);
    this.#heal();
    const state = await this.#restingState();
    this.#nodes.forEach((node) => this.#crash(node));
    this.#heal();
    const restarted = await this.#restingState();
    ensure(isDeepStrictEqual(state, restarted), "state", "the state changed after a restart");
    return { writes: this.#writes, crashes: this.#crashes, restores: this.#registry.restores };
  }

  deliver(message: Message): void {
    this.#nodes[message.to - 1]?.host.receive(message);
  }

  unreachable(from: number, to: number): void {
    this.#nodes[from - 1]?.host.unreachable(to);
  }

  #makeNode(id: number): SimulatedNode<M> {
    const queue = this.#queue;
    const random = this.#random;
    const storage = onSimDisk({ nodeId: id, queue, random: random.fork(), syncMaxMs: 5 });
    const takesSnapshots = this.#service.create().takeSnapshot !== undefined;
    const host = new SimHost<unknown>({
      id,
      ids: IDS,
      queue,
      clock: new DriftingClock(queue, random.between(0, 1e6), random.between(0.99, 1.01)),
      storage,
      seed: random.bits(),
      send: (message) => this.#network.send(message),
      snapshots: takesSnapshots ? new MemorySnapshotStore() : undefined,
    });
    return { id, host, machine: null };
  }

  #start(node: SimulatedNode<M>): void {
    const machine = this.#service.create();
    this.#registry.watch(node.id, machine);
    node.machine = machine;
    node.host.start(machine, OPTIONS).catch((error: unknown) => {
      this.#failure ??= error instanceof Error ? error : new Error(String(error));
    });
  }

  #crash({ host }: SimulatedNode<M>): void {
    this.#crashes++;
    host.crash();
  }

  /** Ends every fault. */
  #heal(): void {
    this.#network.heal();
    for (const node of this.#nodes) {
      node.host.resume();
      if (!node.host.isUp) {
        this.#start(node);
      }
    }
  }

  /** Proposes one write and schedules the next. */
  #write(): void {
    const { payload, bizType = 0 } = this.#service.command(this.#random);
    const asked = this.#nodes[this.#leaderGuess - 1];
    const guess = (): void => void (this.#leaderGuess = this.#random.pick(IDS));
    if (asked?.host.group === null) {
      guess();
    }
    asked?.host.run(() =>
      asked.host.group?.propose(bizType, payload, 0, payload.length, {
        succeed: () => void this.#writes++,
        fail: guess,
      }),
    );
    this.#queue.after(this.#random.between(0, ELECTION_MS / 10), () => {
      if (!this.#isCalm) {
        this.#write();
      }
    });
  }

  /** Schedules a temporary fault, and then the next one. */
  #strike(): void {
    const random = this.#random;
    this.#queue.after(random.between(1, 4) * ELECTION_MS, () => {
      if (this.#isCalm) {
        return;
      }
      const victim = random.pick(this.#nodes);
      switch (random.int(0, 2)) {
        case 0:
          this.#crash(victim);
          break;
        case 1:
          victim.host.pause();
          break;
        default:
          this.#network.cut(
            [victim.id],
            IDS.filter((id) => id !== victim.id),
          );
      }
      this.#queue.after(random.between(0.1, 3) * ELECTION_MS, () => this.#heal());
      this.#strike();
    });
  }

  /** Waits until all members have applied the same log, and returns their common state. */
  async #restingState(): Promise<unknown> {
    const isAtRest = await this.#runUntil(this.#queue.nowMs + REST_MS, () => this.#isAtRest());
    ensure(isAtRest, "rest", "the members did not converge after the faults ended");
    const states = this.#nodes.map(({ machine }) =>
      machine === null ? null : copyOf(this.#service.state(machine)),
    );
    const other = states.findIndex((state) => !isDeepStrictEqual(state, states[0]));
    ensure(other < 0, "state", () => `nodes 1 and ${other + 1} hold different states`);
    return states[0];
  }

  #isAtRest(): boolean {
    const all = this.#nodes.map(({ host }) => host.group?.status());
    const leader = all.find((status) => status?.role === "leader");
    return leader !== undefined && all.every((status) => status?.appliedIndex === leader.lastIndex);
  }

  /** Runs until `isDone`. Returns false on timeout. */
  async #runUntil(endMs: number, isDone: () => boolean): Promise<boolean> {
    while (!isDone()) {
      if (this.#queue.nextAtMs > endMs) {
        return false;
      }
      this.#queue.runNext();
      // Drain all promise callbacks that follow from the event.
      await new Promise((resolve) => setImmediate(resolve));
      this.#check();
    }
    return true;
  }

  #check(): void {
    for (const { host } of this.#nodes) {
      this.#failure ??= host.group?.stopped ?? null;
    }
    if (this.#failure !== null) {
      const { cause } = this.#failure;
      throw this.#failure instanceof RaftError && cause instanceof Error ? cause : this.#failure;
    }
  }
}
