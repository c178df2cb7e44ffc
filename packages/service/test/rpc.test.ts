import { AsyncLocalStorage } from "node:async_hooks";
import { freePorts } from "@dt/raft/testing/internal";
import { makeScramSecret, parseScramSecret, scramAuth } from "@dt/rpc";
import { until } from "@dt/test-kit";
import { expect, expectTypeOf, onTestFinished, test } from "vitest";
import * as z from "zod";
import {
  connect,
  defineService,
  isDtError,
  MethodError,
  reject,
  type RpcServeOptions,
  serve,
} from "../src/index.ts";
import { errorLog, TIMEOUT } from "./cluster.kit.ts";

const waiting: AbortSignal[] = [];
const context = new AsyncLocalStorage<string>();

const Hello = defineService({
  name: "hello",
  methods: ({ call }) => ({
    greet: call(
      z.object({ name: z.string(), times: z.int().default(1) }),
      async ({ name, times }) => `hello ${name}`.repeat(times),
    ),
    who: call((_, { caller }) => `${caller} ${context.getStore() ?? ""}`.trim()),
    echo: call(z.unknown(), (value) => value),
    date: call(() => ({ list: [new Date(0)] })),
    deny: call(() => {
      throw reject("CLOSED", "come back tomorrow");
    }),
    crash: call(() => Promise.reject(new Error("the password is hunter2"))),
    wait: call((_, { rpc }) => new Promise<void>(() => void waiting.push(rpc.signal))),
  }),
});

async function start(options: Partial<RpcServeOptions> = {}) {
  const { errors, logger } = errorLog();
  const server = await serve(Hello, { listen: "127.0.0.1:0", logger, ...options });
  onTestFinished(() => server.close());
  return { server, errors };
}

test("a client that has only the name and the type calls the methods", async () => {
  const { server } = await start();
  await using hello = await connect<typeof Hello>("hello", server.endpoint, TIMEOUT);
  expectTypeOf(hello.greet)
    .parameter(0)
    .toEqualTypeOf<{ name: string; times?: number | undefined }>();
  expectTypeOf(hello.greet).returns.toEqualTypeOf<Promise<string>>();
  expect(await hello.greet({ name: "ann" })).toBe("hello ann");
  expect(await hello.who()).toBe("anonymous:");
  for (const value of [
    undefined,
    null,
    "",
    "!",
    "\ud800 ü",
    0,
    [],
    JSON.parse('{"__proto__":1}') as unknown,
  ]) {
    expect(await hello.echo(value)).toEqual(value);
  }
});

test("each kind of failure has its code, and says whether the call may have run", async () => {
  const { server, errors } = await start();
  await using hello = await connect(Hello, server.endpoint, TIMEOUT);
  const failure = async (call: Promise<unknown>) => {
    const error = (await call.catch((thrown: unknown) => thrown)) as MethodError;
    expect(error).toBeInstanceOf(MethodError);
    expect(isDtError(error)).toBe(error.code.startsWith("DT_"));
    return [error.message, error.mayHaveExecuted];
  };
  expect(await failure(hello.deny())).toEqual(["CLOSED: come back tomorrow", false]);
  expect(await failure(hello.greet({ name: 1 as never }))).toEqual([
    expect.stringMatching(/^DT_SERVICE_INPUT: input\.name: /u),
    false,
  ]);
  expect(await failure(hello.echo({ a: [1n] }))).toEqual([
    "DT_SERVICE_INPUT: the input.a[0] has the type bigint, which JSON cannot represent",
    false,
  ]);
  expect(await failure(hello.date())).toEqual([
    "DT_SERVICE_VALUE: the result.list[0] has the type Date, which JSON cannot represent",
    true,
  ]);
  expect(await failure(hello.crash())).toEqual([
    "DT_SERVICE_FAILED: crash threw an error; see the server's log",
    true,
  ]);
  expect(errors.at(-1)).toMatchObject({
    method: "crash",
    err: { message: "the password is hunter2" },
  });
  const { missing } = hello as unknown as { missing: () => Promise<void> };
  expect(await failure(missing())).toEqual([
    expect.stringContaining("DT_SERVICE_UNSUPPORTED"),
    false,
  ]);
  await expect(connect("other", server.endpoint)).rejects.toThrow("no service named other");
});

test("a signal cancels the method", async () => {
  const { server } = await start();
  await using hello = await connect(Hello, server.endpoint, TIMEOUT);
  const controller = new AbortController();
  const call = hello.wait(undefined, { signal: controller.signal });
  const signal = await until(() => waiting[0]);
  controller.abort();
  await expect(call).rejects.toMatchObject({ code: "DT_RPC_CANCELLED" });
  await until(() => signal.aborted);
});

test("a method sees the login, and the context of an interceptor", async () => {
  const secret = parseScramSecret(await makeScramSecret("secret", { iterations: 4096 }));
  const { server } = await start({
    auth: { mechanisms: [scramAuth(() => secret)] },
    interceptors: [{ wrapHandler: (_, handle) => context.run("traced", handle) }],
  });
  await using hello = await connect(Hello, server.endpoint, {
    ...TIMEOUT,
    user: "ann",
    password: "secret",
  });
  expect(await hello.who()).toBe("scram:ann traced");
  const wrong = connect(Hello, `${server.endpoint},127.0.0.1:${(await freePorts(1)).join()}`, {
    user: "ann",
    password: "wrong",
    timeoutMs: 600_000,
  });
  await expect(wrong).rejects.toThrow("DT_RPC_UNAUTHENTICATED");
});

test("calls continue on the second server when the first one stops", async () => {
  const [first, second] = [await start(), await start()];
  await using hello = await connect(
    Hello,
    `${first.server.endpoint},${second.server.endpoint}`,
    TIMEOUT,
  );
  await first.server.close();
  await until(() => hello.who().catch(() => false as const));
  expect(await Promise.all([hello.who(), hello.who()])).toEqual(["anonymous:", "anonymous:"]);
});
