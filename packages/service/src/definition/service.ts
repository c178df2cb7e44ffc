import type { StandardSchema } from "@dt/codec/internal";
import type { Metadata, ServiceContext } from "@dt/rpc";
import type { SqliteDatabase } from "../sqlite/database.ts";
import type { IfNotJson, Mistake } from "./mistakes.ts";

/** A schema of any library that implements Standard Schema, such as zod, valibot or ArkType. */
export type Schema<Input = unknown, Output = Input> = StandardSchema<Input, Output>;

/** The last argument of a read. */
export interface ReadContext {
  /** The caller's login as `kind:name`, such as `scram:alice` or `mtls:shop`. Without a login it is `anonymous:`. A gateway supplies its own value, and a timer has `timer:`. */
  readonly caller: string;
  /** The `metadata` of the call, if it has any. It comes from the client, so verify it. Below feature level 7, only a write with `database` has it. */
  readonly metadata?: Metadata | undefined;
}

/** The last argument of a write. */
export interface WriteContext extends ReadContext {
  /** The leader's time when it accepted the call, in milliseconds since the epoch. It never decreases. */
  readonly now: number;
}

/** The last argument of a method of a service without state. */
export interface CallContext extends ReadContext {
  /** The request, with its `signal`, its deadline and its connection. */
  readonly rpc: ServiceContext;
}

/** The options of one method. */
export interface MethodOptions {
  /** Identifies the method in requests and in the log. Default: its name. To rename a method, set this to the old name. */
  readonly id?: string | undefined;
}

/** The options of a write. */
export interface WriteOptions<State = never> extends MethodOptions {
  /**
   * Makes a write without input a timer. Returns when it is next due in milliseconds since the epoch, or null if nothing is due. The
   * leader calls it like a read after each change, and runs the write at that time. The write must move the time forward. It
   * must compare with its `now`, because it may also run when nothing is due.
   *
   * Clients can call the write like any other. From the timer, its `caller` is `timer:`. If the time does not move
   * forward, the leader logs a warning and slows the timer to one run per second. If the write or `dueAt` throws, the
   * leader logs the cause and retries with a pause that grows to 30 seconds. During a deploy, a new timer starts when
   * its write is enabled and the leader's code has `dueAt`. `dt service status` names a timer that fails or stays due,
   * with the cause, until a retry succeeds.
   */
  readonly dueAt?: ((state: State) => number | null | undefined) | undefined;
}

type MethodKind = "write" | "read" | "call";

/** A method of a service. Create it with `write`, `read` or `call`. */
export interface Method<
  Input = unknown,
  Result = unknown,
  Kind extends MethodKind = MethodKind,
> extends WriteOptions {
  readonly kind: Kind;
  readonly schema: Schema<Input, unknown>;
  readonly run: (...args: never[]) => Result;
}

/**
 * The methods of a service by name. The names `close`, `then` and `toJSON` are reserved, and so are those of `Object.prototype`, such
 * as `constructor`, `toString` and `valueOf`.
 */
export type Methods = Readonly<Record<string, Method>>;

/** Creates a method from a function whose arguments are `Before`, the validated input and `Context`. */
interface Builder<
  Kind extends MethodKind,
  Before extends unknown[],
  Context,
  Options = MethodOptions,
> {
  <Input, Output, Result, _Mistaken>(
    schema: Schema<Input, Output>,
    run: (
      ...args: [...Before, Output, Context]
    ) => Result & IfNotJson<Sent<Before, Result>, Ignored<Before>>,
    options?: Options,
  ): NotJson<Input, Result, Kind>;
  <Result, _Mistaken>(
    run: (
      ...args: [...Before, undefined, Context]
    ) => Result & IfNotJson<Sent<Before, Result>, Ignored<Before>>,
    options?: Options,
  ): NotJson<undefined, Result, Kind>;
  // It precedes the form with a schema, which would take the options for `run` and leave the parameter of `dueAt` without a type.
  <Result>(
    run: (...args: [...Before, undefined, Context]) => Result,
    options?: Options,
  ): Method<undefined, Result, Kind>;
  // Of so many overloads, the compiler explains only why the last one does not match.
  <Input, Output, Result>(
    schema: Schema<Input, Output>,
    run: (...args: [...Before, Output, Context]) => Result,
    options?: Options,
  ): Method<Input, Result, Kind>;
}

/** `Date | null` is a mistake only with `database`. In a released program, it may always be null. */
type Ignored<Before> = Before extends [SqliteDatabase] ? null | undefined : never;

/**
 * It includes the type of `read`, so that `(condition ? read : write)(...)` compiles. No call reaches the later overloads. The last
 * one is repeated, because the compiler explains an error with it.
 */
type WriteBuilder<State> = Builder<"write", [State], WriteContext, WriteOptions<State>> &
  Builder<"read", [State], ReadContext> &
  (<Input, Output, Result, _Repeated = never>(
    schema: Schema<Input, Output>,
    run: (state: State, input: Output, context: WriteContext) => Result,
    options?: WriteOptions<State>,
  ) => Method<Input, Result, "write">);

/** Only a method without state is awaited. */
type Sent<Before, Result> = Before extends [] ? Awaited<Result> : Result;

/** A function that always throws matches every overload. */
type NotJson<Input, Result, Kind extends MethodKind> = [Result] extends [never]
  ? Method<Input, never, Kind>
  : Mistake<"a result must be JSON, and a write or a read must not be async">;

/** The argument of `methods` in a service with state. A method without input needs no schema. */
export interface StateBuilders<State> {
  /**
   * A synchronous method that changes the state. It runs on the leader, possibly several times, and one run counts. If it throws, it changes nothing.
   *
   * In memory, the objects of the state are proxies, which `structuredClone` rejects. Dates and
   * typed arrays are copies, whose changes count. A call that reaches a typed array copies all of it.
   */
  readonly write: WriteBuilder<State>;
  /** A synchronous method that runs on one replica. It cannot change the state. A client can also watch its result. */
  readonly read: Builder<"read", [State], ReadContext>;
}

/** The argument of `methods` in a service without state. A method without input needs no schema. */
export interface CallBuilders {
  /** A method that runs on one server. It may be async. */
  readonly call: Builder<"call", [], CallContext>;
}

/** The options of `defineService` for a service with state. */
export interface ReplicatedOptions<State, M extends Methods> {
  /** Up to 63 lower-case letters, digits and dashes. It cannot be changed later. */
  readonly name: string;
  /** Returns the methods by name. `close`, `then`, `toJSON` and the members of `Object.prototype` are reserved. */
  readonly methods: (builders: StateBuilders<State>) => M;
  /**
   * The changes of the state's format, oldest first: functions, or SQL scripts for SQLite. The leader tries all new ones, and logs
   * them only if all succeed. Add new ones at the end, and never change one that has succeeded.
   *
   * A migration that executes `PRAGMA foreign_keys = OFF`, or drops a table to which rows refer, runs without foreign key actions.
   * Its foreign keys are checked at the end. `BEGIN` and `COMMIT` are ignored. A function runs several times, so it must create
   * its iterators itself.
   *
   * With state in memory, a migration changes its argument, as in `(state) => void (state.tags = new Map())`. The leader tries
   * it on a copy. A failed migration enables nothing, and the leader
   * retries it every 30 seconds.
   */
  readonly migrations?: readonly (string | ((state: State) => void))[] | undefined;
  /** The number of shards, from 1 to 4,096. Each is a raft group with its own state. It cannot be changed later. Default 1. */
  readonly shards?: number | undefined;
  /** The input field whose value selects the shard. An input that is a string or a number selects it by itself. */
  readonly shardBy?: string | undefined;
  /** The group of the first shard; the others follow it. Set it to run several services in one cluster. Default 2. */
  readonly groupId?: number | undefined;
  /**
   * Keeps a replica running and leading although it differs from the others. It only logs the difference, so acknowledged writes
   * may be lost. Set it to start a service whose replicas have stopped with DT_SERVICE_DIVERGED, and undo that afterwards.
   * Default false.
   */
  readonly ignoreDivergence?: boolean | undefined;
}

/** A service without state, as `defineService` returns it. */
export interface RpcService<M extends Methods = Methods> {
  readonly name: string;
  readonly methods: M;
  readonly state: undefined;
}

/** A service with state, as `defineService` returns it. */
export interface ReplicatedService<M extends Methods = Methods> {
  readonly name: string;
  readonly methods: M;
  /** It is "sqlite" for a service with `database`. */
  readonly state: "sqlite" | (() => object);
  readonly database?: "sqlite" | undefined;
  readonly ignoreDivergence?: boolean | undefined;
  readonly migrations: readonly (string | ((state: never) => void))[];
  readonly shards: number;
  readonly shardBy: string | undefined;
  readonly groupId: number;
}

/** Any result of `defineService`. */
export type Service<M extends Methods = Methods> = RpcService<M> | ReplicatedService<M>;
