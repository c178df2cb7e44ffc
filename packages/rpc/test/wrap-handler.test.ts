import { AsyncLocalStorage } from "node:async_hooks";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import {
  createClient,
  ServiceError,
  Status,
  type Handler,
  type IncomingRequest,
  type Interceptor,
} from "../src/index.ts";
import { ECHO, HOLD, NOTE, writeText } from "./support/bodies.ts";
import { ChatDefinition, line, linesOf } from "./support/chat.ts";
import { collect } from "./support/collect.ts";
import { failureOf } from "./support/failure.ts";
import { holdOn, startClient, startServer } from "./support/pair.ts";

const storage = new AsyncLocalStorage<string>();
const current = (): string => storage.getStore() ?? "none";
const byName: Interceptor = {
  wrapHandler: (request, next) =>
    storage.run(request.commandName?.split("/")[1] ?? `${request.command}`, next),
};

async function start(interceptors: readonly Interceptor[]) {
  const { server, address } = await startServer({}, { interceptors });
  return { server, client: await startClient({ address, streamWindowMessages: 2 }) };
}

test.each([
  ["alone", []],
  ["after an async onRequest", [{ onRequest: () => setImmediate() }]],
])("the context of wrapHandler covers every kind of typed method, %s", async (_, others) => {
  const { server, client } = await start([...others, byName]);
  const left = Promise.withResolvers<string>();
  server.addService(ChatDefinition, {
    rooms: async () => (await setImmediate(), { rooms: [current()] }),
    async *history() {
      try {
        for (;;) {
          yield line(current());
        }
      } finally {
        left.resolve(current());
      }
    },
    async import(lines) {
      await collect(lines);
      return { lines: current().length };
    },
    async *join(lines) {
      for await (const _line of lines) {
        yield line(current());
      }
    },
  });
  const chat = createClient(ChatDefinition, client);
  // The generator waits for credit many times.
  const history = async (): Promise<string[]> => {
    const texts: string[] = [];
    for await (const { text } of chat.history({ room: "r" })) {
      if (texts.push(text) === 50) {
        break;
      }
    }
    return [...new Set(texts)];
  };
  expect(
    await Promise.all([
      chat.rooms({ prefix: "" }),
      history(),
      chat.import(linesOf("a")),
      collect(chat.join(linesOf("a", "b"))),
      left.promise,
    ]),
  ).toEqual([
    { rooms: ["Rooms"] },
    ["History"],
    { lines: "Import".length },
    [line("Join"), line("Join")],
    "History",
  ]);
});

test("wrappers nest in list order, and cover one-way messages and delegated handlers", async () => {
  const inner: Interceptor = {
    onArrival() {},
    wrapHandler: (_request, next) => storage.run(`${current()} inner`, next),
  };
  const { server, client } = await start([byName, inner]);
  const noted = new Promise((resolve) => server.commands.on(NOTE, () => resolve(current())));
  client.oneWay(NOTE, 0, writeText, "");
  expect(await noted).toBe(`${NOTE} inner`);

  const held = holdOn(server.commands);
  const response = client.request(HOLD);
  await expect.poll(() => held.length).toBe(1);
  const delegate: Handler = (request) => request.reply(writeText, current());
  held[0]?.handleBy(delegate, Buffer.alloc(0), 0, 0);
  expect(String(await response)).toBe(`${HOLD} inner`);
});

test("a wrapper that responds, throws or calls next late skips the handler, which runs at most once", async () => {
  let wrap: (request: IncomingRequest, next: () => void) => unknown;
  const { server, client } = await start([{ wrapHandler: (request, next) => wrap(request, next) }]);
  let runs = 0;
  server.commands.on(HOLD, async (request) => {
    runs++;
    await setImmediate();
    request.replyEmpty();
  });
  wrap = (request, next) => (request.fail(Status.denied, "RESPONDED", ""), next());
  expect((await failureOf(client.request(HOLD))).remoteCode).toBe("RESPONDED");
  wrap = () => {
    throw new ServiceError(Status.denied, "THROWN", "");
  };
  expect((await failureOf(client.request(HOLD))).remoteCode).toBe("THROWN");
  wrap = (_request, next) => Promise.resolve().then(next);
  expect((await failureOf(client.request(HOLD))).status).toBe(Status.internal);
  expect(runs).toBe(0);
  wrap = (_request, next) => (next(), next());
  await client.request(HOLD);
  expect([runs, String(await client.request(ECHO, "a"))]).toEqual([1, "a"]);
});
