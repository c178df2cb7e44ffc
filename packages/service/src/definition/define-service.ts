import { isAsyncFunction, isGeneratorFunction } from "node:util/types";
import { is, isRecord, isStandardSchema } from "@dt/codec/internal";
import { checker } from "../errors.ts";
import { inspectState } from "@dt/raft/internal";
import type { SqliteDatabase } from "../sqlite/database.ts";
import { commandOf, DESCRIBE, describeCommand, FIRST_GROUP } from "./description.ts";
import type { IfNoField, Mistake } from "./mistakes.ts";
import type {
  CallBuilders,
  Method,
  Methods,
  ReplicatedOptions,
  ReplicatedService,
  RpcService,
  Schema,
  Service,
  StateBuilders,
  WriteOptions,
} from "./service.ts";

const MAX_SHARDS = 4096;
/** A client has these members itself, or the language looks for them. */
const RESERVED: ReadonlySet<string> = new Set(["close", "then", "toJSON"]);

const NO_INPUT: Schema<undefined> = {
  "~standard": {
    validate: (value) =>
      value === undefined ? { value } : { issues: [{ message: "expected no input" }] },
  },
};

const RPC_DEFAULTS = { name: "", methods: undefined, state: undefined };
const DEFAULTS = {
  ...RPC_DEFAULTS,
  database: undefined,
  ignoreDivergence: undefined,
  migrations: [],
  shards: 1,
  shardBy: undefined,
  groupId: FIRST_GROUP,
};
const REQUIRED = {
  name: is.matching(
    "up to 63 lower-case letters, digits and dashes, starting with a letter",
    (name) => typeof name === "string" && /^[a-z][a-z0-9-]{0,62}$/u.test(name),
  ),
  methods: is.func,
};
const RULES = {
  state: is.matching(
    'a function that returns the initial state; for SQLite, set database: "sqlite" instead',
    (state) => typeof state === "function",
  ),
  database: is.matching('"sqlite"', (database) => database === "sqlite"),
  ignoreDivergence: is.boolean,
  migrations: is.array,
  shards: is.integer(1, MAX_SHARDS),
  shardBy: is.string,
  groupId: is.integer(FIRST_GROUP, 2 ** 32 - MAX_SHARDS),
};

const METHOD_RULES = { id: is.optional(is.string) };
const WRITE_RULES = { ...METHOD_RULES, dueAt: is.optional(is.func) };
const NO_VERSIONS =
  "remove it, and keep only the newest function; a write can change in any deploy";
const WRITE_REMEDIES = { version: NO_VERSIONS, previous: NO_VERSIONS };

type InputsOf<M extends Methods> = {
  [Name in keyof M]: M[Name] extends Method<infer Input> ? Input : never;
}[keyof M];
type Misspelt<State, M extends Methods, Key extends string> = {
  readonly shardBy: Key;
  readonly methods: (builders: StateBuilders<State>) => M & IfNoField<Key, InputsOf<M>>;
};
/** The compiler also uses this type after any other error in a definition, where it must not blame `shardBy`. */
type NoSuchField<M extends Methods, Key extends string> = [IfNoField<Key, InputsOf<M>>] extends [
  never,
]
  ? ReplicatedService<M>
  : Mistake<"shardBy must name a field of a method's input">;

/** Reports a misspelt `shardBy` at compile time. With `state`, released programs may name an unused field. @hidden */
export function defineService<M extends Methods, const Key extends string, _Mistaken>(
  options: Omit<ReplicatedOptions<SqliteDatabase, M>, "methods" | "shardBy"> &
    Misspelt<SqliteDatabase, M, Key> & { readonly database: "sqlite" },
): NoSuchField<M, Key>;
/**
 * Defines a replicated service whose state is a SQLite database. `migrations` create its tables. A write runs on the leader, and
 * the log carries its SQL, so methods can change between versions. Throws DT_RPC_OPTIONS.
 */
export function defineService<M extends Methods>(
  options: ReplicatedOptions<SqliteDatabase, M> & { readonly database: "sqlite" },
): ReplicatedService<M>;
/**
 * Defines a replicated service whose state is in memory. A write runs on the leader, and the log carries its changes, so methods can change
 * between versions. `state` creates the initial state of a new shard; existing ones get its new fields, also those of nested plain objects, and change otherwise only through `migrations`. It may contain plain objects, arrays, maps, sets, dates and typed arrays, but no other classes or functions.
 */
export function defineService<State extends object, M extends Methods>(
  options: ReplicatedOptions<State, M> & { readonly state: () => State },
): ReplicatedService<M>;
/** Defines a plain RPC service. */
export function defineService<M extends Methods>(options: {
  readonly name: string;
  /** Returns the methods by name. `close`, `then`, `toJSON` and the members of `Object.prototype` are reserved. */
  readonly methods: (builders: CallBuilders) => M;
}): RpcService<M>;
/**
 * Of so many overloads, the compiler explains only why the last one does not match, so this one has every option.
 * `ReturnType` also reads the last one, and sets `NoCall` to `unknown`. @hidden
 */
export function defineService<M extends Methods, State = SqliteDatabase, NoCall = never>(
  options: Omit<ReplicatedOptions<State, M>, "methods"> & {
    readonly database?: "sqlite";
    readonly state?: () => State;
    readonly methods: (builders: StateBuilders<State> & CallBuilders) => M;
  },
): unknown extends NoCall
  ? RpcService<M>
  : Mistake<"with database or state, use write and read; without, use call">;
export function defineService(options: {
  readonly state?: unknown;
  readonly database?: unknown;
  readonly methods: (builders: never) => Methods;
}): Service | Mistake<string> {
  checker.check({ options }, { options: is.object });
  checker.check(options, REQUIRED);
  const { database, state = database } = options;
  const resolved = checker.resolve(options, state === undefined ? RPC_DEFAULTS : DEFAULTS, RULES);
  if (database !== undefined && options.state !== undefined) {
    checker.reject(["state: cannot be combined with database"]);
  }
  const builders = { write: builder("write"), read: builder("read"), call: builder("call") };
  const methods = options.methods(builders as never);
  checker.check({ methods }, { methods: is.object });
  const service = Object.freeze({ ...resolved, state, methods }) as Service;
  checker.reject([...methodProblems(service), ...stateProblems(service)]);
  return service;
}

function builder(kind: Method["kind"]): (...args: unknown[]) => Method {
  return (...args) => {
    const hasSchema = isStandardSchema(args[0]) || typeof args[1] === "function";
    const [schema, run, options] = hasSchema ? args : [NO_INPUT, ...args];
    checker.check(
      { schema, run },
      { schema: is.matching("a Standard Schema", isStandardSchema), run: is.func },
    );
    const given = options as WriteOptions | undefined;
    checker.check({ options }, { options: is.optional(is.object) });
    checker.checkOptions<object>(
      given,
      kind === "write" ? WRITE_RULES : METHOD_RULES,
      WRITE_REMEDIES,
    );
    const { id, dueAt } = given ?? {};
    if (dueAt !== undefined && (hasSchema || isDeferred(dueAt))) {
      checker.reject(["dueAt: must be synchronous, and its write must have no input"]);
    }
    return {
      kind,
      schema: schema as Schema,
      run: run as Method["run"],
      id,
      ...(dueAt && { dueAt }),
    };
  };
}

function methodProblems({ name: service, methods, state }: Service): string[] {
  const problems: string[] = [];
  const hasId = (name: string): boolean => (methods[name]?.id ?? name) !== name;
  const owners = new Map([[describeCommand(service), DESCRIBE]]);
  for (const [name, method] of Object.entries(methods)) {
    if (
      !isRecord(method) ||
      !isStandardSchema(method.schema) ||
      (method.kind === "call") !== (state === undefined)
    ) {
      problems.push(
        `${name}: must be created with ${state === undefined ? "call" : "write or read"}`,
      );
      continue;
    }
    if (RESERVED.has(name) || name in Object.prototype) {
      problems.push(`${name}: this name is reserved, because a client uses it; choose another`);
    }
    if (method.kind !== "call" && isDeferred(method.run)) {
      problems.push(`${name}: a ${method.kind} must be synchronous`);
    }
    const command = commandOf(service, name, method);
    const owner = owners.get(command);
    // Only the name tells two methods with one command apart.
    if (owner !== undefined && (name === DESCRIBE || [name, owner].some(hasId))) {
      problems.push(`${name}: has the same number as ${owner}; give the newer method another id`);
    }
    owners.set(command, name);
  }
  return problems;
}

function stateProblems(service: Service): string[] {
  if (service.state === undefined) {
    return [];
  }
  const { state, migrations } = service;
  const problems = migrations.flatMap((migration, at) =>
    (
      typeof migration === "function"
        ? !isDeferred(migration)
        : state === "sqlite" && typeof migration === "string"
    )
      ? []
      : `migrations[${at}]: must be a synchronous function${state === "sqlite" ? " or SQL text" : ""}`,
  );
  if (state !== "sqlite") {
    const initial = state();
    const problem =
      is.object(initial, "", []) || Array.isArray(initial)
        ? inspectState(initial).problem
        : "it must return an object";
    if (problem !== null) {
      problems.push(`state: ${problem}`);
    } else if (initial === state()) {
      problems.push("state: it must return a new object for each replica");
    }
  }
  return problems;
}

function isDeferred(run: unknown): boolean {
  return isAsyncFunction(run) || isGeneratorFunction(run);
}
