import { messageOf } from "@dt/codec/internal";
import {
  type EntryCursor,
  type Logger,
  RaftError,
  type RaftGroup,
  type StateMachine,
} from "@dt/raft";
import { decodeValue } from "../definition/values.ts";
import type { ReplicatedService } from "../definition/service.ts";
import { FAILED, MethodError } from "../errors.ts";
import { MemoryBackend } from "../memory/memory-backend.ts";
import { DECLINED, EntryKind } from "../replica/entries.ts";
import { Replica } from "../replica/replica.ts";
import { ShardContext } from "../shard/shard-context.ts";
import { ANY_SHARD, Shard } from "../shard/shard.ts";
import { STAYS_DUE, Timers } from "../shard/timers.ts";

/** One process of a simulated member. */
export interface Process {
  /** The position of its version in the list of deploys. */
  readonly deploy: number;
  readonly replica: Replica;
  readonly logger: Logger;
  /** Null until the group has opened. */
  running: {
    readonly shard: Shard;
    readonly timers: Timers;
    readonly group: RaftGroup<Buffer>;
  } | null;
}

/** Opens the replicas of a simulation, and compares what each entry does on all of them, also after restarts and deploys. */
export class SimulatedReplicas {
  /** The first problem that was found. */
  error: Error | null = null;
  /** The indexes of the entries that have applied a client's write, and a timer's. */
  readonly writes = new Set<number>();
  readonly timerRuns = new Set<number>();
  /** The deploys whose migration has failed. */
  readonly failedDeploys = new Set<number>();
  readonly #versions: readonly ReplicatedService[];
  readonly #processes = new WeakMap<StateMachine, Process>();
  /** The checksums of the results and of the state after each entry. */
  readonly #digests = new Map<number, string>();
  #seeds = 0;

  constructor(versions: readonly ReplicatedService[]) {
    this.#versions = versions;
  }

  fail(message: string, cause?: unknown): void {
    this.error ??= new MethodError(FAILED, message, { cause });
  }

  of(machine: StateMachine): Process {
    const found = this.#processes.get(machine);
    if (found === undefined) {
      throw new Error("the state machine was not opened by this simulation");
    }
    return found;
  }

  open(deploy: number, directory: string | null): StateMachine {
    const logger = this.#loggerOf(deploy);
    const version = this.#versions[deploy] as ReplicatedService;
    const replica = new Replica(version, 0, directory, logger);
    const machine = replica.stateMachine;
    machine.applyBatch = (entries, results) => {
      while (entries.next()) {
        results.push(this.#apply(replica, entries));
      }
    };
    const takeSnapshot = machine.takeSnapshot?.bind(machine);
    if (takeSnapshot !== undefined) {
      machine.takeSnapshot = (level) => {
        try {
          return takeSnapshot(level);
        } catch (error) {
          // A group only logs a failed snapshot.
          this.error ??= error as Error;
          throw error;
        }
      };
    }
    this.#processes.set(machine, { deploy, replica, logger, running: null });
    return machine;
  }

  start(machine: StateMachine, group: RaftGroup<Buffer>): void {
    const process = this.of(machine);
    const context = new ShardContext(
      process.replica,
      group,
      process.logger,
      () => `seed-${++this.#seeds}`,
    );
    const shard = new Shard(ANY_SHARD, context, () => true);
    process.running = { group, shard, timers: new Timers(context, shard) };
  }

  #apply(replica: Replica, entry: EntryCursor): Buffer {
    const { index, bizType, buf, start, end } = entry;
    const { progress, backend } = replica;
    const { head } = progress;
    const result = replica.apply(entry);
    if (result !== DECLINED && (bizType === EntryKind.effects || bizType > EntryKind.part)) {
      // Only clients have sessions.
      (entry.isHeld ? this.writes : this.timerRuns).add(index);
    }
    const isWhole = bizType === EntryKind.effects && buf[start] === "[".codePointAt(0);
    if (isWhole && result !== DECLINED && (decodeValue(buf, start, end) as unknown[])[0] !== head) {
      this.fail(`entry ${index} was applied to another state than its write had seen`);
    }
    // The reader of a database does not see the open transaction.
    const state = backend instanceof MemoryBackend ? backend.checksum(Infinity, 0) : 0;
    const digest = `${progress.checksum}/${state}`;
    if ((this.#digests.get(index) ?? digest) !== digest) {
      this.fail(`entry ${index} gave different results or different states`);
    }
    this.#digests.set(index, digest);
    return result;
  }

  /** Only the last version's migrations must succeed. Older code may serve a newer schema, as long as its methods work. */
  #loggerOf(deploy: number): Logger {
    const error = (facts: object, message: string): void => {
      const { method, reason, code, err } = facts as Record<string, string | undefined>;
      if (message === "timer failed" && (err as unknown) instanceof RaftError) {
        return;
      }
      if (message === "migration failed") {
        this.failedDeploys.add(deploy);
        if (deploy === this.#versions.length - 1) {
          this.fail(`a migration failed with ${code}: ${reason}`);
        }
      } else if (
        method?.startsWith("migration ") === true
          ? deploy === this.#versions.length - 1
          : err !== undefined
      ) {
        this.fail(`${method}: ${message}: ${messageOf(err)}`, err);
      }
    };
    const warn = (facts: object, message: string): void => {
      if (message === STAYS_DUE) {
        this.fail(`${(facts as { readonly method: string }).method}: ${message}`);
      }
    };
    return { debug() {}, info() {}, warn, error };
  }
}
