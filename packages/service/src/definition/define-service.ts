import { isAsyncFunction, isGeneratorFunction } from "node:util/types";
import { is, isRecord } from "@dt/codec/internal";
import { checker } from "../errors.ts";
import { inspectState } from "../memory/inspect-state.ts";
import type { Database } from "../sqlite/database.ts";
import { commandOf, describeCommand, FIRST_GROUP } from "./description.ts";
import type {
  CallBuilders,
  Method,
  MethodOptions,
  Methods,
  ReplicatedOptions,
  ReplicatedService,
  RpcService,
  Schema,
  Service,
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
    'a function or "sqlite"',
    (state) => state === "sqlite" || typeof state === "function",
  ),
  migrations: is.array,
  shards: is.integer(1, MAX_SHARDS),
  shardBy: is.string,
  groupId: is.integer(FIRST_GROUP, 2 ** 32 - MAX_SHARDS),
};

/** Defines a replicated service whose state is a SQLite database. `migrations` create its tables. Throws DT_RPC_OPTIONS. */
export function defineService<M extends Methods>(
  options: ReplicatedOptions<Database, M> & { readonly state: "sqlite" },
): ReplicatedService<M>;
/**
 * Defines a replicated service whose state is in memory. `state` creates the initial state, which must be equal on all nodes and
 * in all versions. It may contain plain objects, arrays, maps, sets, dates and typed arrays, but no other classes or functions.
 */
export function defineService<State extends object, M extends Methods>(
  options: ReplicatedOptions<State, M> & { readonly state: () => State },
): ReplicatedService<M>;
/** Defines a plain RPC service. */
export function defineService<M extends Methods>(options: {
  readonly name: string;
  readonly methods: (builders: CallBuilders) => M;
}): RpcService<M>;
export function defineService(options: {
  readonly state?: unknown;
  readonly methods: (builders: never) => Methods;
}): Service {
  checker.check({ options }, { options: is.object });
  checker.check(options, REQUIRED);
  const hasState = options.state !== undefined;
  const resolved = checker.resolve(options, hasState ? DEFAULTS : RPC_DEFAULTS, RULES);
  const builders = { write: builder("write"), read: builder("read"), call: builder("call") };
  const methods = options.methods(builders as never);
  checker.check({ methods }, { methods: is.object });
  const service = Object.freeze({ ...resolved, methods }) as Service;
  checker.reject([...methodProblems(service), ...stateProblems(service)]);
  return service;
}

function builder(kind: Method["kind"]): (...args: unknown[]) => Method {
  return (...args) => {
    const hasSchema = isSchema(args[0]) || typeof args[1] === "function";
    const [schema, run, options] = hasSchema ? args : [NO_INPUT, ...args];
    checker.check(
      { schema, run },
      { schema: is.matching("a Standard Schema", isSchema), run: is.func },
    );
    const { id } = checker.resolve<MethodOptions>(options, { id: undefined }, { id: is.string });
    return { kind, schema: schema as Schema, run: run as Method["run"], id };
  };
}

/** ArkType's schemas are functions. */
function isSchema(value: unknown): boolean {
  return typeof (value as Partial<Schema> | null)?.["~standard"]?.validate === "function";
}

function methodProblems({ name: service, methods, state }: Service): string[] {
  const problems: string[] = [];
  const owners = new Map([[describeCommand(service), "a built-in method"]]);
  for (const [name, method] of Object.entries(methods)) {
    if (
      !isRecord(method) ||
      !isSchema(method.schema) ||
      (method.kind === "call") !== (state === undefined)
    ) {
      problems.push(
        `${name}: must be created with ${state === undefined ? "call" : "write or read"}`,
      );
      continue;
    }
    if (RESERVED.has(name) || name in Object.prototype) {
      problems.push(`${name}: this name is reserved`);
    }
    if (method.kind !== "call" && isDeferred(method.run)) {
      problems.push(`${name}: a ${method.kind} must be synchronous`);
    }
    const command = commandOf(service, name, method);
    if (owners.has(command)) {
      problems.push(
        `${name}: has the same number as ${owners.get(command)}; give the newer method another id`,
      );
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
