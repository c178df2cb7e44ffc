import { describe, expect, test } from "vitest";
import { Status, createClient, logging, type Logger, type RequestContext } from "../src/index.ts";
import { FAIL, ECHO, readText, writeText } from "./support/bodies.ts";
import { ChatDefinition, plain } from "./support/chat.ts";
import { failureOf } from "./support/failure.ts";
import { startClient, startServer } from "./support/pair.ts";

// JavaScript programs pass these arguments, and they must keep working.

describe("a logger", () => {
  test("can omit levels, and can be a function with level methods", async () => {
    const messages: string[] = [];
    const error = (_facts: object, message: string): void => void messages.push(message);
    for (const some of [{ error }, Object.assign(() => {}, { error })]) {
      const logger = some as unknown as Logger;
      const deps = { logger, interceptors: [logging(logger)] };
      const { server, address } = await startServer({}, deps);
      server.commands.on(FAIL, () => {
        throw new Error("a bug");
      });
      const client = await startClient({ address }, deps);
      const failure = await failureOf(client.call(FAIL, 0, 5000, writeText, "", readText));
      expect(failure.status).toBe(Status.internal);
      await client.close();
      await server.close();
      expect(server.counters.callbackErrors + client.counters.callbackErrors).toBe(0);
      expect(server.counters.interceptorErrors).toBe(0);
    }
    expect(messages).toEqual(["handler failed", "handler failed"]);
  });
});

test("a class can serve and intercept with its static methods", async () => {
  class Rooms {
    static rooms = plain.rooms;
    static join = plain.join;
    static history = plain.history;
    static import = plain.import;
  }
  class Count {
    static onRequests = 0;
    static onRequest(): void {
      Count.onRequests++;
    }
  }
  const { server, address } = await startServer({}, { interceptors: [Count] });
  server.addService(ChatDefinition, Rooms);
  const client = await startClient({ address });
  await createClient(ChatDefinition, client).rooms({ prefix: "" });
  expect(Count.onRequests).toBe(1);
});

test("an interceptor can have properties whose names resemble its hooks", async () => {
  class Counting {
    onRequests = 0;
    onRequest(_context: RequestContext): void {
      this.onRequests++;
    }
  }
  const counting = new Counting();
  const { address } = await startServer({}, { interceptors: [counting] });
  const client = await startClient({ address });
  expect(await client.call(ECHO, 0, 5000, writeText, "x", readText)).toBe("x");
  expect(counting.onRequests).toBe(1);
});

test("connect and close can be used as callbacks that receive other arguments", async () => {
  const { server, address } = await startServer();
  const client = await startClient({ address });
  // As `process.on("SIGTERM", ...)` and retry libraries do.
  const call = (fn: unknown, ...args: unknown[]) =>
    (fn as (...any: unknown[]) => Promise<void>)(...args);
  await call(client.connect.bind(client), 1);
  await call(client.close.bind(client), "SIGTERM", 15);
  await call(server.close.bind(server), null);
  expect(client.isConnected).toBe(false);
});
