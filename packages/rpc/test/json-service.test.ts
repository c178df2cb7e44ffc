import { readFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, onTestFinished, test } from "vitest";
import {
  bidiStream,
  clientStream,
  createClient,
  type Interceptor,
  jsonService,
  logging,
  type Metadata,
  methodCommand,
  replayRecording,
  RpcClient,
  type RpcError,
  RpcServer,
  serverStream,
  ServiceError,
  Status,
  TrafficRecorder,
  unary,
} from "../src/index.ts";

function parseDigits(text: unknown) {
  return /^\d+$/u.test(String(text))
    ? { value: Number(text) }
    : { issues: [{ message: "not digits" }] };
}
const types = undefined as { input: string; output: number } | undefined;
const Digits = { "~standard": { validate: parseDigits, types } };
const LateDigits = { "~standard": { validate: async (text: unknown) => parseDigits(text), types } };

const Sample = jsonService("Sample", {
  echo: unary<unknown, unknown>(),
  next: unary(Digits).returns<number>(),
  sum: clientStream(LateDigits).returns<number>(),
  text: serverStream(LateDigits).returns<string>(),
  tag: bidiStream<string | null, unknown>(),
  metadata: unary<void, Metadata>(),
  nested: unary<void, Metadata[]>(),
  reject: unary(),
});

async function start(interceptors: Interceptor[] = [], metadata?: Metadata) {
  const server = new RpcServer({}, { interceptors });
  onTestFinished(() => server.close());
  const client = new RpcClient(
    { address: await server.listen({ host: "127.0.0.1", port: 0 }) },
    { interceptors },
  );
  onTestFinished(() => client.close());
  await client.connect();
  const sample = createClient(Sample, client, { metadata });
  server.addService(Sample, {
    echo: (value) => value,
    next: (number) => number + 1,
    sum: async (numbers) => (await all(numbers)).reduce((a, b) => a + b, 0),
    async *text(length) {
      yield "x".repeat(length);
    },
    async *tag(texts, context) {
      for await (const text of texts) {
        yield text && `${context.metadata?.["tenant"]}/${text}`;
      }
    },
    metadata: (_, context) => context.metadata ?? {},
    nested: (_, context) =>
      Promise.all(
        [{ parent: context }, context].map((options) => sample.metadata(undefined, options)),
      ),
    reject() {
      throw new ServiceError(Status.invalid, "NO", "rejected");
    },
  });
  return { sample, client };
}

async function all<T>(messages: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const message of messages) {
    list.push(message);
  }
  return list;
}

test("all four kinds of method carry JSON, and handlers get the schema's output", async () => {
  const { sample } = await start([], { tenant: "ä" });
  for (const value of [undefined, null, 0, "", "\uD800", { a: [1] }]) {
    expect(await sample.echo(value)).toEqual(value);
  }
  expect(await sample.next("1")).toBe(2);
  expect(await sample.sum(["1", "2"])).toBe(3);
  expect(await all(sample.text("2"))).toEqual(["xx"]);
  expect(await all(sample.tag([null, "a"]))).toEqual([null, "ä/a"]);
});

test("a call that waits sends the input that it was given", async () => {
  const { sample, client } = await start();
  await client.closeConnections({ drainMs: 0 });
  const input = [1];
  const echoed = sample.echo(input, { waitForConnection: true });
  input.push(2);
  expect(await echoed).toEqual([1]);
});

test("invalid inputs are rejected with their cause", async () => {
  const { sample, client } = await start();
  const bad = { remoteCode: "DT_RPC_BAD_REQUEST", mayHaveExecuted: false };
  await expect(sample.next("x")).rejects.toMatchObject({
    ...bad,
    message: expect.stringContaining("input: not digits"),
  });
  await expect(all(sample.text("x"))).rejects.toMatchObject(bad);
  await expect(client.request(methodCommand("Sample", "echo"), "{")).rejects.toMatchObject(bad);
  await expect(sample.sum(["1", "x"])).rejects.toMatchObject({
    remoteCode: "DT_RPC_STREAM_MESSAGE",
    mayHaveExecuted: true,
  });
  await expect(sample.echo({ at: new Date() })).rejects.toHaveProperty(
    "cause.message",
    "the input.at has the type Date, which JSON cannot represent",
  );
});

test("a failed call has its method and the caller's stack", async () => {
  const { sample, client } = await start();
  const calls = {
    reject: () => sample.reject(),
    sum: () => sample.sum(["x"]),
    text: () => all(sample.text("x")),
  };
  for (const code of ["DT_RPC_REMOTE", "DT_RPC_CLOSED"]) {
    for (const [name, call] of Object.entries(calls)) {
      const theCaller = async () => void (await call());
      const error = await theCaller().catch((thrown: RpcError) => thrown);
      expect(error).toMatchObject({ code, method: `Sample/${name}` });
      expect(error?.stack).toContain("theCaller");
    }
    await client.close();
  }
});

test("an oversized stream message names the limit", async () => {
  const { sample } = await start();
  await expect(all(sample.text("600000"))).rejects.toThrow(
    "has 600002 bytes, and the limit is 524288",
  );
});

test("a call adds to the client's metadata, and overrides it", async () => {
  const { sample } = await start([], { a: "1", b: "1", c: "1" });
  expect(await sample.metadata(undefined, { metadata: { b: "2", c: undefined } })).toEqual({
    a: "1",
    b: "2",
  });
});

test.for([
  [{ onRequest() {}, onAnswer() {} }, "interceptors[0]: onRequest and onReply cannot be combined"],
  [() => {}, "interceptors[0]: has no hook"],
  [{ onReply() {}, onRequets() {} }, "interceptors[0].onRequets: unknown option"],
] as const)("an interceptor whose code would be skipped is rejected: %#", ([given, problem]) => {
  expect(() => new RpcServer({}, { interceptors: [given as Interceptor] })).toThrow(problem);
});

test("a call with an unknown option rejects, and names the remedy", async () => {
  const { sample } = await start([{ calls: 0, onAnswer() {} } as Interceptor]);
  await expect(sample.metadata(undefined, { headers: {} } as never)).rejects.toMatchObject({
    fault: { code: "DT_RPC_OPTIONS", problems: ["headers: unknown option; use metadata"] },
  });
});

test("metadata that is not an object of strings is rejected", async () => {
  const { sample } = await start([], { token: "default" });
  for (const metadata of [{ a: 1 }, new Map([["a", "b"]]), "a"]) {
    await expect(sample.metadata(undefined, { metadata: metadata as never })).rejects.toThrow(
      "metadata: must be a plain object of strings",
    );
  }
});

test("metadata reaches neither nested calls nor logs", async () => {
  let log = "";
  const note = (facts: unknown) => void (log += inspect(facts, { depth: 3 }));
  const { sample } = await start([
    logging({ debug: note, info: note, warn: note, error: note }),
    { onReply: note, onOutcome: note },
  ]);
  expect(await sample.nested(undefined, { metadata: { token: "hunter2" } })).toEqual([{}, {}]);
  expect(log).toContain("Sample/nested");
  expect(log).not.toContain("hunter2");
});

test("metadata that cannot be delivered fails the call before it is sent", async () => {
  const { sample, client } = await start();
  const send = (metadata: unknown) => sample.echo(1, { metadata: metadata as Metadata });
  expect(await send({ a: "x".repeat(8184) })).toBe(1);
  await expect(send({ a: "x".repeat(8185) })).rejects.toMatchObject({
    code: "DT_RPC_OPTIONS",
    mayHaveExecuted: false,
  });
  (client.connection!.peer.capabilities as string[]).length = 2;
  await expect(send({ a: "b" })).rejects.toMatchObject({
    code: "DT_RPC_NO_METADATA",
    mayHaveExecuted: false,
  });
  expect(await send({})).toBe(1);
});

test.for([false, true])(
  "recordMetadata %s decides whether a recording and its replay have metadata",
  async (recordMetadata) => {
    const file = join(scratchDirectory(), "calls");
    const recorder = await TrafficRecorder.create(file, { recordMetadata });
    const tokens: unknown[] = [];
    const { sample, client } = await start([
      recorder,
      { onRequest: ({ request }) => void tokens.push(request.metadata?.["token"]) },
    ]);
    await sample.echo(1, { metadata: { token: "hunter2" } });
    await recorder.close();
    expect(readFileSync(file).includes("hunter2")).toBe(recordMetadata);
    expect((await replayRecording({ file, client })).differences).toEqual([]);
    expect(tokens).toEqual(["hunter2", recordMetadata ? "hunter2" : undefined]);
  },
);
