import { is } from "@dt/codec/internal";
import { CONNECT_DEFAULTS } from "@dt/raft/internal";
import { FIRST_GROUP } from "../definition/description.ts";
import type { Method, Service } from "../definition/service.ts";
import { checker } from "../errors.ts";
import { Caller } from "./caller.ts";
import type { CallOptions, ConnectOptions, WatchOptions } from "./options.ts";
import { openTransport } from "./transports.ts";

type Call<M> =
  M extends Method<infer Input, infer Result>
    ? undefined extends Input
      ? (input?: Input, options?: CallOptions) => Promise<Awaited<Result>>
      : (input: Input, options?: CallOptions) => Promise<Awaited<Result>>
    : never;

type Watch<M> =
  M extends Method<infer Input, infer Result, "read"> ? LiveRead<Input, Result> : unknown;

/** What a read of a client has besides its call. */
export interface LiveRead<Input, Result> {
  /**
   * Yields the read's result now, and again whenever a write changes it. It may skip results, but never goes backwards, and continues
   * after a failover. It throws what the read throws, and DT_RAFT_NO_LEADER after `timeoutMs` without a leader. Leaving the loop ends it.
   */
  readonly watch: undefined extends Input
    ? (input?: Input, options?: WatchOptions) => AsyncGenerator<Result, void>
    : (input: Input, options?: WatchOptions) => AsyncGenerator<Result, void>;
}

/** The `Caller` behind each client. */
export const CALLERS: WeakMap<object, Caller> = new WeakMap();

/** A client with one function for each method. Each read also has `watch`. `close` fails the calls in flight, and is idempotent. */
export type ServiceClient<S extends Service> = {
  readonly [Name in keyof S["methods"]]: Call<S["methods"][Name]> & Watch<S["methods"][Name]>;
} & {
  close(): Promise<void>;
} & AsyncDisposable;

const RULES = {
  service: is.matching("a service or its name", (name) => typeof name === "string"),
  timeoutMs: is.optional(is.matching("a number above 0", (ms) => typeof ms === "number" && ms > 0)),
  waitForServer: is.boolean,
  groupId: is.integer(FIRST_GROUP, 2 ** 32 - 1),
};

/**
 * Connects to a service. `endpoints` names one or more of its servers, such as `"a:7301,b:7301"`. Resolves when the service
 * responds. While no server is up, it retries until `timeoutMs`, and then rejects with DT_RPC_CONNECT_TIMEOUT. Afterwards,
 * the client reconnects automatically.
 *
 * A client needs none of the service's code: use `import type`, and call `connect<typeof Seats>("seats", endpoints)`.
 */
export async function connect<S extends Service>(
  service: S | S["name"],
  endpoints: string,
  options: ConnectOptions = {},
): Promise<ServiceClient<S>> {
  const { name, groupId = FIRST_GROUP } = (
    typeof service === "string" ? { name: service } : { ...service }
  ) as {
    name: string;
    groupId?: number;
  };
  const resolved = checker.resolve<ConnectOptions>(
    options,
    { ...CONNECT_DEFAULTS, timeoutMs: 10_000, groupId, waitForServer: true, metadata: undefined },
    RULES,
  );
  checker.check({ service: name, endpoints }, { service: RULES.service, endpoints: is.string });
  const transport = await openTransport(name, endpoints, resolved);
  const close = (): Promise<void> => transport.close();
  let caller: Caller;
  try {
    caller = new Caller(name, transport, await transport.describe(true));
  } catch (error) {
    await close();
    throw error;
  }
  // A server that is upgraded later can have more methods, so every name is callable.
  const members: Record<string | symbol, unknown> = {
    close,
    [Symbol.asyncDispose]: close,
    // oxlint-disable-next-line unicorn/no-thenable -- `await` must not take the client for a promise.
    then: undefined,
    toJSON: undefined,
  };
  const methodOf = (key: string): unknown =>
    Object.assign(
      (input: unknown, given?: CallOptions, list?: unknown) =>
        caller.call(key, input, unlessIndex(given, list)),
      {
        watch: (input: unknown, given?: WatchOptions, list?: unknown) =>
          caller.watch(key, input, unlessIndex(given, list)),
      },
    );
  const client = new Proxy(members, {
    get: (_, key) =>
      key in members || typeof key === "symbol" ? members[key] : (members[key] = methodOf(key)),
  });
  CALLERS.set(client, caller);
  return client as ServiceClient<S>;
}

/** `inputs.map(client.method)` passes an index in place of the options, and then the array. */
function unlessIndex<T>(options: T, list: unknown): T | undefined {
  return typeof options === "number" && Array.isArray(list) ? undefined : options;
}
