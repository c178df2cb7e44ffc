import { until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import { Status, type Stream } from "../src/index.ts";
import { ECHO, readText, writeText } from "./support/bodies.ts";
import { Tally } from "./support/failure.ts";
import { startPair, startClient } from "./support/pair.ts";
import { RAW_LIMITS, SHORT_HEADER_IDENTITY, rawServer, rawAccept } from "./support/raw-peer.ts";
import { SMALL_WINDOW, StreamLog, openStream, takeStreams } from "./support/stream-log.ts";

const STREAM = 300;

describe("a stream", () => {
  test("carries messages both ways, in order, until the response", async () => {
    const { server, near, far } = await startPair();
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const { stream, log, outcome } = openStream(near, STREAM);
    const taken = await takes.next();
    await until("credit", () => stream.send(writeText, "to 0"));
    for (let count = 1; count < 50; count++) {
      await until("credit", () => stream.send(writeText, `to ${count}`));
      await until("credit", () => taken.accepted.stream.send(writeText, `from ${count}`));
    }
    stream.end();
    await until("the end of the opener's messages", () => taken.log.hasEnded);
    taken.accepted.reply(writeText, "done");
    await until("the response", () => outcome.count === 1);
    expect(outcome.replies).toBe(1);
    expect(taken.log.messages).toEqual(Array.from({ length: 50 }, (_, index) => `to ${index}`));
    expect(log.messages).toEqual(Array.from({ length: 49 }, (_, index) => `from ${index + 1}`));
    expect([near.streams.count, far.streams.count]).toEqual([0, 0]);
    expect([near.pendingCalls, far.inFlightRequests]).toEqual([0, 0]);
    expect(stream.send(writeText, "late")).toBe(false);
  });

  test("can be ended by its opener before it is accepted", async () => {
    const { server, near } = await startPair();
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const { stream, outcome } = openStream(near, STREAM);
    stream.end();
    stream.end();
    const taken = await takes.next();
    await until("the end", () => taken.log.hasEnded);
    taken.accepted.reply(writeText, "");
    await until("the response", () => outcome.replies === 1);
  });

  test("stops at the message window of a reader that does not read", async () => {
    const { server, near } = await startPair();
    const takes = takeStreams({ messages: 4, bytes: 1 << 20 });
    server.commands.on(STREAM, takes.handler);
    const { stream, log } = openStream(near, STREAM);
    const taken = await takes.next();
    taken.log.isSlow = true;
    await until("the first credit", () => stream.send(writeText, "0"));
    log.writable = 0;
    expect([1, 2, 3].map((count) => stream.send(writeText, `${count}`))).toEqual([
      true,
      true,
      true,
    ]);
    expect(stream.send(writeText, "4")).toBe(false);
    await near.call(ECHO, 0, 5000, writeText, "other calls continue", readText);
    expect(taken.log.messages).toEqual(["0", "1", "2", "3"]);
    expect(log.writable).toBe(0);
    taken.log.stream?.consumed(1, 1);
    await near.call(ECHO, 0, 5000, writeText, "less than half is not granted yet", readText);
    expect(stream.send(writeText, "4")).toBe(false);
    taken.log.stream?.consumed(1, 1);
    await until("credit", () => log.writable === 1);
    expect(["4", "5", "6"].map((text) => stream.send(writeText, text))).toEqual([
      true,
      true,
      false,
    ]);
  });

  test("stops at the byte window of a reader that does not read", async () => {
    const { server, near } = await startPair();
    const takes = takeStreams({ messages: 1000, bytes: 4096 });
    server.commands.on(STREAM, takes.handler);
    const { stream, log } = openStream(near, STREAM);
    const taken = await takes.next();
    taken.log.isSlow = true;
    const text = "x".repeat(1500);
    await until("the first credit", () => stream.send(writeText, text));
    log.writable = 0;
    expect([stream.send(writeText, text), stream.send(writeText, text)]).toEqual([true, false]);
    await until("two messages", () => taken.log.unread === 3000);
    taken.log.stream?.consumed(2, 3000);
    await until("credit", () => log.writable === 1);
    expect(stream.send(writeText, text)).toBe(true);
  });

  test("rejects a message larger than half the receiver's window, and stays open", async () => {
    const { server, near } = await startPair();
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const { stream } = openStream(near, STREAM);
    const taken = await takes.next();
    await until("the first credit", () => stream.send(writeText, "x".repeat(2048)));
    expect(() => stream.send(writeText, "x".repeat(2049))).toThrow(
      expect.objectContaining({ code: "DT_RPC_TOO_LARGE" }),
    );
    expect(() =>
      stream.send(() => {
        throw new Error("cannot be encoded");
      }, null),
    ).toThrow("cannot be encoded");
    expect(stream.send(writeText, "y")).toBe(true);
    await until("both messages", () => taken.log.messages.length === 2);
  });

  test("rejects a message that fits the receiver's window but exceeds its frame limit", async () => {
    const { server, near } = await startPair({ maxFrameBytes: 4096 });
    const takes = takeStreams({ messages: 10, bytes: 1 << 20 });
    server.commands.on(STREAM, takes.handler);
    const { stream } = openStream(near, STREAM);
    const taken = await takes.next();
    const largest = "x".repeat(4096 - 12);
    await until("the first credit", () => stream.send(writeText, largest));
    expect(() => stream.send(writeText, `${largest}x`)).toThrow(
      expect.objectContaining({
        code: "DT_RPC_TOO_LARGE",
        message: expect.stringContaining("4084"),
      }),
    );
    expect(stream.send(writeText, "y")).toBe(true);
    await until("both messages", () => taken.log.messages.length === 2);
  });

  test("waits while the peer does not read from the connection", async () => {
    const { server, near, far } = await startPair({ maxSendBufferBytes: 4096 });
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const { log } = openStream(near, STREAM, { messages: 1000, bytes: 1 << 20 });
    const { accepted, log: farLog } = await takes.next();
    const chunk = "x".repeat(1000);
    let sent = 0;
    while (accepted.stream.send(writeText, chunk)) {
      sent++;
    }
    expect(sent).toBeLessThan(7);
    expect(far.bufferedBytes).toBeLessThan(8192);
    await until("room in the buffer", () => farLog.writable === 1);
    expect(accepted.stream.send(writeText, chunk)).toBe(true);
    await until("every message", () => log.messages.length === sent + 1);
  });

  test("shares a full send buffer fairly with other streams", async () => {
    const { server, near } = await startPair({ maxSendBufferBytes: 4096 });
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const window = { messages: 10_000, bytes: 1 << 28 };
    const opened = [0, 1, 2].map(() => openStream(near, STREAM, window));
    const chunk = "x".repeat(1000);
    for (const _stream of opened) {
      const { accepted, log } = await takes.next();
      const sendAll = (): void => {
        while (accepted.stream.send(writeText, chunk)) {
          // Send until the buffer is full.
        }
      };
      log.onWritable = sendAll;
      sendAll();
    }
    await until("messages of every stream", () =>
      opened.every(({ log }) => log.messages.length >= 500),
    );
    const counts = opened.map(({ log }) => log.messages.length);
    expect(Math.max(...counts)).toBeLessThan(2 * Math.min(...counts));
    for (const { stream } of opened) {
      near.cancel(stream.id, null);
    }
  });

  test("makes a closing connection wait until it ends", async () => {
    const { server, client, near } = await startPair(
      {},
      { reconnectMinMs: 60_000, reconnectMaxMs: 60_000 },
    );
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const { stream, log, outcome } = openStream(near, STREAM);
    const { accepted, log: farLog } = await takes.next();
    await until("credit", () => stream.send(writeText, "before"));
    const closed = server.close({ drainMs: 20_000 });
    await until("the goaway", () => !near.isOpen);
    const rejected = new Tally();
    expect(
      near.streams.open(STREAM, 0, 0, writeText, "", SMALL_WINDOW, new StreamLog(), rejected),
    ).toBeNull();
    expect(rejected.failures[0]?.code).toBe("DT_RPC_STOPPING");
    expect([stream.send(writeText, "after"), accepted.stream.send(writeText, "too")]).toEqual([
      true,
      true,
    ]);
    await until("all messages", () => farLog.messages.length === 2 && log.messages.length === 1);
    accepted.reply(writeText, "done");
    await closed;
    expect(outcome.replies).toBe(1);
    expect(client.isConnected).toBe(false);
  });

  test("is rejected beyond maxStreams, and accepted again once another has ended", async () => {
    const { server, near } = await startPair({ maxStreams: 2 });
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const first = openStream(near, STREAM);
    openStream(near, STREAM);
    const third = openStream(near, STREAM);
    await until("the rejection", () => third.outcome.count === 1);
    expect(third.outcome.failures[0]).toMatchObject({
      status: Status.flowControl,
      remoteCode: "DT_RPC_TOO_MANY_STREAMS",
      mayHaveExecuted: false,
    });
    (await takes.next()).accepted.reply(writeText, "");
    await until("the end of the first", () => first.outcome.count === 1);
    const fourth = openStream(near, STREAM);
    await until("the fourth", () => takes.taken.length === 3);
    expect(fourth.outcome.count).toBe(0);
  });

  test("whose opener only reads counts as a request, but not toward maxStreams", async () => {
    const { server, client, near, far } = await startPair({
      maxStreams: 1,
      maxInFlightRequests: 40,
    });
    const reading = takeStreams({ messages: 0, bytes: 0 });
    const sending = takeStreams();
    server.commands.on(STREAM, reading.handler).on(STREAM + 1, sending.handler);
    const opened = Array.from({ length: 30 }, () => openStream(near, STREAM));
    const more = [openStream(near, STREAM), openStream(near, STREAM + 1)];
    await until("the rejections", () => more.every(({ outcome }) => outcome.count === 1));
    expect([reading.taken.length, sending.taken.length]).toEqual([30, 0]);
    expect(await client.call(ECHO, 0, 5000, writeText, "a call", readText)).toBe("a call");
    near.cancel(opened[0]?.stream.id ?? 0, null);
    openStream(near, STREAM + 1);
    await sending.next();
    const second = openStream(near, STREAM + 1);
    await until("the rejection of a second sending stream", () => second.outcome.count === 1);
    expect(far.streams.count).toBe(30);
  });

  test("that the opener cancels ends on both sides", async () => {
    const { server, near, far } = await startPair();
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const { stream, outcome } = openStream(near, STREAM);
    const taken = await takes.next();
    near.cancel(stream.id, new Error("enough"));
    near.cancel(stream.id, new Error("twice"));
    expect(outcome.failures).toMatchObject([
      { code: "DT_RPC_CANCELLED", mayHaveExecuted: true, cause: { message: "enough" } },
    ]);
    await until("the cancellation", () => taken.log.error !== null);
    expect(taken.log.error).toMatchObject({ code: "DT_RPC_CANCELLED" });
    expect([near.streams.count, far.streams.count]).toEqual([0, 0]);
    expect(far.inFlightRequests).toBe(0);
    taken.accepted.reply(writeText, "too late, and harmless");
  });

  test("that the acceptor fails delivers the code and detail to the opener", async () => {
    const { server, near } = await startPair();
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const { outcome } = openStream(near, STREAM);
    (await takes.next()).accepted.failWith(Status.denied, "NOT_YOU", "no", writeText, "detail");
    await until("the response", () => outcome.count === 1);
    expect(outcome.failures[0]).toMatchObject({
      status: Status.denied,
      remoteCode: "NOT_YOU",
      detail: Buffer.from("detail"),
    });
  });

  test("that times out ends on both sides", async () => {
    const { server, near, far } = await startPair();
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const { outcome } = openStream(near, STREAM, SMALL_WINDOW, 30);
    const taken = await takes.next();
    await until("the deadline", () => outcome.count === 1 && taken.log.error !== null);
    expect(outcome.failures[0]?.code).toBe("DT_RPC_TIMEOUT");
    expect(taken.log.error?.code).toBe("DT_RPC_TIMEOUT");
    await until("the end of the stream", () => near.streams.count + far.streams.count === 0);
  });

  test("ends with its connection, on both sides", async () => {
    const { server, client, near, far } = await startPair();
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const { stream, outcome } = openStream(near, STREAM);
    const taken = await takes.next();
    await client.close();
    await until("the end of the connection", () => taken.log.error !== null);
    expect(outcome.failures[0]?.code).toBe("DT_RPC_CLOSED");
    expect(taken.log.error?.code).toMatch(/DT_RPC_(CLOSED|CONNECTION_LOST)/);
    expect([near.streams.count, far.streams.count]).toEqual([0, 0]);
    expect(stream.send(writeText, "x")).toBe(false);
    expect(taken.accepted.stream.send(writeText, "x")).toBe(false);
    expect(far.streams.accept(taken.request, SMALL_WINDOW, new StreamLog())).toBeNull();
  });

  test("is not opened to a peer without stream support", async () => {
    const { address, peers } = await rawServer();
    const connected = startClient({ address });
    await rawAccept(peers, RAW_LIMITS, SHORT_HEADER_IDENTITY);
    const { connection } = await connected;
    const outcome = new Tally();
    const opened = connection?.streams.open(
      STREAM,
      0,
      0,
      writeText,
      "",
      SMALL_WINDOW,
      new StreamLog(),
      outcome,
    );
    expect(opened).toBeNull();
    expect(outcome.failures[0]?.code).toBe("DT_RPC_NO_STREAMS");
  });

  test("leaks nothing when either side cancels 1000 streams at random times", async () => {
    let seed = 20_261_121;
    const random = (below: number): number => {
      seed = (Math.imul(seed, 1_664_525) + 1_013_904_223) >>> 0;
      return (seed >>> 8) % below;
    };
    const { server, client, near, far } = await startPair({ maxStreams: 1000 }, {});
    const takes = takeStreams();
    server.commands.on(STREAM, takes.handler);
    const opened = Array.from({ length: 1000 }, () => openStream(near, STREAM));
    let acted = 0;
    while (opened.some(({ outcome }) => outcome.count === 0)) {
      for (let count = random(60); count > 0; count--) {
        const index = random(1000);
        const mine = opened[index];
        const theirs = takes.taken[index];
        const action = random(8);
        acted++;
        if (action < 3) {
          trySend(mine?.stream, "x");
          theirs?.accepted.stream.send(writeText, "y");
        } else if (action === 3) {
          near.cancel(mine?.stream.id ?? 0, null);
        } else if (action === 4) {
          theirs?.accepted.failWith(Status.denied, "NO", "no", null, null);
        } else if (action === 5) {
          theirs?.accepted.reply(writeText, "done");
        } else if (action === 6) {
          mine?.stream.end();
        } else {
          theirs?.log.stream?.consumed(1, 1);
        }
      }
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
    }
    expect(acted).toBeGreaterThan(1000);
    await until("the server's end", () => far.streams.count === 0 && far.inFlightRequests === 0);
    expect([near.streams.count, near.pendingCalls]).toEqual([0, 0]);
    expect(opened.map(({ outcome }) => outcome.count)).toEqual(opened.map(() => 1));
    expect(await client.call(ECHO, 0, 5000, writeText, "still here", readText)).toBe("still here");
    expect([client, server].map(({ counters }) => counters.streamViolations)).toEqual([0, 0]);
    expect([client, server].map(({ counters }) => counters.malformedFrames)).toEqual([0, 0]);
  });
});

function trySend(stream: Stream | undefined, text: string): void {
  try {
    stream?.send(writeText, text);
  } catch {
    // The opener had already ended the stream.
  }
}
