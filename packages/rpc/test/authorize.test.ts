import { until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import {
  CommandTable,
  ServiceError,
  Status,
  tokenAuth,
  tokenCredentials,
  tokenDigest,
  type Handler,
} from "../src/index.ts";
import { ECHO, HOLD, NOTE, readText, writeText } from "./support/bodies.ts";
import { Tally, failureOf } from "./support/failure.ts";
import { echo, holdOn, startClient, startServer } from "./support/pair.ts";

const tokens = tokenAuth([{ name: "ci", sha256: tokenDigest("t0ken") }]);
const ci = tokenCredentials("t0ken", { allowPlaintext: true });

describe("authorize", () => {
  test("decides by identity, command and group, for requests and one-ways", async () => {
    const asked: unknown[] = [];
    const { server, address } = await startServer({
      auth: { mechanisms: [tokens] },
      authorize({ name }, command, groupId) {
        asked.push([name, command, groupId]);
        return command === ECHO && groupId !== 6;
      },
    });
    server.groups.register(5, new CommandTable().on(ECHO, echo));
    server.groups.register(6, new CommandTable().on(ECHO, echo));
    const client = await startClient({ address, auth: ci });
    const nacks: unknown[] = [];
    client.connection?.onNack((groupId, status, command) => nacks.push([groupId, status, command]));
    expect(await client.call(ECHO, 5, 5000, writeText, "hi", readText)).toBe("hi");
    const denied = await failureOf(client.call(ECHO, 6, 5000, writeText, "hi", readText));
    expect(denied).toMatchObject({
      code: "DT_RPC_REMOTE",
      status: Status.denied,
      remoteCode: "DT_RPC_DENIED",
      mayHaveExecuted: false,
    });
    client.oneWay(NOTE, 0, writeText, "");
    await until("the nack", () => nacks.length === 1);
    expect(nacks).toEqual([[0, Status.denied, NOTE]]);
    expect(asked).toEqual([
      ["ci", ECHO, 5],
      ["ci", ECHO, 6],
      ["ci", NOTE, 0],
    ]);
  });

  test("denies the request if it throws, and the connection stays open", async () => {
    let calls = 0;
    const { server, address } = await startServer({
      authorize() {
        calls++;
        if (calls === 1) {
          throw new Error("no decision");
        }
        return true;
      },
    });
    const client = await startClient({ address });
    const error = await failureOf(client.call(ECHO, 0, 5000, writeText, "", readText));
    expect(error.remoteCode).toBe("DT_RPC_DENIED");
    expect(await client.call(ECHO, 0, 5000, writeText, "x", readText)).toBe("x");
    expect(server.counters.handlerErrors).toBe(1);
  });

  test("can be async, and requests and one-ways keep their order", async () => {
    const waiting: ((isAllowed: boolean) => void)[] = [];
    const { server, address } = await startServer({
      authorize: (_identity, command) =>
        command === ECHO || new Promise((resolve) => waiting.push(resolve)),
    });
    const handled: string[] = [];
    const note: Handler = (request, body, start, end) => {
      handled.push(readText(body, start, end));
      request.replyEmpty();
    };
    server.commands.on(NOTE, note).on(HOLD, note).off(ECHO);
    server.commands.on(ECHO, note);
    const client = await startClient({ address });
    const first = client.call(HOLD, 0, 5000, writeText, "first", readText);
    const denied = failureOf(client.call(HOLD, 0, 5000, writeText, "denied", readText));
    client.oneWay(NOTE, 0, writeText, "second");
    const third = client.call(ECHO, 0, 5000, writeText, "third", readText);
    await until("the questions", () => waiting.length === 3);
    waiting[2]?.(true);
    waiting[1]?.(false);
    expect(await denied).toMatchObject({ status: Status.denied, remoteCode: "DT_RPC_DENIED" });
    expect(handled).toEqual([]);
    waiting[0]?.(true);
    await Promise.all([first, third]);
    expect(handled).toEqual(["first", "second", "third"]);
    expect([...server.connections][0]?.inFlightRequests).toBe(0);
  });

  test("drops requests that are cancelled or expire while it is pending", async () => {
    const waiting: ((isAllowed: boolean) => void)[] = [];
    const { server, address } = await startServer({
      authorize: () => new Promise((resolve) => waiting.push(resolve)),
    });
    const client = await startClient({ address });
    const outcome = new Tally();
    const { connection } = client;
    const call = connection?.start(ECHO, 0, 0, writeText, "", outcome) ?? 0;
    const late = failureOf(client.call(ECHO, 0, 20, writeText, "", readText));
    await until("the questions", () => waiting.length === 2);
    connection?.cancel(call, null);
    // The server counts the timeout from the arrival of the request, so it expires later than the client's.
    const arrivedMs = performance.now();
    await until("the server's deadline", () => performance.now() > arrivedMs + 100);
    expect((await late).code).toBe("DT_RPC_TIMEOUT");
    const last = client.call(ECHO, 0, 5000, writeText, "last", readText);
    await until("the last question", () => waiting.length === 3);
    waiting.forEach((resolve) => resolve(true));
    expect(await last).toBe("last");
    expect(server.counters).toMatchObject({ cancelledBeforeHandling: 1, expiredBeforeHandling: 1 });
    expect([...server.connections][0]?.inFlightRequests).toBe(0);
  });

  test("does not prevent the cancellation of a request queued after a pending decision", async () => {
    const waiting: ((isAllowed: boolean) => void)[] = [];
    const { server, address } = await startServer({
      authorize: () => new Promise((resolve) => waiting.push(resolve)),
    });
    const client = await startClient({ address });
    const { connection } = client;
    const first = client.call(ECHO, 0, 0, writeText, "first", readText);
    const call = connection?.start(HOLD, 0, 0, writeText, "", new Tally()) ?? 0;
    const held = holdOn(server.commands);
    await until("the questions", () => waiting.length === 2);
    waiting[1]?.(true);
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
    connection?.cancel(call, null);
    await until("the cancellation", () => server.counters.framesIn === 3);
    waiting[0]?.(true);
    expect(await first).toBe("first");
    await until("the end of both", () => [...server.connections][0]?.inFlightRequests === 0);
    expect(held).toEqual([]);
    expect(server.counters.cancelledBeforeHandling).toBe(1);
  });

  test("can deny with a custom code by throwing a ServiceError", async () => {
    const { server, address } = await startServer({
      authorize() {
        throw new ServiceError(Status.unauthenticated, "LOGIN_ENDED", "log in again");
      },
    });
    const client = await startClient({ address });
    const error = await failureOf(client.call(ECHO, 0, 5000, writeText, "", readText));
    expect(error).toMatchObject({ status: Status.unauthenticated, remoteCode: "LOGIN_ENDED" });
    expect(server.counters.handlerErrors).toBe(0);
  });
});
