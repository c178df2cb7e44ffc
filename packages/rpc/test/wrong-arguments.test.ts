import { describe, expect, test } from "vitest";
import {
  CommandTable,
  RpcClient,
  RpcError,
  RpcMetrics,
  RpcPool,
  RpcServer,
  addService,
  certificateAuth,
  createClient,
  logging,
  scramAuth,
  scramCredentials,
  tokenAuth,
  tokenCredentials,
  tracing,
} from "../src/index.ts";
import { asyncHandler } from "../src/incoming/async-handler.ts";
import { ECHO, readText, writeText } from "./support/bodies.ts";
import { ChatDefinition, plain, startChat } from "./support/chat.ts";
import { failureOfLoop } from "./support/collect.ts";
import { failureOf } from "./support/failure.ts";
import { startPair } from "./support/pair.ts";

const address = { host: "127.0.0.1", port: 1 };

/** Returns the problems of the DT_RPC_OPTIONS error that `run` throws. Any other error fails the test. */
function problemsOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof RpcError && error.fault.code === "DT_RPC_OPTIONS") {
      return error.fault.problems.join("; ");
    }
    throw error;
  }
  return "none";
}

// These tests deliberately violate the types.
// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;

const logger = { debug() {}, info() {}, warn() {}, error() {} };

test.each<[string, Any, Any, RegExp]>([
  ["options", null, {}, /^options: null is not an object/],
  ["options in a list", [], {}, /^options: an array is not an object/],
  ["deps", {}, null, /^the second argument: null is not an object/],
  ["a logger", {}, { logger: "pino" }, /^logger: "pino" is not an object/],
  ["a level of a logger", {}, { logger: { error: 5 } }, /^logger.error: 5 is not a function/],
  ["another kind of logger", {}, { logger: { log() {} } }, /^logger: has none of debug, info/],
  ["interceptors", {}, { interceptors: {} }, /^interceptors: an object .* is not an array/],
  ["an interceptor", {}, { interceptors: [null] }, /^interceptors\[0\]: null is not an object/],
  [
    "a hook",
    {},
    { interceptors: [{ onReply: 5 }] },
    /^interceptors\[0\].onReply: 5 is not a function/,
  ],
  [
    "the name of a hook",
    {},
    { interceptors: [{ onRequests() {} }] },
    /\.onRequests: unknown option/,
  ],
  ["onHandshake", {}, { onHandshake: true }, /^onHandshake: true is not a function/],
  ["a misspelt name", {}, { onHandShake() {} }, /^onHandShake: unknown option/],
  ["an identity", { identity: "me" }, {}, /^identity: "me" is not an object/],
  ["a cluster id", { identity: { clusterId: 5 } }, {}, /^identity.clusterId: 5 is not a string/],
  [
    "capabilities",
    { identity: { capabilities: "x" } },
    {},
    /^identity.capabilities: "x" is not an array/,
  ],
  ["auth", { auth: 5 }, {}, /^auth: 5 is not an object/],
  ["tls", { tls: "pem" }, {}, /^tls: "pem" is not an object/],
])("servers and clients immediately reject %s of a wrong type", (_name, options, deps, problem) => {
  expect(problemsOf(() => new RpcServer(options, deps))).toMatch(problem);
  const own = options === null || Array.isArray(options) ? options : { address, ...options };
  expect(problemsOf(() => new RpcClient(own, deps))).toMatch(problem);
});

describe("valid arguments", () => {
  test("include the state of an interceptor, and null for none", () => {
    const deps = { logger, interceptors: [{ name: "mine", onReply() {} }] };
    expect(problemsOf(() => new RpcServer({}, deps))).toBe("none");
    const none = { logger: null, interceptors: null, onHandshake: null } as Any;
    expect(problemsOf(() => new RpcServer({ tls: null, auth: null } as Any, none))).toBe("none");
  });
});

test.each<[string, () => unknown, RegExp]>([
  ["a client's address", () => new RpcClient({} as Any), /^address: undefined is not/],
  [
    "credentials",
    () => new RpcClient({ address, auth: { name: 1 } as Any }),
    /^auth.name: 1 is not a string; auth.start: undefined is not a function/,
  ],
  [
    "a mechanism",
    () => new RpcServer({ auth: { mechanisms: [null] } as Any }),
    /^auth.mechanisms\[0\]: null is not an object/,
  ],
  [
    "authorize",
    () => new RpcServer({ authorize: "all" as Any }),
    /^authorize: "all" is not a function/,
  ],
  [
    "random",
    () => new RpcClient({ address }, { random: 0.5 as Any }),
    /^random: 0.5 is not a function/,
  ],
  ["a pool's options", () => new RpcPool(undefined as Any), /^options: undefined is not an object/],
  ["a pool's address", () => new RpcPool({ addresses: [null] as Any }), /^addresses: each must be/],
  ["a handler", () => new CommandTable().on(300, null as Any), /^handler: null is not a function/],
  [
    "a listener",
    () => new RpcServer().onConnection(5 as Any),
    /^onConnection: 5 is not a function/,
  ],
  ["a table", () => new RpcServer().groups.register(1, {} as Any), /^table: an object \(Object\)/],
  ["reloadTls", () => new RpcServer().reloadTls(null as Any), /^tls: null is not an object/],
  ["a logger to log calls with", () => logging(null as Any), /^logger: null is not an object/],
  ["a receiver of spans", () => tracing({ onSpan: 5 as Any }), /^onSpan: 5 is not a function/],
  ["a prefix", () => new RpcMetrics({ prefix: 5 as Any }), /^prefix: 5 is not a string/],
  ["an async handler", () => asyncHandler(5 as Any), /^the function: 5 is not a function/],
  ["a list of tokens", () => tokenAuth(5 as Any), /^entries: 5 is not an array/],
  ["a token", () => tokenCredentials(undefined as Any), /^token: undefined is not a string/],
  ["a user lookup", () => scramAuth(new Map() as Any), /^users: an object \(Map\) is no/],
  ["a password", () => scramCredentials("alice", 5 as Any), /^password: 5 is not a string/],
  ["a name lookup", () => certificateAuth({ nameOf: "CN" as Any }), /^nameOf: "CN" is no/],
  [
    "a drain time",
    () => new RpcClient({ address }).close({ drainMs: "5" as Any }),
    /^drainMs: "5"/,
  ],
  [
    "its name",
    () => new RpcClient({ address }).close({ drain: 5 } as Any),
    /^drain: unknown option/,
  ],
  [
    "arguments of addService in another order",
    () => addService(ChatDefinition as Any, new CommandTable() as Any, plain as Any),
    /^table.on: undefined is not a function; definition.fullName: undefined is not a string/,
  ],
  [
    "arguments of createClient in another order",
    () => createClient(new RpcClient({ address }) as Any, ChatDefinition as Any),
    /^definition.fullName: undefined is not a string.*channel: .* is not a client/,
  ],
  [
    "an option of createClient",
    () => createClient(ChatDefinition, new RpcClient({ address }), { timeout: 5 } as Any),
    /^options.timeout: unknown option/,
  ],
])("immediately rejects %s of a wrong type", (_name, run, problem) => {
  expect(problemsOf(run)).toMatch(problem);
});

test("listen rejects an invalid address", async () => {
  for (const wrong of [null, "7482", {}]) {
    expect((await failureOf(new RpcServer().listen(wrong as Any))).code).toBe("DT_RPC_OPTIONS");
  }
});

describe("a call with arguments in the wrong order", () => {
  test.each<[string, (client: RpcClient) => Promise<unknown>]>([
    ["command", (client: Any) => client.call("echo", 0, 1000, writeText, "x", readText)],
    ["groupId", (client: Any) => client.call(ECHO, writeText, "x", readText, 1000, readText)],
    ["timeoutMs", (client: Any) => client.call(ECHO, 0, writeText, "x", readText, readText)],
    ["timeoutMs", (client: Any) => client.call(ECHO, 0, "1000", writeText, "x", readText)],
    ["encode", (client: Any) => client.call(ECHO, 0, 1000, "x", writeText, readText)],
    ["decode", (client: Any) => client.call(ECHO, 0, 1000, writeText, readText, "x")],
    ["parent", (client: Any) => client.call(ECHO, 0, 1000, writeText, "x", readText, 5)],
    ["body", (client: Any) => client.request(ECHO, { timeoutMs: 5 }, "x")],
  ])("names the %s, and sends nothing", async (name, call) => {
    const { client } = await startPair();
    const sent = client.counters.framesOut;
    const error = await failureOf(call(client));
    expect(error).toMatchObject({ code: "DT_RPC_OPTIONS", mayHaveExecuted: false });
    expect(error.message).toMatch(new RegExp(`: ${name}: .* is not a .*the order is`));
    expect(client.counters.framesOut).toBe(sent);
    expect(await client.call(ECHO, 0, 1000, writeText, "fine", readText)).toBe("fine");
  });
});

test.each<Any>([
  { timeoutMs: "5" },
  { timeout: 5 },
  { signal: "now" },
  { parent: new AbortController().signal },
  5,
])("every kind of method rejects the call options %j", async (options) => {
  const { chat } = await startChat();
  const errors = await Promise.all([
    failureOf(chat.rooms({ prefix: "" }, options)),
    failureOfLoop(chat.history({ room: "" }, options)),
    failureOf(chat.import([], options)),
    failureOfLoop(chat.join([], options)),
  ]);
  expect(errors.map(({ code }) => code)).toEqual(errors.map(() => "DT_RPC_OPTIONS"));
});

test("an address that the OS rejects fails every attempt with DT_RPC_CONNECT", async () => {
  const client = new RpcClient({
    address: { ...address, localAddress: "nowhere" } as Any,
    reconnectMinMs: 1,
    reconnectMaxMs: 1,
  });
  expect((await failureOf(client.connect())).code).toBe("DT_RPC_CONNECT");
  expect((await failureOf(client.connect())).code).toBe("DT_RPC_CONNECT");
  await client.close();
});
