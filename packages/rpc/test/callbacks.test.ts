import { until } from "@dt/test-kit";
import { expect } from "vitest";
import {
  CommandTable,
  RpcMetrics,
  Status,
  TrafficRecorder,
  createClient,
  logging,
  tracing,
  type RpcError,
} from "../src/index.ts";
import { asyncHandler } from "../src/incoming/async-handler.ts";
import { ASKS_NOTE } from "../src/outgoing/call-parent.ts";
import { ECHO, readText, writeText } from "./support/bodies.ts";
import { ChatDefinition, line, plain, type Chat } from "./support/chat.ts";
import { collect } from "./support/collect.ts";
import {
  HANDLER_FAILED,
  OK,
  outcome,
  testFunctions,
  type Fn,
  type Row,
} from "./support/own-functions.ts";

/** The command whose handler each test provides. */
const OWN = 300;

/** A row for an interceptor hook whose failure does not affect the call. */
function interceptorRow(hook: "onReply" | "onCall" | "onOutcome"): Row {
  return {
    name: `Interceptor.${hook}`,
    ...OK,
    right() {},
    counter: "interceptorErrors",
    async run(fn, start) {
      const interceptors = [{ [hook]: fn }];
      const { call } = await start({ serverDeps: { interceptors }, clientDeps: { interceptors } });
      return call();
    },
  };
}

/** A row for a method of a typed service. */
function methodRow(
  method: keyof Chat,
  call: (chat: ReturnType<typeof createClient<typeof ChatDefinition>>) => Promise<unknown>,
  nonsense: string,
): Row {
  return {
    name: `typed method ${method}`,
    async: "ok",
    thrown: HANDLER_FAILED,
    nonsense,
    right: plain[method] as Fn,
    counter: "handlerErrors",
    countsNonsense: true,
    async run(fn, start) {
      const { server, client } = await start({});
      server.addService(ChatDefinition, { ...plain, [method]: fn });
      return outcome(call(createClient(ChatDefinition, client)));
    },
  };
}

testFunctions([
  {
    name: "handler",
    async: "ok",
    thrown: HANDLER_FAILED,
    nonsense: "DT_RPC_TIMEOUT",
    right: (request) => request.replyEmpty(),
    counter: "handlerErrors",
    async run(fn, start) {
      const { server, client } = await start({});
      server.commands.on(OWN, fn);
      return outcome(client.call(OWN, 0, 200, writeText, "", readText));
    },
  },
  {
    name: "handler of a group's one-way",
    ...OK,
    right() {},
    counter: "handlerErrors",
    async run(fn, start) {
      const { server, client, call } = await start({});
      server.groups.register(7, new CommandTable().on(OWN, fn));
      client.oneWay(OWN, 7, writeText, "");
      return call();
    },
  },
  {
    name: "asyncHandler",
    async: "ok",
    thrown: HANDLER_FAILED,
    nonsense: "DT_RPC_REMOTE DT_RPC_REPLY_ENCODE",
    right: (_request, body) => body,
    counter: "handlerErrors",
    countsNonsense: true,
    async run(fn, start) {
      const { server, client } = await start({});
      server.commands.on(OWN, asyncHandler(fn));
      return outcome(client.call(OWN, 0, 5000, writeText, "x", readText));
    },
  },
  {
    name: "encode function of a reply",
    async: "DT_RPC_REMOTE DT_RPC_REPLY_ENCODE",
    thrown: "DT_RPC_REMOTE DT_RPC_REPLY_ENCODE",
    nonsense: "ok",
    right: (writer) => writer.utf8("late"),
    counter: "handlerErrors",
    async run(fn, start) {
      const { server, client, call } = await start({});
      server.commands.on(OWN, (request) => request.reply(fn, null));
      const ended = await outcome(client.call(OWN, 0, 5000, writeText, "", readText));
      // Whatever an async function writes later must not end up in another frame.
      expect(await call()).toBe("ok");
      return ended;
    },
  },
  {
    name: "encode function of an error's detail",
    async: "DT_RPC_REMOTE NO",
    thrown: "DT_RPC_REMOTE NO",
    nonsense: "DT_RPC_REMOTE NO",
    right: (writer) => writer.utf8("late"),
    counter: null,
    async run(fn, start) {
      const { server, client, call } = await start({});
      server.commands.on(OWN, (request) => request.failWith(Status.denied, "NO", "no", fn, null));
      const ended = await outcome(client.call(OWN, 0, 5000, writeText, "", readText));
      expect(await call()).toBe("ok");
      return ended;
    },
  },
  {
    name: "encode function of a call",
    async: "DT_RPC_ENCODE",
    thrown: "DT_RPC_ENCODE",
    nonsense: "ok",
    right: (writer) => writer.utf8("late"),
    counter: null,
    async run(fn, start) {
      const { client, call } = await start({});
      const ended = await outcome(client.call(ECHO, 0, 5000, fn, null, readText));
      expect(await call()).toBe("ok");
      return ended;
    },
  },
  {
    name: "decode function",
    async: "ok",
    thrown: "DT_RPC_BAD_REPLY",
    nonsense: "ok",
    right: readText,
    counter: null,
    async run(fn, start) {
      const { client } = await start({});
      return outcome(client.call(ECHO, 0, 5000, writeText, "x", fn));
    },
  },
  {
    name: "CallCompletion.onReply",
    async: "no failure",
    thrown: "DT_RPC_BAD_REPLY",
    nonsense: "no failure",
    right() {},
    counter: null,
    async run(fn, start) {
      const { client, call } = await start({});
      let failed = "no failure";
      const onFail = ({ code }: RpcError): void => {
        failed = code;
      };
      client.start(ECHO, 0, 5000, writeText, "x", { onReply: fn, onFail });
      await call();
      return failed;
    },
  },
  {
    name: "CallCompletion.onNote",
    ...OK,
    right() {},
    counter: "completionErrors",
    async run(fn, start) {
      const { server, client } = await start({});
      const table = new CommandTable().on(ECHO, (request) => request.replyEmpty());
      table.note = (writer) => writeText(writer, "a note");
      server.groups.register(7, table);
      return new Promise((resolve) => {
        const onReply = (): void => resolve("ok");
        const completion = { onNote: fn, onReply, onFail: ({ code }: RpcError) => resolve(code) };
        client.start(ECHO, 7, 5000, writeText, "x", completion, ASKS_NOTE);
      });
    },
  },
  {
    name: "CallCompletion.onFail",
    ...OK,
    right() {},
    counter: "completionErrors",
    async run(fn, start) {
      const { client, call } = await start({});
      client.start(999, 0, 5000, writeText, "x", { onReply() {}, onFail: fn });
      return call();
    },
  },
  {
    name: "authorize",
    async: "ok",
    thrown: "DT_RPC_REMOTE DT_RPC_DENIED",
    nonsense: "DT_RPC_REMOTE DT_RPC_DENIED",
    right: () => true,
    counter: "handlerErrors",
    async run(fn, start) {
      const { call } = await start({ serverOptions: { authorize: fn } });
      return call();
    },
  },
  {
    name: "onHandshake of a server",
    async: "ok",
    thrown: "DT_RPC_REFUSED DT_RPC_HANDSHAKE_FAILED",
    nonsense: "DT_RPC_REFUSED DT_RPC_HANDSHAKE_FAILED",
    right: () => null,
    counter: "callbackErrors",
    countsNonsense: true,
    async run(fn, start) {
      const { client } = await start({ connects: false, serverDeps: { onHandshake: fn } });
      return outcome(client.connect());
    },
  },
  {
    name: "onHandshake of a client",
    async: "ok",
    thrown: "DT_RPC_LISTENER",
    nonsense: "DT_RPC_LISTENER",
    right: () => null,
    counter: "callbackErrors",
    countsNonsense: true,
    async run(fn, start) {
      const { client } = await start({ connects: false, clientDeps: { onHandshake: fn } });
      return outcome(client.connect());
    },
  },
  {
    name: "Interceptor.onRequest",
    async: "ok",
    thrown: HANDLER_FAILED,
    nonsense: "ok",
    right() {},
    counter: "handlerErrors",
    async run(fn, start) {
      const { call } = await start({ serverDeps: { interceptors: [{ onRequest: fn }] } });
      return call();
    },
  },
  { ...interceptorRow("onReply") },
  { ...interceptorRow("onCall") },
  { ...interceptorRow("onOutcome") },
  {
    name: "onSpan of tracing",
    ...OK,
    right() {},
    counter: "interceptorErrors",
    async run(fn, start) {
      const { call } = await start({ serverDeps: { interceptors: [tracing({ onSpan: fn })] } });
      return call();
    },
  },
  {
    name: "sample of tracing",
    ...OK,
    right: () => true,
    // The sampling decision must be synchronous, so a promise counts as false.
    counter: null,
    async run(fn, start) {
      const { call } = await start({ clientDeps: { interceptors: [tracing({ sample: fn })] } });
      return call();
    },
  },
  {
    name: "commandName of metrics",
    ...OK,
    right: () => "own",
    counter: null,
    async run(fn, start) {
      const metrics = new RpcMetrics({ commandName: fn });
      const { call } = await start({ serverDeps: { interceptors: [metrics] } });
      await call();
      await Promise.all(metrics.metrics().map((metric) => metric.get()));
      return "ok";
    },
  },
  {
    name: "logger of the logging interceptor",
    ...OK,
    right() {},
    counter: "interceptorErrors",
    async run(fn, start) {
      const logger = { debug: fn, info: fn, warn: fn, error: fn };
      const { call } = await start({ serverDeps: { interceptors: [logging(logger)] } });
      return call();
    },
  },
  {
    name: "sink of a recorder",
    async: "ok",
    thrown: "DT_RPC_RECORDING",
    nonsense: "ok",
    right() {},
    counter: null,
    async run(fn, start) {
      const recorder = new TrafficRecorder({ write: fn, close: fn });
      const { call } = await start({ serverDeps: { interceptors: [recorder] } });
      expect(await call()).toBe("ok");
      return outcome(recorder.close());
    },
  },
  {
    name: "random of a client",
    ...OK,
    right: () => 0.5,
    counter: null,
    async run(fn, start) {
      const { server, client, call } = await start({ clientDeps: { random: fn } });
      for (const connection of server.connections) {
        void connection.close();
      }
      await until("the end of the connection", () => !client.isConnected);
      await until("the next connection", () => client.isConnected);
      return call();
    },
  },
  methodRow("rooms", (chat) => chat.rooms({ prefix: "" }), "DT_RPC_REMOTE DT_RPC_REPLY_ENCODE"),
  methodRow("history", (chat) => collect(chat.history({ room: "r" })), HANDLER_FAILED),
  methodRow("import", (chat) => chat.import([line("x")]), "DT_RPC_REMOTE DT_RPC_REPLY_ENCODE"),
  methodRow("join", (chat) => collect(chat.join([line("x")])), HANDLER_FAILED),
]);
