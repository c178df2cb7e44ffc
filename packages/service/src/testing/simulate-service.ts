import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isPromise } from "@dt/codec/internal";
import type { AsyncStateMachine, Logger, StateMachine } from "@dt/raft";
import {
  type SimRandom,
  type SimulatedCommand,
  simulateStateMachine,
  type SimulationReport,
} from "@dt/raft/testing";
import { commandOf } from "../definition/description.ts";
import type { Method, ReplicatedService } from "../definition/service.ts";
import { encodeValue, readInput } from "../definition/values.ts";
import { checker, FAILED, INPUT, MethodError } from "../errors.ts";
import { MemoryBackend } from "../memory/memory-backend.ts";
import { capabilitiesOf } from "../replica/capabilities.ts";
import { openReplica } from "../replica/open-replica.ts";
import { encodeWrite, type Entry, failureOf, type Replica, UPGRADE } from "../replica/replica.ts";

/** A write of a service: its name, its input, and optionally the caller. */
export type SimulatedWrite<S extends ReplicatedService> = {
  [Name in keyof S["methods"]]: S["methods"][Name] extends Method<infer Input>
    ? readonly [method: Name, input: Input, caller?: string]
    : never;
}[keyof S["methods"]];

/** The load of `simulateService`. */
export interface ServiceWorkload<S extends ReplicatedService> {
  /** Determines the writes and the faults, so a failure can be reproduced. */
  readonly seed: number;
  /** Generates the next write. It must use only `random` for randomness. Its input must pass a synchronous schema. */
  readonly write: (random: SimRandom) => SimulatedWrite<S>;
}

/**
 * Runs one shard of a service on three nodes in this process, in virtual time, with crashes, power failures, partitions and
 * snapshots. Rejects if the replicas differ, or if their state is not that of one node that applied every committed write
 * once. Also rejects if a method throws an unexpected error, or breaks a rule for state in memory. Run it with many seeds.
 */
export async function simulateService<S extends ReplicatedService>(
  service: S,
  { seed, write }: ServiceWorkload<S>,
): Promise<SimulationReport> {
  const run = new Run(service);
  const workload = {
    command: (random: SimRandom) =>
      run.command(() => write(random) as readonly [string, unknown, string?]),
    state: (machine: StateMachine) => (run.digest = run.replicaOf(machine).digest(Infinity)),
  };
  try {
    const report = await simulateStateMachine(
      seed,
      service.state === "sqlite"
        ? {
            ...workload,
            open: (directory) => run.open(directory),
            close: (machine) => run.replicaOf(machine).close(),
          }
        : { ...workload, create: () => run.open("") },
    );
    await run.replay();
    return report;
  } finally {
    run.throwFirstError();
  }
}

class Run {
  /** The digest of the replicas at the end. */
  digest = "";
  readonly #service: ReplicatedService;
  readonly #replicas = new Map<StateMachine, Replica>();
  /** Every entry that a replica has applied, by index. Each acknowledged write is among them. */
  readonly #entries = new Map<number, Entry>();
  #error: Error | null = null;
  readonly #logger: Logger = {
    debug() {},
    info() {},
    warn() {},
    error: (facts, message) => {
      const { method, problem, err } = facts as {
        method?: string;
        problem?: string;
        err?: unknown;
      };
      this.#error ??= new MethodError(FAILED, problem ?? `${method}: ${message}`, { cause: err });
    },
  };

  constructor(service: ReplicatedService) {
    this.#service = service;
  }

  replicaOf(machine: StateMachine): Replica {
    return this.#replicas.get(machine) as Replica;
  }

  open(directory: string): StateMachine {
    const replica = openReplica(this.#service, 0, () => directory, this.#logger);
    if (replica.backend instanceof MemoryBackend) {
      replica.backend.isStrict = true;
    }
    const machine: StateMachine = {
      ...replica.stateMachine,
      applyBatch: (entries, results) => {
        while (entries.next()) {
          const { index, bizType, timestampMs, start, end } = entries;
          const buf = Buffer.from(entries.buf.subarray(start, end));
          this.#entries.set(index, { index, bizType, timestampMs, buf, start: 0, end: buf.length });
          const result = replica.apply(entries);
          const failure = bizType === UPGRADE ? failureOf(result) : null;
          this.#error ??=
            failure && new MethodError(FAILED, `a migration failed with ${failure.join(": ")}`);
          results.push(result);
        }
      },
    };
    this.#replicas.set(machine, replica);
    return machine;
  }

  /** Proposes the upgrade until it is committed, as a leader does, and then the user's writes. */
  command(next: () => readonly [string, unknown, string?]): SimulatedCommand {
    if (this.#entries.size === 0) {
      return {
        bizType: UPGRADE,
        payload: Buffer.from(JSON.stringify(capabilitiesOf(this.#service, 0))),
      };
    }
    const [name, given, caller = "anonymous:"] = next();
    const method = this.#service.methods[name];
    checker.reject(
      method?.kind === "write" ? [] : [`write: ${name} is not a write of ${this.#service.name}`],
    );
    const body = Buffer.from(encodeValue(given, "the input", INPUT));
    const input = readInput((method as Method).schema, body, 0, body.length);
    checker.reject(isPromise(input) ? [`write: the schema of ${name} is asynchronous`] : []);
    const payload = encodeWrite(caller, encodeValue(input, "the schema's output", INPUT));
    return { bizType: commandOf(this.#service.name, name, method as Method), payload };
  }

  /** Applies the committed entries to a new replica, without faults, and compares it with the others. */
  async replay(): Promise<void> {
    const directory = mkdtempSync(join(tmpdir(), "dt-sim-"));
    const replica = this.replicaOf(this.open(directory));
    try {
      const { store } = replica.stateMachine as AsyncStateMachine<Buffer>;
      await store?.begin?.();
      [...this.#entries.values()]
        .toSorted((a, b) => a.index - b.index)
        .forEach((entry) => replica.apply(entry));
      await store?.commit(new Map());
      if (replica.digest(Infinity) !== this.digest) {
        throw new MethodError(
          FAILED,
          "the replicas differ from one that applied every committed write once",
        );
      }
    } finally {
      replica.close();
      rmSync(directory, { recursive: true, force: true });
    }
  }

  /** An error of the service explains more than the difference that it caused. */
  throwFirstError(): void {
    if (this.#error !== null) {
      throw this.#error;
    }
  }
}
