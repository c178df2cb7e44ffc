// Hot path: per call. Bench: apps/bench service.
import { isPromise, isRecord } from "@dt/codec/internal";
import { RaftError } from "@dt/raft";
import { ServiceError } from "@dt/rpc";
import { commandOf, ReadMode, shardOf } from "../definition/description.ts";
import type { Method, ReadContext } from "../definition/service.ts";
import { decodeValue, encodeValue, readInput } from "../definition/values.ts";
import { Rejection, SHARD, UNSUPPORTED } from "../errors.ts";
import type { ReplicaReport } from "../inspection/protocol.ts";
import type { ChangeEffects } from "../memory/change-effects.ts";
import { Fit, isMethod, isMigration, methodCapability } from "../replica/capabilities.ts";
import type { Write } from "../replica/input-log.ts";
import { EffectWriter } from "./effect-writer.ts";
import { InputWriter } from "./input-writer.ts";
import type { Call, LiveCall, ShardContext } from "./shard-context.ts";
import { keyOf, SlowCalls } from "./slow-calls.ts";
import { Upgrader } from "./upgrader.ts";

/** A method as clients call it. */
export interface Route {
  readonly command: number;
  readonly name: string;
  readonly method: Method;
  readonly capability: string;
}

/** In place of a `ReadMode`. */
export const WRITE = -1;
/** The number of a simulated shard, which serves every key. */
export const ANY_SHARD = -1;

type Read = (state: unknown, input: unknown, context: ReadContext) => unknown;

const BLOCKED =
  "the replica serves no calls, because it cannot verify an entry from another version of SQLite; see the node's log";

/** Serves the calls that reach one replica of a shard. */
export class Shard {
  readonly routes: ReadonlyMap<string, Route>;
  readonly slowCalls: SlowCalls;
  readonly #number: number;
  readonly #context: ShardContext;
  readonly #hasSpace: () => boolean;
  readonly #inputs: InputWriter;
  readonly #effects: EffectWriter;
  readonly #upgrader: Upgrader;

  /** Writes are rejected while `hasSpace` is false. A committed write that no database can store would also block linearizable reads. */
  constructor(number: number, context: ShardContext, hasSpace: () => boolean) {
    const { replica, group } = context;
    const { service, progress } = replica;
    const effects = replica.effects ?? (replica.changes as ChangeEffects);
    this.#number = number;
    this.#context = context;
    this.#hasSpace = hasSpace;
    this.slowCalls = new SlowCalls(context);
    this.#inputs = new InputWriter(context);
    this.#effects = new EffectWriter(context, effects, () => this.#mayRun(WRITE));
    this.#upgrader = new Upgrader(context, (upgrade) =>
      (progress.hasEffects ? this.#effects : this.#inputs).migrate(upgrade),
    );
    this.routes = new Map(
      Object.entries(service.methods).map(([name, method]) => [
        name,
        {
          command: commandOf(service.name, name, method),
          name,
          method,
          capability: methodCapability(name, method),
        },
      ]),
    );
    replica.isDiverged = () => (group.status().divergedIndex ?? 0) > 0;
  }

  onLeading(term: number | null): void {
    try {
      if (term !== null) {
        this.#context.replica.inputs.stopIfDoubtful();
      }
    } catch (error) {
      this.#context.group.failApply(error);
      return;
    }
    this.#upgrader.tasks.onLeading(term);
    this.#inputs.check();
  }

  /** A write that throws leaves no change. A group never returns to logged inputs. */
  get rollsBack(): boolean {
    const { service, progress } = this.#context.replica;
    return service.state === "sqlite" || progress.hasEffects;
  }

  /** See `Upgrader.migrationProblem`. */
  migrationProblem(): Error | string | null {
    return this.#upgrader.migrationProblem();
  }

  /** The first capability of this version that is not enabled. */
  pendingUpgrade(): string | undefined {
    return this.#context.replica.progress.pending()[0];
  }

  report(): Omit<ReplicaReport, "timerProblems"> {
    const { replica, group } = this.#context;
    const { service, progress } = replica;
    const { appliedIndex, divergedIndex = 0 } = group.status();
    const pending = progress.pending().filter((each) => isMigration(each) || isMethod(each));
    const upgradeObstacle = group.isLeader && pending.length > 0 ? this.#upgrader.obstacle : "";
    return {
      shard: this.#number,
      state: service.state === "sqlite" ? "sqlite" : "memory",
      appliedIndex,
      appliedMigrations: [...progress.enabled].filter((each) => isMigration(each)).length,
      migrations: service.migrations.length,
      pending,
      obstacle: replica.stateMachine.blockedEntry ? BLOCKED : upgradeObstacle,
      divergedIndex: replica.outvotedIndex || divergedIndex,
    };
  }

  /** Handles a call whose input is body[start, end). `mode` is a `ReadMode` or `WRITE`. Throws or rejects with a `Rejection`. */
  handle(
    route: Route,
    mode: number,
    body: Buffer,
    start: number,
    end: number,
    call: Call,
  ): Promise<void> | undefined {
    const { replica, group } = this.#context;
    if (replica.outvotedIndex > 0 || replica.stateMachine.blockedEntry) {
      const leader = group.isLeader ? null : group.leader();
      call.fail(new RaftError({ code: "DT_RAFT_NOT_LEADER", leader }));
      return undefined;
    }
    return this.#mayRun(mode) && this.#isEnabled(route)
      ? this.#validate(route, mode, body, start, end, call)
      : this.#handleLater(route, mode, Buffer.from(body.subarray(start, end)), call);
  }

  /** Like `handle`, for a call that this node makes itself. Resolves with the argument of `Call.succeed`. */
  invoke(
    route: Route,
    mode: number,
    input: Buffer,
    caller: string,
    live?: LiveCall,
  ): Promise<string | Buffer> {
    return new Promise((succeed, fail) => {
      const call = { caller, live, isOver: false, succeed, fail };
      this.handle(route, mode, input, 0, input.length, call)?.catch(fail);
    });
  }

  /** Whether this version's methods may run on this replica's state now. */
  #mayRun(mode: number): boolean {
    const { replica, group } = this.#context;
    const { hasEffects, fit } = replica.progress;
    if (replica.outvotedIndex > 0) {
      return false;
    }
    if (!hasEffects) {
      return (
        mode !== WRITE || !group.isLeader || (this.#upgrader.isSettled && !this.#inputs.isPaused)
      );
    }
    const hasNoChoice = mode === ReadMode.stale && group.leader() === null;
    return fit === Fit.exact || this.#upgrader.isSettled || hasNoChoice;
  }

  #isEnabled({ capability }: Route): boolean {
    const { hasEffects, fit, versions } = this.#context.replica.progress;
    return (hasEffects && fit !== Fit.newer) || versions.has(capability);
  }

  async #handleLater(route: Route, mode: number, body: Buffer, call: Call): Promise<void> {
    const context = this.#context;
    try {
      await this.#upgrader.settle();
    } catch (error) {
      if (!(error instanceof RaftError || error instanceof ServiceError)) {
        throw error;
      }
      call.fail(error instanceof RaftError ? context.beforeCall(error) : error);
      return;
    }
    if (!this.#isEnabled(route)) {
      throw new Rejection(
        UNSUPPORTED,
        `${route.capability} is not enabled yet: ${this.#upgrader.obstacle}`,
      );
    }
    await this.#validate(route, mode, body, 0, body.length, call);
  }

  #validate(
    route: Route,
    mode: number,
    body: Buffer,
    start: number,
    end: number,
    call: Call,
  ): Promise<void> | undefined {
    const input = readInput(route.method.schema, body, start, end);
    const key = keyOf(route.command, body, start, end, call);
    const isForAnyReplica = mode === ReadMode.stale || mode === ReadMode.replica;
    const { slowCalls } = this;
    const mayWait = slowCalls.has(key, isForAnyReplica) || slowCalls.holds(route.name);
    if (!isPromise(input) && !mayWait) {
      this.#checkShard(input, mode, body, start, end);
      this.#run(route, mode, input, end - start, key, call);
      return undefined;
    }
    const copy = Buffer.from(body.subarray(start, end));
    return Promise.resolve(input).then(async (validated) => {
      this.#checkShard(validated, mode, copy, 0, copy.length);
      const error = await slowCalls.admit(key, route.name, mode === WRITE, isForAnyReplica, call);
      if (error === null) {
        this.#run(route, mode, validated, copy.length, key, call);
      } else {
        call.fail(error);
      }
    });
  }

  #checkShard(input: unknown, mode: number, body: Buffer, start: number, end: number): void {
    const { service } = this.#context.replica;
    const wanted = shardOf(input, service);
    if (wanted === null || wanted === this.#number || this.#number === ANY_SHARD) {
      return;
    }
    // A string or a number is no key if the caller has chosen another shard, unless it is a write's only possible key.
    const mayChoose = !isRecord(input) && (mode !== WRITE || service.shardBy !== undefined);
    if (!mayChoose || shardOf(decodeValue(body, start, end), service) === this.#number) {
      const message = `the validated input belongs to shard ${wanted}, not ${this.#number}; a schema must not change the key`;
      throw new Rejection(SHARD, message);
    }
  }

  #run(route: Route, mode: number, input: unknown, bytes: number, key: number, call: Call): void {
    const { replica, group } = this.#context;
    if (mode === ReadMode.stale && !group.isOutside) {
      this.#read(route, mode, input, key, call);
    } else if (mode !== WRITE) {
      const read = (): void => this.#read(route, mode, input, key, call);
      const ready = call.live === undefined ? read : (): void => call.live?.pace(read);
      group.read({ ready, fail: (error) => call.fail(error) }, mode === ReadMode.replica);
    } else if (!this.#hasSpace() && group.isLeader) {
      call.fail(new RaftError({ code: "DT_RAFT_NO_SPACE", taken: false }));
    } else if (call.isOver) {
      call.fail(this.#context.retry());
    } else if (replica.progress.hasEffects) {
      const write = route.method.run as Write;
      const { caller, metadata } = call;
      this.#effects.write(
        route.name,
        (state, now) => {
          const { watchdog } = replica.runner;
          watchdog?.enter(route.name, key);
          try {
            return write(state, input, metadata ? { caller, now, metadata } : { caller, now });
          } finally {
            // The effect writer logs a slow write.
            this.slowCalls.onReturned(key, watchdog?.leave() ?? 0);
          }
        },
        bytes,
        call,
      );
    } else {
      this.#inputs.write(route.command, input, call);
    }
  }

  #read({ name, method }: Route, mode: number, input: unknown, key: number, call: Call): void {
    const { replica, group } = this.#context;
    const mayLackWrite = replica.progress.suspectIndex > 0 && !group.isLeader;
    // A migration may have been applied while the read waited.
    if (!this.#mayRun(mode) || (mayLackWrite && mode !== ReadMode.stale)) {
      call.fail(this.#context.retry());
      return;
    }
    const run = method.run as Read;
    const { caller, metadata, live } = call;
    const context = live?.context ?? (metadata ? { caller, metadata } : { caller });
    let ms: number;
    let result: string | ServiceError;
    replica.runner.watchdog?.enter(name, key);
    try {
      result = replica.backend.read((state) =>
        encodeValue(run(state, input, context), "the result"),
      );
    } catch (error) {
      result = replica.runner.reject(error, name);
    } finally {
      ms = replica.runner.leave(name);
    }
    this.slowCalls.onReturned(key, ms);
    result = (call.live && this.slowCalls.liveError(name, ms)) ?? result;
    if (typeof result === "string") {
      call.succeed(result);
    } else {
      call.fail(result);
    }
  }
}
