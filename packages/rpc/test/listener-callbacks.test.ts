import { until } from "@dt/test-kit";
import { expect, onTestFinished } from "vitest";
import { RpcPool, type CallCompletion, type RpcError, type StreamConsumer } from "../src/index.ts";
import { NOTE, writeText } from "./support/bodies.ts";
import { tokens } from "./support/credentials.ts";
import {
  HANDLER_FAILED,
  OK,
  outcome,
  outcomeOf,
  testFunctions,
  type Fn,
  type Outcomes,
  type Row,
  type World,
} from "./support/own-functions.ts";

/** The command that opens a stream. */
const OWN = 300;
const LOST = "DT_RPC_CONNECTION_LOST";

/** A row for a listener whose failure closes the connection. */
function connectionRow(name: string, listen: (world: World, fn: Fn) => Promise<void>): Row {
  return {
    name,
    async: "open",
    thrown: "DT_RPC_LISTENER",
    nonsense: "open",
    right() {},
    counter: "callbackErrors",
    async run(fn, start) {
      const world = await start({ connects: false });
      const { server, client } = world;
      let ended = "open";
      const watch = (error: RpcError | null): void => {
        if (error?.code === "DT_RPC_LISTENER") {
          ended = error.code;
        }
      };
      server.onConnection((connection) => connection.onClose(watch));
      client.onConnect((connection) => connection.onClose(watch));
      await listen(world, fn);
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
      return ended;
    },
  };
}

/** A row for a listener of an event that has already completed. */
function listenerRow(name: string, listen: (world: World, fn: Fn) => Promise<void>): Row {
  return {
    name,
    ...OK,
    right() {},
    counter: "callbackErrors",
    async run(fn, start) {
      const world = await start({});
      let calls = 0;
      await listen(world, (...input) => {
        calls++;
        return fn(...input);
      });
      await until("the event", () => calls > 0);
      return "ok";
    },
  };
}

const WINDOW = { messages: 2, bytes: 1024 };
const silent: StreamConsumer = { onMessage() {}, onEnd() {}, onWritable() {}, onAbort() {} };

/** A row for a hook of a stream consumer on the accepting side. */
function consumerRow(
  hook: keyof StreamConsumer,
  outcomes: Outcomes,
  counter: Row["counter"] = "callbackErrors",
): Row {
  return {
    name: `StreamConsumer.${hook}`,
    ...outcomes,
    right() {},
    counter,
    async run(fn, start) {
      const { server, client, call } = await start({});
      let calls = 0;
      server.commands.on(OWN, (request) => {
        const heard: Fn = (...input) => {
          calls++;
          return fn(...input);
        };
        const consumer = { ...silent, [hook]: heard };
        const accepted = request.connection.streams.accept(request, WINDOW, consumer);
        if (hook === "onWritable") {
          // The opener has granted credit for one message, so the second must wait.
          accepted?.stream.send(writeText, "a");
          accepted?.stream.send(writeText, "b");
        }
      });
      const connection = client.connection!;
      return new Promise((resolve) => {
        const ended: CallCompletion = {
          onReply: () => resolve("ok"),
          onFail: (error) => resolve(outcomeOf(error)),
        };
        const taker: StreamConsumer = {
          ...silent,
          onMessage: (_body, from, to) => stream?.consumed(1, to - from),
          onWritable() {
            if (hook !== "onEnd" || calls === 0) {
              stream?.send(writeText, "message");
            }
            if (hook === "onEnd") {
              stream?.end();
            }
          },
        };
        const { streams } = connection;
        const window = hook === "onWritable" ? { messages: 1, bytes: 64 } : WINDOW;
        const stream = streams.open(OWN, 0, 0, writeText, "", window, taker, ended);
        stream?.send(writeText, "message");
        const giveUp = (): void => connection.cancel(stream?.id ?? 0, null);
        if (hook === "onAbort") {
          setImmediate(giveUp);
        }
        // The effect of the event arrives before the response to a later call.
        void until("the event", () => calls > 0)
          .then(call)
          .then(giveUp);
      });
    },
  };
}

testFunctions([
  connectionRow("RpcServer.onConnection", async ({ server, client }, fn) => {
    server.onConnection(fn);
    await client.connect();
    await until("the connection", () => server.counters.connectionsOpened > 0);
  }),
  connectionRow("RpcClient.onConnect", async ({ client }, fn) => {
    client.onConnect(fn);
    await client.connect();
  }),
  connectionRow("Connection.onNack", async ({ client }, fn) => {
    await client.connect();
    let nacks = 0;
    client.connection?.onNack(fn);
    client.connection?.onNack(() => {
      nacks++;
    });
    client.oneWay(NOTE, 0, writeText, "");
    await until("the nack", () => nacks === 1);
  }),
  listenerRow("Connection.onClose", async ({ client }, fn) => {
    client.connection?.onClose(fn);
    await client.connection?.close();
  }),
  listenerRow("RpcClient.onDisconnect", async ({ client }, fn) => {
    client.onDisconnect(fn);
    await client.connection?.close();
  }),
  listenerRow("RpcClient.onAttemptFailed", async ({ server, client }, fn) => {
    client.onAttemptFailed(fn);
    await server.close();
  }),
  listenerRow("RpcPool.onDisconnect", async ({ address, counters, logger }, fn) => {
    const pool = new RpcPool({ addresses: [address] }, { logger });
    counters.push(...pool.endpoints.map(({ client }) => client.counters));
    onTestFinished(() => pool.close());
    pool.onDisconnect(fn);
    await pool.connect();
    await pool.connection?.close();
  }),
  {
    name: "RpcServer.onRefused",
    ...OK,
    right() {},
    counter: "callbackErrors",
    async run(fn, start) {
      const { server, client } = await start({
        connects: false,
        serverOptions: { auth: { mechanisms: [tokens] } },
      });
      server.onRefused(fn);
      expect(await outcome(client.connect())).toBe("DT_RPC_REFUSED DT_RPC_UNAUTHENTICATED");
      return "ok";
    },
  },
  consumerRow(
    "onMessage",
    { async: "DT_RPC_CANCELLED", thrown: HANDLER_FAILED, nonsense: "DT_RPC_CANCELLED" },
    "handlerErrors",
  ),
  consumerRow("onEnd", { async: "DT_RPC_CANCELLED", thrown: LOST, nonsense: "DT_RPC_CANCELLED" }),
  consumerRow("onWritable", {
    async: "DT_RPC_CANCELLED",
    thrown: LOST,
    nonsense: "DT_RPC_CANCELLED",
  }),
  consumerRow("onAbort", {
    async: "DT_RPC_CANCELLED",
    thrown: "DT_RPC_CANCELLED",
    nonsense: "DT_RPC_CANCELLED",
  }),
]);
