import { expect, onTestFinished, test } from "vitest";
import {
  createClient,
  jsonService,
  methodCommand,
  RpcClient,
  RpcServer,
  serverStream,
  unary,
  type ServerOptions,
} from "../src/index.ts";
import { BUILT_IN_CAPABILITIES, Capability } from "../src/wire/capabilities.ts";

/** Finds two names with one command. */
function findTwins(nameOf: (index: number) => [string, string]): [number, number] {
  const seen = new Map<number, number>();
  for (let index = 0; ; index++) {
    const command = methodCommand(...nameOf(index));
    const other = seen.get(command);
    if (other !== undefined) {
      return [other, index];
    }
    seen.set(command, index);
  }
}

const [A, B] = findTwins((index) => ["S", `m${index}`]).map((index) => `m${index}`) as ["a", "b"];
const COMMAND = methodCommand("S", A);
const OnlyA = jsonService("S", { [A]: unary<null, string>() });
const OnlyB = jsonService("S", { [B]: unary<null, string>() });
const Both = jsonService("S", { [A]: unary<null, string>(), [B]: unary<null, string>() });
const METHODS = { [A]: () => "a", [B]: () => "b" };
const UNKNOWN = { remoteCode: "DT_RPC_UNKNOWN_COMMAND", mayHaveExecuted: false };

/** With `isOld`, the server does not announce method ids. */
async function start(options: ServerOptions = {}, isOld = false) {
  const names: (string | null)[] = [];
  const server = new RpcServer(options, {
    interceptors: [{ onArrival: (request) => void names.push(request.commandName) }],
  });
  const capabilities = BUILT_IN_CAPABILITIES.filter((each) => each !== Capability.methodIds);
  const client = new RpcClient(
    { address: await server.listen({ host: "127.0.0.1", port: 0 }) },
    { onHandshake: (peer) => (isOld && Object.assign(peer, { capabilities }), null) },
  );
  onTestFinished(async () => void (await Promise.all([client.close(), server.close()])));
  await client.connect();
  return { server, client, names };
}

test("methods with one command each get their own calls", async () => {
  const { server, client, names } = await start();
  server.addService(Both, METHODS);
  const both = createClient(Both, client);
  expect([await both[A](null), await both[B](null, { metadata: { a: "1" } })]).toEqual(["a", "b"]);
  expect(await createClient(OnlyA, client)[A](null)).toBe("a");
  expect(names).toEqual([`S/${A}`, `S/${B}`, `S/${A}`]);
  expect(() => server.addService(OnlyB, METHODS)).toThrow("already registered");
});

test("a stream shares its command with a method of another service", async () => {
  const [first, second] = findTwins((index) => [`S${index}`, "get"]);
  const One = jsonService(`S${first}`, { get: unary<null, string>() });
  const Many = jsonService(`S${second}`, { get: serverStream<null, string>() });
  const { server, client } = await start();
  server.addService(One, { get: () => "one" });
  server.addService(Many, {
    async *get() {
      yield "many";
    },
  });
  expect(await createClient(One, client).get(null)).toBe("one");
  for await (const text of createClient(Many, client).get(null)) {
    expect(text).toBe("many");
  }
  expect.assertions(2);
});

test("a method that the server lacks does not reach the one with its command", async () => {
  const { server, client } = await start();
  server.addService(OnlyA, METHODS);
  await expect(createClient(OnlyB, client)[B](null)).rejects.toMatchObject(UNKNOWN);
});

test("a call without an id is served until its command has a second method", async () => {
  const { server, client } = await start();
  server.addService(OnlyA, METHODS);
  expect(String(await client.request(COMMAND, "null"))).toBe('"a"');
  server.addService(OnlyB, METHODS);
  await expect(client.request(COMMAND, "null")).rejects.toMatchObject(UNKNOWN);
});

test("a server without method ids gets no call that it could confuse", async () => {
  const { server, client, names } = await start({}, true);
  server.addService(OnlyA, METHODS);
  expect(await createClient(OnlyA, client)[A](null)).toBe("a");
  await expect(createClient(Both, client)[B](null)).rejects.toMatchObject({
    code: "DT_RPC_SERVICE",
    mayHaveExecuted: false,
  });
  expect(names).toHaveLength(1);
});

test.for([false, true])(
  "the permission for one method does not cover its twin, with async %s",
  async (isAsync) => {
    const decide = (isAllowed: boolean) => (isAsync ? Promise.resolve(isAllowed) : isAllowed);
    const listed = await start({ authorize: (_, command) => decide(command === COMMAND) });
    const open = await start({ authorize: () => decide(true) });
    [listed, open].forEach(({ server }) => server.addService(Both, METHODS));
    await expect(createClient(Both, listed.client)[B](null)).rejects.toMatchObject({
      remoteCode: "DT_RPC_DENIED",
    });
    expect(await createClient(Both, open.client)[B](null)).toBe("b");
  },
);
