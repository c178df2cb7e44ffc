import { until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import {
  Status,
  type CallContext,
  type Handler,
  type Interceptor,
  type RequestContext,
} from "../src/index.ts";
import { ECHO, FAIL, HOLD, NOTE, readText, writeText } from "./support/bodies.ts";
import { Tally, failureOf } from "./support/failure.ts";
import { LOOPBACK, holdOn, startClient, startServer } from "./support/pair.ts";

interface Seen {
  readonly log: string[];
  readonly interceptor: Interceptor;
}

function text(context: RequestContext | CallContext): string {
  return readText(context.body, context.start, context.end);
}

/** An interceptor that logs every hook call. */
function watcher(name: string): Seen {
  const log: string[] = [];
  return {
    log,
    interceptor: {
      onRequest(context) {
        log.push(`${name} request ${context.request.command} ${text(context)}`);
      },
      onReply(context) {
        const { status, code, isSent } = context;
        log.push(`${name} reply ${status} ${code} ${isSent} ${text(context)}`);
      },
      onCall(context) {
        log.push(`${name} call ${context.command} ${context.groupId} ${context.timeoutMs}`);
      },
      onOutcome(context) {
        log.push(`${name} outcome ${context.error?.code ?? "ok"} ${text(context)}`);
      },
    },
  };
}

async function startWatched(
  serverSide: readonly Interceptor[],
  clientSide: readonly Interceptor[] = [],
) {
  const { server, address } = await startServer({}, { interceptors: serverSide }, LOOPBACK);
  const client = await startClient({ address }, { interceptors: clientSide });
  return { server, client };
}

describe("interceptors", () => {
  test("see each request and reply with their bodies, nested in list order", async () => {
    const log: string[] = [];
    const outer = { ...watcher("outer") };
    const inner = { ...watcher("inner") };
    const both = [outer, inner].map(({ interceptor, log: own }) => ({
      onRequest(context: RequestContext) {
        void interceptor.onRequest?.(context);
        log.push(own.at(-1) ?? "");
      },
      onReply(context: RequestContext) {
        interceptor.onReply?.(context);
        log.push(own.at(-1) ?? "");
      },
    }));
    const { client } = await startWatched(both);
    await client.call(ECHO, 0, 5000, writeText, "hello", readText);
    expect(log).toEqual([
      "outer request 256 hello",
      "inner request 256 hello",
      "inner reply 0 null true hello",
      "outer reply 0 null true hello",
    ]);
  });

  test("see every error response with its status and code", async () => {
    const { log, interceptor } = watcher("s");
    const { server, client } = await startWatched([interceptor]);
    server.commands.on(FAIL, (request) => request.fail(Status.denied, "NO", "no"));
    server.commands.on(300, () => {
      throw new Error("broken");
    });
    server.commands.on(301, (request) => {
      request.reply(() => {
        throw new Error("cannot be encoded");
      }, null);
    });
    await failureOf(client.call(FAIL, 0, 5000, writeText, "a", readText));
    await failureOf(client.call(300, 0, 5000, writeText, "b", readText));
    await failureOf(client.call(301, 0, 5000, writeText, "c", readText));
    expect(log).toEqual([
      `s request ${FAIL} a`,
      `s reply ${Status.denied} NO true `,
      "s request 300 b",
      `s reply ${Status.internal} DT_RPC_HANDLER_FAILED true `,
      "s request 301 c",
      `s reply ${Status.internal} DT_RPC_REPLY_ENCODE true `,
    ]);
  });

  test("do not see a call that throws synchronously", async () => {
    const seen: string[] = [];
    const { server, address } = await startServer();
    const client = await startClient(
      { address },
      {
        interceptors: [{ onCall: () => seen.push("call"), onOutcome: () => seen.push("outcome") }],
      },
    );
    expect(() => client.call(ECHO, 0, NaN, writeText, "", readText)).toThrow(RangeError);
    expect(seen).toEqual([]);
    await client.call(ECHO, 0, 0, writeText, "", readText);
    expect(seen).toEqual(["call", "outcome"]);
    expect(server.connections.size).toBe(1);
  });

  test("are notified once of a response that could not be sent", async () => {
    const { log, interceptor } = watcher("s");
    const { server, client } = await startWatched([interceptor]);
    const held = holdOn(server.commands);
    const call = failureOf(client.call(HOLD, 0, 0, writeText, "", readText));
    await until("the request", () => held.length === 1);
    await client.close();
    await call;
    await until("the end of the connection", () => server.connections.size === 0);
    held[0]?.replyEmpty();
    expect(log.slice(1)).toEqual(["s reply 0 null false "]);
  });

  test("can respond instead of the handler", async () => {
    const { log, interceptor } = watcher("later");
    const gate: Interceptor = {
      onRequest({ request }) {
        request.fail(Status.denied, "CLOSED_TODAY", "come back tomorrow");
      },
    };
    const { server, client } = await startWatched([gate, interceptor]);
    let handled = 0;
    server.commands.on(300, () => {
      handled++;
    });
    const error = await failureOf(client.call(300, 0, 5000, writeText, "", readText));
    expect(error).toMatchObject({ status: Status.denied, remoteCode: "CLOSED_TODAY" });
    expect(handled).toBe(0);
    expect(log).toEqual([`later reply ${Status.denied} CLOSED_TODAY true `]);
  });

  test("can be async: the handler and later requests wait for them", async () => {
    const log: string[] = [];
    let open = (): void => {};
    const gate = new Promise<void>((resolve) => {
      open = resolve;
    });
    const slow: Interceptor = {
      onRequest: async (context) => {
        if (context.request.command === HOLD) {
          await gate;
          log.push(`slow ${text(context)}`);
        }
        if (context.request.command === FAIL) {
          context.request.fail(Status.denied, "NOT_TODAY", "come back tomorrow");
        }
      },
    };
    const { interceptor, log: seen } = watcher("later");
    const { server, client } = await startWatched([slow, interceptor]);
    const note: Handler = (request, body, start, end) => {
      log.push(`handler ${readText(body, start, end)}`);
      request.replyEmpty();
    };
    server.commands.on(HOLD, note).on(NOTE, note).on(FAIL, note);
    const calls = [HOLD, NOTE].map((command) =>
      client.call(command, 0, 5000, writeText, `${command}`, readText),
    );
    const rejected = await failureOf(client.call(FAIL, 0, 5000, writeText, "", readText));
    expect(rejected.remoteCode).toBe("NOT_TODAY");
    expect(log).toEqual([]);
    open();
    await Promise.all(calls);
    expect(log).toEqual([`slow ${HOLD}`, `handler ${HOLD}`, `handler ${NOTE}`]);
    expect(seen).toContain(`later request ${HOLD} ${HOLD}`);
  });

  test("do not prevent the cancellation of a pending or queued request", async () => {
    const gates: (() => void)[] = [];
    const slow: Interceptor = {
      onRequest: () => new Promise<void>((resolve) => gates.push(resolve)),
    };
    const { log, interceptor } = watcher("s");
    const { server, client } = await startWatched([slow, interceptor]);
    const handled: string[] = [];
    server.commands.on(300, (request, body, start, end) => {
      handled.push(readText(body, start, end));
      request.replyEmpty();
    });
    const { connection } = client;
    const names = ["first", "in its interceptor", "before its turn"];
    const calls = names.map((name) => connection?.start(300, 0, 0, writeText, name, new Tally()));
    await until("the interceptor", () => gates.length === 3);
    gates[2]?.();
    await until("the third request, which is through", () => log.length === 1);
    const { framesIn } = server.counters;
    calls.slice(1).forEach((call) => connection?.cancel(call ?? 0, null));
    await until("the cancellations", () => server.counters.framesIn === framesIn + 2);
    gates.forEach((open) => open());
    await until("the end of all", () => [...server.connections][0]?.inFlightRequests === 0);
    expect(handled).toEqual(["first"]);
    expect(server.counters).toMatchObject({ cancelledBeforeHandling: 2, lateStreamFrames: 0 });
  });

  test("see one-ways, which have no response", async () => {
    const { log, interceptor } = watcher("s");
    const { server, client } = await startWatched([interceptor]);
    const notes: string[] = [];
    server.commands.on(NOTE, (_request, body, start, end) => {
      notes.push(readText(body, start, end));
    });
    client.oneWay(NOTE, 0, writeText, "a note");
    await until("the note", () => notes.length === 1);
    expect(log).toEqual([`s request ${NOTE} a note`]);
  });

  test("see calls and their outcomes, including calls from the server", async () => {
    const near = watcher("client");
    const far = watcher("server");
    const { server, client } = await startWatched([far.interceptor], [near.interceptor]);
    server.commands.on(FAIL, (request) => request.fail(Status.denied, "NO", "no"));
    client.commands.on(300, (request) => request.reply(writeText, "pushed"));
    await client.call(ECHO, 0, 5000, writeText, "x", readText);
    await failureOf(client.call(FAIL, 0, 5000, writeText, "", readText));
    await failureOf(
      client.call(ECHO, 0, 5000, writeText, "y", () => {
        throw new Error("cannot be decoded");
      }),
    );
    for (const connection of server.connections) {
      await connection.call(300, 0, 1000, writeText, "", readText);
    }
    expect(near.log.filter((line) => /call|outcome/.test(line))).toEqual([
      `client call ${ECHO} 0 5000`,
      "client outcome ok x",
      `client call ${FAIL} 0 5000`,
      "client outcome DT_RPC_REMOTE ",
      `client call ${ECHO} 0 5000`,
      "client outcome DT_RPC_BAD_REPLY ",
    ]);
    expect(near.log.filter((line) => /request|reply/.test(line))).toEqual([
      "client request 300 ",
      "client reply 0 null true pushed",
    ]);
    expect(far.log.filter((line) => /call|outcome/.test(line))).toEqual([
      "server call 300 0 1000",
      "server outcome ok pushed",
    ]);
  });

  test("that throw affect only their own request", async () => {
    const { server, client } = await startWatched(
      [
        {
          onRequest({ request }) {
            if (request.command === 300) {
              throw new Error("no");
            }
          },
          onReply() {
            throw new Error("no");
          },
        },
      ],
      [
        {
          onCall() {
            throw new Error("no");
          },
          onOutcome() {
            throw new Error("no");
          },
        },
      ],
    );
    server.commands.on(300, (request) => request.replyEmpty());
    expect(await client.call(ECHO, 0, 5000, writeText, "fine", readText)).toBe("fine");
    const error = await failureOf(client.call(300, 0, 5000, writeText, "", readText));
    expect(error.remoteCode).toBe("DT_RPC_HANDLER_FAILED");
    expect(server.counters.interceptorErrors).toBe(2);
    expect(client.counters.interceptorErrors).toBe(4);
  });
});

describe("a call on behalf of a request", () => {
  test("is limited to the request's remaining time", async () => {
    const { server, client } = await startWatched([]);
    const timeLeft: number[] = [];
    client.commands.on(300, (request) => {
      timeLeft.push(request.deadlineMs - performance.now());
      request.replyEmpty();
    });
    server.commands.on(301, (request) => {
      const done = { onReply: () => request.replyEmpty(), onFail: () => request.replyEmpty() };
      request.connection.start(300, 0, 0, writeText, "", done, request);
    });
    await client.call(301, 0, 20_000, writeText, "", readText);
    await client.call(301, 0, 0, writeText, "", readText);
    expect(timeLeft[0]).toBeGreaterThan(0);
    expect(timeLeft[0]).toBeLessThanOrEqual(20_001);
    expect(timeLeft[1]).toBeLessThan(0);
  });

  test("is not sent if the request has expired", async () => {
    const { client } = await startWatched([]);
    const parent = { deadlineMs: performance.now() - 1, traceparent: null };
    const call = client.call(ECHO, 0, 5000, writeText, "", readText, parent);
    expect(await failureOf(call)).toMatchObject({ code: "DT_RPC_TIMEOUT", mayHaveExecuted: false });
  });
});

describe("interceptors that only count", () => {
  test("see each request before the handler and after the response, even if another interceptor rejects it", async () => {
    const REJECTED = 300;
    const log: string[] = [];
    const counting: Interceptor = {
      onArrival: ({ command, isOneWay }) => void log.push(`arrival ${command} ${isOneWay}`),
      onAnswer: ({ command }, status, code, durationMs) =>
        void log.push(`response ${command} ${status} ${code} ${durationMs >= 0}`),
    };
    const rejecting: Interceptor = {
      onRequest: ({ request }) => {
        if (request.command === REJECTED) {
          request.fail(Status.denied, "NO", "not now");
        }
      },
    };
    const { server, client } = await startWatched([rejecting, counting]);
    server.commands.on(REJECTED, (request) => request.replyEmpty());
    await client.call(ECHO, 0, 5000, writeText, "x", readText);
    const rejected = client.call(REJECTED, 0, 5000, writeText, "x", readText);
    await expect(rejected).rejects.toMatchObject({ remoteCode: "NO" });
    client.oneWay(ECHO, 0, writeText, "");
    await until("the one-way", () => log.length === 5);
    expect(log).toEqual([
      `arrival ${ECHO} false`,
      `response ${ECHO} ${Status.ok} null true`,
      `arrival ${REJECTED} false`,
      `response ${REJECTED} ${Status.denied} NO true`,
      `arrival ${ECHO} true`,
    ]);
  });

  test("that fail are counted, and the request is served", async () => {
    const failing = (): never => {
      throw new Error("counting failed");
    };
    const { server, client } = await startWatched([{ onArrival: failing, onAnswer: failing }]);
    await client.call(ECHO, 0, 5000, writeText, "x", readText);
    expect(server.counters.interceptorErrors).toBe(2);
  });
});
