import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Message } from "../../src/core/message.ts";
import { KNOWN_LEVEL } from "../../src/entry/level-payload.ts";
import type { SessionKey } from "../../src/entry/session-prefix.ts";
import { RaftError } from "../../src/errors.ts";
import { MemorySnapshotStore } from "../../src/log/memory-snapshot-store.ts";
import { resolveGroupOptions } from "../../src/node/group-options.ts";
import type { RaftGroup } from "../../src/node/raft-group.ts";
import { asAsync, type Proposal, type StateMachine } from "../../src/node/state-machine.ts";
import { BrokenRule } from "../../src/transport/typed/object-replica.ts";
import { DriftingClock } from "../sim/runtime/drifting-clock.ts";
import { EventQueue } from "../sim/runtime/event-queue.ts";
import { ensure } from "../sim/runtime/sim-failure.ts";
import { GOOD_LINK, SimNetwork } from "../sim/network/sim-network.ts";
import { SimRandom } from "../sim/runtime/sim-random.ts";
import { SimTrace } from "../sim/runtime/sim-trace.ts";
import { onSimDisk } from "./member-storage.ts";
import { SimHost } from "./sim-host.ts";
import { SimulatedStore } from "./simulated-store.ts";
import type { SimulationDriver } from "./simulation-driver.ts";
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
  /** Replaces `command`. @internal */
  readonly driver?: SimulationDriver<M>;
  /** Generates the next write. It must use only `random` for randomness. */
  readonly command: (random: SimRandom) => SimulatedCommand;
  /** Returns the state that must be equal on all members, as plain values, maps and buffers, or a promise of it. */
  readonly state: (machine: M) => unknown;
}

/**
 * Like `SimulatedService`, for an `AsyncStateMachine` on its real database. The run also delays its calls, crashes inside
 * transactions and restores, and discards the commits after the last `sync`. It cannot tell whether `sync` reaches the disk.
 */
export interface SimulatedAsyncService<M extends StateMachine> extends Omit<
  SimulatedService<M>,
  "create"
> {
  /** Opens the state machine of a new process. Each member has a temporary directory, which survives its crashes. */
  readonly open: (directory: string) => M | Promise<M>;
  /** Closes the database after a crash or the run. It must not commit an open transaction. */
  readonly close: (machine: M) => unknown;
}

/** The counters of a `simulateStateMachine` run. */
export interface SimulationReport {
  /** Writes that were acknowledged. */
  readonly writes: number;
  readonly crashes: number;
  /** Snapshots that were restored. */
  readonly restores: number;
  /** With a `SimulatedAsyncService`: crashes in which a store lost commits. */
  readonly rollbacks?: number;
}

const IDS = [1, 2, 3];
const ELECTION_MS = 500;
/** Time under load and faults. */
const LOAD_MS = 40 * ELECTION_MS;
/** The longest time for which a driver may extend the faults. */
const DRIVER_MS = 2000 * ELECTION_MS;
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

/** Without entries in memory, a member that was down soon needs a snapshot. */
const STORE_OPTIONS = resolveGroupOptions({ ...OPTIONS, tailBytes: 1 });

/**
 * Runs a state machine on three members in virtual time, with load, crashes, power failures, stalls, partitions and
 * snapshots that `seed` determines. Rejects if the state machine throws, if a command of `createStateMachine` stores what a snapshot cannot
 * hold, if two members return different results for
 * an entry, or if their states differ at the end or after a restart. Run it with many seeds.
 */
export async function simulateStateMachine<M extends StateMachine>(
  seed: number,
  service: SimulatedService<M> | SimulatedAsyncService<M>,
): Promise<SimulationReport> {
  const simulation = new Simulation<M>(seed, service);
  try {
    return await simulation.play();
  } finally {
    await simulation.close();
  }
}

interface SimulatedNode<M extends StateMachine> {
  readonly id: number;
  readonly host: SimHost<unknown>;
  machine: M | null;
  store: SimulatedStore<M> | null;
}

class Simulation<M extends StateMachine> {
  readonly #service: SimulatedService<M> | SimulatedAsyncService<M>;
  /** Holds the stores, if there are any. */
  #directory: string | null = null;
  #session: SessionKey | null = null;
  #sequence = 0;
  readonly #io: { pending: Promise<void> | null } = { pending: null };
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

  constructor(seed: number, service: SimulatedService<M> | SimulatedAsyncService<M>) {
    this.#service = service;
    this.#random = new SimRandom(seed);
    const queue = this.#queue;
    const link = { ...GOOD_LINK, lossRate: 0.01 };
    this.#network = new SimNetwork(queue, this.#random.fork(), new SimTrace(), this, link);
    this.#nodes = IDS.map((id) => this.#makeNode(id));
  }

  async play(): Promise<SimulationReport> {
    this.#nodes.forEach((node) => this.#start(node));
    const isPlayed = this.#startLoad();
    this.#strike();
    await this.#runUntil(this.#queue.nowMs + LOAD_MS, () => false);
    ensure(await this.#runUntil(DRIVER_MS, isPlayed), "rest", "the deploys did not complete");
    this.#isCalm = true;
    this.#network.setAllLinks(GOOD_LINK);
    this.#heal();
    const state = await this.#restingState();
    this.#nodes.forEach((node) => this.#crash(node));
    this.#heal();
    const restarted = await this.#restingState();
    ensure(isDeepStrictEqual(state, restarted), "state", "the state changed after a restart");
    const report = {
      writes: this.#writes,
      crashes: this.#crashes,
      restores: this.#registry.restores,
    };
    const rollbacks = this.#nodes.reduce((sum, { store }) => sum + (store?.rollbacks ?? 0), 0);
    return this.#directory === null ? report : { ...report, rollbacks };
  }

  async close(): Promise<void> {
    if (this.#directory !== null) {
      this.#nodes.forEach((node) => this.#crash(node));
      await this.#awaitStores();
      rmSync(this.#directory, { recursive: true, force: true });
    }
  }

  deliver(message: Message): void {
    this.#nodes[message.to - 1]?.host.receive(message);
  }

  unreachable(from: number, to: number): void {
    this.#nodes[from - 1]?.host.unreachable(to);
  }

  /** Returns whether the faults may end. */
  #startLoad(): () => boolean {
    const { driver } = this.#service;
    if (driver === undefined) {
      this.#write();
      return () => true;
    }
    const nodeOf = (id: number): SimulatedNode<M> => this.#nodes[id - 1] as SimulatedNode<M>;
    const machineOf = (id: number): M | null =>
      nodeOf(id).host.group === null ? null : nodeOf(id).machine;
    let isPlayed = false;
    driver
      .play({
        nodeIds: IDS,
        random: this.#random.fork(),
        electionMs: ELECTION_MS,
        isCalm: () => this.#isCalm,
        sleep: (ms) => this.#sleep(ms),
        machineOf,
        run: (id, work) =>
          nodeOf(id).host.run(() => {
            const machine = machineOf(id);
            if (machine !== null) {
              work(machine);
            }
          }),
        restart: (id) => this.#restart(nodeOf(id)),
      })
      .then(
        () => (isPlayed = true),
        (error: unknown) => this.#fail(error),
      );
    return () => isPlayed;
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#queue.after(ms, resolve));
  }

  async #restart(node: SimulatedNode<M>): Promise<void> {
    const { host } = node;
    const { group } = host;
    const close = async (): Promise<boolean> => {
      await new Promise<void>((resolve) => host.run(resolve));
      // A follower has nothing to transfer.
      await group?.transferLeadership().catch(() => {});
      await group?.snapshotBeforeClose(ELECTION_MS);
      return group !== null && group === host.group;
    };
    const isClean = await Promise.race([close(), this.#sleep(20 * ELECTION_MS).then(() => false)]);
    host.crash();
    node.store?.stop(isClean);
    await this.#sleep(this.#random.between(0.1, 2) * ELECTION_MS);
    if (!host.isUp) {
      this.#start(node);
    }
  }

  #makeNode(id: number): SimulatedNode<M> {
    const queue = this.#queue;
    const random = this.#random;
    const storage = onSimDisk({ nodeId: id, queue, random: random.fork(), syncMaxMs: 5 });
    const service = this.#service;
    const takesSnapshots = !("create" in service) || service.create().takeSnapshot !== undefined;
    const host = new SimHost<unknown>({
      id,
      ids: IDS,
      queue,
      clock: new DriftingClock(queue, random.between(0, 1e6), random.between(0.99, 1.01)),
      storage,
      seed: random.bits(),
      send: (message) => this.#network.send(message),
      snapshots: takesSnapshots ? new MemorySnapshotStore() : undefined,
      inspect:
        service.driver &&
        ((to, request, respond) =>
          this.#network.carry(id, to, () =>
            this.#nodes[to - 1]?.host.inspect(request, (reply) =>
              this.#network.carry(to, id, () => respond(reply)),
            ),
          )),
    });
    const node: SimulatedNode<M> = { id, host, machine: null, store: null };
    if (!("create" in service)) {
      this.#directory ??= mkdtempSync(join(tmpdir(), "dt-sim-"));
      node.store = new SimulatedStore({
        directory: join(this.#directory, String(id)),
        random: random.fork(),
        io: this.#io,
        open: (directory) => {
          service.driver?.onStart(id);
          return service.open(directory);
        },
        close: (machine) => service.close(machine),
        sleep: (ms) => host.sleep(ms),
        isCalm: () => this.#isCalm,
        crash: () => {
          this.#crash(node);
          queue.after(random.between(0.1, 3) * ELECTION_MS, () => this.#heal());
        },
        onError: (error) => this.#fail(error),
      });
    }
    return node;
  }

  #start(node: SimulatedNode<M>): void {
    const { driver } = this.#service;
    const run = (machine: StateMachine): void => {
      const own = node.machine as M;
      const hooks = driver && {
        onOpened: (group: RaftGroup) => driver.onOpened(own, group),
        onLeading: (term: number | null) => driver.onLeading(own, term),
      };
      this.#registry.watch(node.id, machine);
      node.host
        .start(machine, node.store === null ? OPTIONS : STORE_OPTIONS, {
          ...hooks,
          assumedLevel: KNOWN_LEVEL,
        })
        .catch((error: unknown) => this.#fail(error));
    };
    if ("create" in this.#service) {
      driver?.onStart(node.id);
      node.machine = this.#service.create();
      ensure(
        asAsync(node.machine) === null,
        "store",
        "an asynchronous state machine needs open and close instead of create",
      );
      run(node.machine);
    } else {
      node.store?.start((machine) => {
        node.machine = node.store?.machine ?? null;
        run(machine);
      });
    }
  }

  #fail(error: unknown): void {
    this.#failure ??= error instanceof Error ? error : new Error(String(error));
  }

  #crash({ host, store }: SimulatedNode<M>): void {
    this.#crashes++;
    host.crash();
    store?.stop();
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
    const command = this.#service.command(this.#random);
    const asked = this.#nodes[this.#leaderGuess - 1];
    const guess = (): void => void (this.#leaderGuess = this.#random.pick(IDS));
    if (asked?.host.group === null) {
      guess();
    }
    asked?.host.run(() =>
      this.#propose(asked.host.group, command, {
        succeed: (result) => {
          const { cause } = Object(result) as ErrorOptions;
          this.#writes++;
          if (cause instanceof BrokenRule) {
            this.#fail(cause);
          }
        },
        fail: guess,
      }),
    );
    this.#queue.after(this.#random.between(0, ELECTION_MS / 10), () => {
      if (!this.#isCalm) {
        this.#write();
      }
    });
  }

  /** With a store, half of the writes are session calls. Each ends a call of `applyBatch` in the middle of a transaction. */
  #propose(
    group: RaftGroup | null,
    { payload, bizType = 0 }: SimulatedCommand,
    proposal: Proposal<unknown>,
  ): void {
    const propose = (): void => group?.propose(bizType, payload, 0, payload.length, proposal);
    if (
      this.#directory === null ||
      group?.stateMachine.encodeResult === undefined ||
      this.#random.chance(0.5)
    ) {
      propose();
    } else if (this.#session === null) {
      group.openSession(1n, {
        succeed: (key) => void (this.#session = key),
        fail: (error) => proposal.fail(error),
      });
    } else {
      const sequence = ++this.#sequence;
      group.inSession({ ...this.#session, sequence, answered: sequence }, propose, proposal);
    }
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
    const states = await Promise.all(
      this.#nodes.map(async ({ machine }) =>
        machine === null ? null : copyOf(await this.#service.state(machine)),
      ),
    );
    const other = states.findIndex((state) => !isDeepStrictEqual(state, states[0]));
    ensure(other < 0, "state", () => `nodes 1 and ${other + 1} hold different states`);
    return states[0];
  }

  #isAtRest(): boolean {
    const all = this.#nodes.map(({ host }) => host.group?.status());
    const leader = all.find((status) => status?.role === "leader");
    const isApplied =
      leader !== undefined && all.every((status) => status?.appliedIndex === leader.lastIndex);
    return isApplied && this.#service.driver?.isIdle() !== false;
  }

  /** Runs until `isDone`. Returns false on timeout. */
  async #runUntil(endMs: number, isDone: () => boolean): Promise<boolean> {
    if (this.#directory !== null) {
      await this.#awaitStores();
      this.#check();
    }
    while (!isDone()) {
      if (this.#queue.nextAtMs > endMs) {
        return false;
      }
      this.#queue.runNext();
      // Drain all promise callbacks that follow from the event.
      await new Promise((resolve) => setImmediate(resolve));
      await this.#awaitStores();
      this.#check();
    }
    return true;
  }

  async #awaitStores(): Promise<void> {
    while (this.#io.pending !== null) {
      await this.#io.pending;
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  #check(): void {
    for (const node of this.#nodes) {
      const stopped = node.host.group?.stopped ?? null;
      if (stopped !== null && this.#service.driver?.mayStop(node.machine as M) === true) {
        this.#crash(node);
      } else {
        this.#failure ??= stopped;
      }
    }
    if (this.#failure !== null) {
      const { cause } = this.#failure;
      throw this.#failure instanceof RaftError && cause instanceof Error ? cause : this.#failure;
    }
  }
}
