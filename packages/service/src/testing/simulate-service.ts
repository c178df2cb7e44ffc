import type { RaftGroup, StateMachine } from "@dt/raft";
import { type SimRandom, simulateStateMachine, type SimulationReport } from "@dt/raft/testing";
import type { SimulatedCluster, SimulationDriver } from "@dt/raft/testing/internal";
import type { Method, ReplicatedService } from "../definition/service.ts";
import { checker } from "../errors.ts";
import { Fit } from "../replica/capabilities.ts";
import { type NextCall, SimulatedClient } from "./simulated-client.ts";
import { SimulatedReplicas } from "./simulated-replicas.ts";

const CLIENTS = 5;

/** A call of a service: the method's name, its input, and optionally the caller. */
export type SimulatedWrite<S extends ReplicatedService> = {
  [Name in keyof S["methods"]]: S["methods"][Name] extends Method<infer Input>
    ? readonly [method: Name, input: Input, caller?: string]
    : never;
}[keyof S["methods"]];

type CallOfAny<Later extends ReplicatedService> = Later extends unknown
  ? SimulatedWrite<Later>
  : never;

/** The load of `simulateService`. */
export interface ServiceWorkload<
  S extends ReplicatedService,
  Later extends readonly ReplicatedService[] = [],
> {
  /** Determines the calls and the faults, so a failure can be reproduced. */
  readonly seed: number;
  /** Generates the next write. It must use only `random` for randomness. Its input must pass a synchronous schema. */
  readonly write: (random: SimRandom) => SimulatedWrite<S> | CallOfAny<Later[number]>;
  /** Generates the next read, in the same way. A read that throws an unexpected error fails the run, so it can check an invariant. Default: none. */
  readonly read?: ((random: SimRandom) => SimulatedWrite<S> | CallOfAny<Later[number]>) | undefined;
  /**
   * The versions that follow the first one. Each is deployed node by node during the faults, sometimes after a canary that is
   * withdrawn. List an earlier version again to roll back. Only the migrations of the last version must succeed. Default: none.
   */
  readonly deploys?: Later | undefined;
}

/**
 * Runs a service as one shard with all keys, on three nodes in this process, in virtual time, with crashes, power failures, partitions, snapshots
 * and deploys. Rejects if the replicas differ or stop, if a write is lost or applied twice, or if a read is stale. Also rejects if a
 * method throws an unexpected error, or stores what a snapshot cannot hold. Timers run during the faults, which last at least 20
 * seconds of virtual time, and must neither fail nor stay due. `timerRuns` counts their writes. Run it with many seeds.
 */
export async function simulateService<
  S extends ReplicatedService,
  const Later extends readonly ReplicatedService[] = [],
>(
  service: S,
  { seed, write, read, deploys }: ServiceWorkload<S, Later>,
): Promise<SimulationReport & { readonly timerRuns: number }> {
  const versions = [service, ...(deploys ?? [])];
  const run = new Run(
    versions,
    checked(versions, "write", write),
    read && checked(versions, "read", read),
  );
  const { replicas, history } = run;
  const shared = {
    driver: run,
    command: () => ({ payload: Buffer.alloc(0) }),
    state: (machine: StateMachine) => replicas.of(machine).replica.digest(Infinity),
  };
  try {
    const report = await simulateStateMachine(
      seed,
      service.state === "sqlite"
        ? {
            ...shared,
            open: (directory) => run.open(directory),
            close: (machine) => replicas.of(machine).replica.close(),
          }
        : { ...shared, create: () => run.open(null) },
    );
    const applied = replicas.writes.size;
    if (applied < history.answered || applied > history.answered + history.unknown) {
      replicas.fail(`${history.answered} writes were acknowledged, but ${applied} were applied`);
    }
    return { ...report, writes: history.answered, timerRuns: replicas.timerRuns.size };
  } finally {
    run.throwFirstError();
  }
}

/** Makes the generator reject a method that no version has. */
function checked(
  versions: readonly ReplicatedService[],
  kind: "write" | "read",
  next: (random: SimRandom) => unknown,
): NextCall {
  return (random) => {
    const call = next(random) as ReturnType<NextCall>;
    const isKnown = versions.some(({ methods }) => methods[call[0]]?.kind === kind);
    checker.reject(isKnown ? [] : [`${kind}: ${call[0]} is not a ${kind} of ${versions[0]?.name}`]);
    return call;
  };
}

/** Runs the clients, and deploys the versions as an operator does. */
class Run implements SimulationDriver<StateMachine> {
  readonly replicas: SimulatedReplicas;
  readonly history = { answered: 0, unknown: 0, index: 0 };
  readonly #deploys: number;
  readonly #write: NextCall;
  readonly #read: NextCall | undefined;
  /** The deploy with which each node starts next. */
  readonly #installed = new Map<number, number>();
  #clients: SimulatedClient[] = [];
  #starting = 0;
  #cluster: SimulatedCluster<StateMachine> | null = null;

  constructor(versions: readonly ReplicatedService[], write: NextCall, read: NextCall | undefined) {
    this.replicas = new SimulatedReplicas(versions);
    this.#deploys = versions.length;
    this.#write = write;
    this.#read = read;
  }

  onStart(nodeId: number): void {
    this.#starting = nodeId;
  }

  open(directory: string | null): StateMachine {
    return this.replicas.open(this.#installed.get(this.#starting) ?? 0, directory);
  }

  onOpened(machine: StateMachine, group: RaftGroup): void {
    this.replicas.start(machine, group as RaftGroup<Buffer>);
  }

  onLeading(machine: StateMachine, term: number | null): void {
    const { running } = this.replicas.of(machine);
    running?.shard.onLeading(term);
    running?.timers.onLeading(this.#cluster?.isCalm() === true ? null : term);
  }

  /** It is called after the faults. The timers stop then, because the final comparison needs a state that does not change. */
  isIdle(): boolean {
    const timers = (this.#cluster?.nodeIds ?? []).flatMap((nodeId) => {
      const machine = this.#cluster?.machineOf(nodeId);
      return (machine && this.replicas.of(machine).running?.timers) ?? [];
    });
    timers.forEach((each) => each.onLeading(null));
    return (
      !this.#clients.some(({ isBusy }) => isBusy) && !timers.some(({ isWriting }) => isWriting)
    );
  }

  /** A majority may apply a corrected migration before the last node has its text. That node is the next to be restarted. */
  mayStop(machine: StateMachine): boolean {
    const { deploy, replica, running } = this.replicas.of(machine);
    return (
      replica.progress.hasEffects && deploy < (this.#installed.get(running?.group.nodeId ?? 0) ?? 0)
    );
  }

  async play(cluster: SimulatedCluster<StateMachine>): Promise<void> {
    const { replicas, history } = this;
    this.#cluster = cluster;
    const parts = { cluster, replicas, history, write: this.#write, read: this.#read };
    this.#clients = Array.from({ length: CLIENTS }, () => new SimulatedClient(parts));
    for (const client of this.#clients) {
      client.run().catch((error: unknown) => (replicas.error ??= error as Error));
    }
    for (let deploy = 1; deploy < this.#deploys; deploy++) {
      await this.#untilUpgraded(cluster, deploy - 1);
      await this.#deploy(cluster, deploy);
    }
    if (this.#deploys > 1) {
      await this.#untilUpgraded(cluster, this.#deploys - 1);
    }
  }

  /** An error of the service explains more than the difference that it caused. */
  throwFirstError(): void {
    if (this.replicas.error !== null) {
      throw this.replicas.error;
    }
  }

  async #deploy(cluster: SimulatedCluster<StateMachine>, deploy: number): Promise<void> {
    const { random, nodeIds } = cluster;
    if (random.chance(0.5)) {
      const canary = random.pick(nodeIds);
      await this.#restart(cluster, canary, deploy);
      await this.#restart(cluster, canary, deploy - 1);
    }
    const first = random.int(0, nodeIds.length - 1);
    for (const [at, nodeId] of [...nodeIds.slice(first), ...nodeIds.slice(0, first)].entries()) {
      if (at === 1) {
        // From now on, the last node also starts the new version after a crash.
        nodeIds.forEach((id) => this.#installed.set(id, deploy));
      }
      await this.#restart(cluster, nodeId, deploy);
    }
  }

  /** Restarts a node with a version, waits until it has caught up, and offers it the leadership. */
  async #restart(
    cluster: SimulatedCluster<StateMachine>,
    nodeId: number,
    deploy: number,
  ): Promise<void> {
    this.#installed.set(nodeId, deploy);
    await cluster.restart(nodeId);
    const { index } = this.history;
    await this.#until(cluster, () => {
      const machine = cluster.machineOf(nodeId);
      return machine !== null && this.replicas.of(machine).replica.progress.index >= index;
    });
    // Most faults of a deploy show only while the new version leads the old one.
    for (const id of cluster.nodeIds) {
      cluster.run(id, (machine) => {
        // Only the leader can transfer, and a fault may prevent it.
        this.replicas
          .of(machine)
          .running?.group.transferLeadership(nodeId)
          .catch(() => {});
      });
    }
    await cluster.sleep(cluster.random.between(0.2, 3) * cluster.electionMs);
  }

  /** Waits until every node has applied the upgrade of a version, or the upgrade has failed, and then lets the version serve. */
  async #untilUpgraded(cluster: SimulatedCluster<StateMachine>, deploy: number): Promise<void> {
    const isUpgraded = (nodeId: number): boolean => {
      const machine = cluster.machineOf(nodeId);
      const progress = machine === null ? null : this.replicas.of(machine).replica.progress;
      return progress !== null && (progress.fit === Fit.older || progress.pending().length === 0);
    };
    await this.#until(
      cluster,
      () => this.replicas.failedDeploys.has(deploy) || cluster.nodeIds.every(isUpgraded),
    );
    const goal = this.history.answered + this.history.unknown + 10 * CLIENTS;
    await this.#until(cluster, () => this.history.answered + this.history.unknown >= goal);
  }

  async #until(cluster: SimulatedCluster<StateMachine>, isDone: () => boolean): Promise<void> {
    do {
      await cluster.sleep(cluster.random.between(0.2, 2) * cluster.electionMs);
      this.throwFirstError();
    } while (!isDone());
  }
}
