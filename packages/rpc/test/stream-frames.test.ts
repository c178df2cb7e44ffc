import { until } from "@dt/test-kit";
import { describe, expect, test } from "vitest";
import { Status, type RpcError } from "../src/index.ts";
import { ECHO, readText, writeText } from "./support/bodies.ts";
import { failureOf, Tally } from "./support/failure.ts";
import { startPair, startClient } from "./support/pair.ts";
import {
  RAW_IDENTITY,
  RAW_LIMITS,
  rawClient,
  rawServer,
  rawAccept,
  type RawPeer,
} from "./support/raw-peer.ts";
import {
  NO_WINDOW,
  SMALL_WINDOW,
  StreamLog,
  openStream,
  takeStreams,
} from "./support/stream-log.ts";

const STREAM = 300;

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, "0");
}

/** A stream frame: kind 3, no flags. */
function streamFrame(command: number, seq: number, side: number, body = ""): string {
  const bytes = body.replaceAll(" ", "");
  return `${hex(12 + bytes.length / 2, 8)}1300${hex(command, 4)}${hex(seq, 8)}${hex(side, 8)}${bytes}`;
}

/** The request that opens a stream and grants 4 messages of 4096 bytes. */
function opening(seq: number): string {
  return `00000019 1102 ${hex(STREAM, 4)} ${hex(seq, 8)} 00000000 000b 04 0008 00000004 00001000`;
}

const ECHO_FRAME = `0000000d 1100 ${hex(ECHO, 4)} 00000063 00000000 61`;
const ECHO_REPLY = `0000000d1200${hex(ECHO, 4)}000000630000000061`;
const [DATA, CREDIT, END, CANCEL] = [8, 9, 10, 11] as const;

/** A raw client with an open stream (seq 9) to a server. */
async function rawStream(): Promise<{
  readonly peer: RawPeer;
  readonly takes: ReturnType<typeof takeStreams>;
  readonly server: Awaited<ReturnType<typeof startPair>>["server"];
}> {
  const { server, address } = await startPair();
  const takes = takeStreams();
  server.commands.on(STREAM, takes.handler);
  const peer = await rawClient(address);
  peer.send(opening(9));
  expect(await peer.frame()).toBe(streamFrame(CREDIT, 9, 1, "00000004 00001000"));
  return { peer, takes, server };
}

function codeIn(frame: string): string {
  return /DT_RPC_[A-Z_]+/.exec(Buffer.from(frame, "hex").toString("latin1"))?.[0] ?? frame;
}

describe("stream frames match the wire format", () => {
  test("open, credit, data, end and response", async () => {
    const { peer, takes } = await rawStream();
    const taken = await takes.next();
    peer.send(streamFrame(DATA, 9, 0, "6869") + streamFrame(END, 9, 0));
    await until("the end", () => taken.log.hasEnded);
    expect(taken.log.messages).toEqual(["hi"]);
    taken.accepted.stream.send(writeText, "ho");
    taken.accepted.reply(writeText, "x");
    expect(await peer.frame()).toBe(streamFrame(DATA, 9, 1, "686f"));
    expect(await peer.frame()).toBe("0000000d 1200 012c 00000009 00000000 78".replaceAll(" ", ""));
  });

  test("cancel", async () => {
    const { peer, takes } = await rawStream();
    const taken = await takes.next();
    peer.send(streamFrame(CANCEL, 9, 0));
    await until("the cancellation", () => taken.log.error !== null);
    peer.send(ECHO_FRAME);
    expect(await peer.frame()).toBe(ECHO_REPLY);
  });
});

describe("a frame that violates the stream protocol fails only that stream:", () => {
  test.each([
    ["data for an unknown stream", streamFrame(DATA, 77, 0, "61"), "DT_RPC_UNKNOWN_STREAM"],
    ["data for the wrong side of a stream", streamFrame(DATA, 9, 1, "61"), "DT_RPC_UNKNOWN_STREAM"],
    ["an end for an unknown stream", streamFrame(END, 77, 0), "DT_RPC_UNKNOWN_STREAM"],
    [
      "credit for an unknown stream",
      streamFrame(CREDIT, 77, 0, "0000000100000001"),
      "DT_RPC_UNKNOWN_STREAM",
    ],
  ])("%s is rejected", async (_what, frame, code) => {
    const { peer, takes, server } = await rawStream();
    const { log } = await takes.next();
    peer.send(frame);
    const rejection = await peer.frame();
    expect([rejection.slice(8, 16), codeIn(rejection)]).toEqual(["1300000b", code]);
    peer.send(ECHO_FRAME);
    expect(await peer.frame()).toBe(ECHO_REPLY);
    expect(log.error).toBeNull();
    expect(server.counters.lateStreamFrames).toBe(1);
  });

  const end = streamFrame(END, 9, 0);
  const data = (text: string): string => streamFrame(DATA, 9, 0, Buffer.from(text).toString("hex"));
  test.each([
    ["data after the end", end + data("a"), "DT_RPC_STREAM_STATE"],
    ["a second end", end + end, "DT_RPC_STREAM_STATE"],
    ["more messages than granted", data("a").repeat(5), "DT_RPC_STREAM_CREDIT"],
    ["more bytes than granted", data("x".repeat(4097)), "DT_RPC_STREAM_CREDIT"],
    ["a truncated credit", streamFrame(CREDIT, 9, 0, "00000001"), "DT_RPC_STREAM_STATE"],
    ["a credit overflow", streamFrame(CREDIT, 9, 0, "ffffffff ffffffff"), "DT_RPC_STREAM_CREDIT"],
    ["a second opening", opening(9), "DT_RPC_STREAM_DUPLICATE"],
  ])("%s", async (_what, frames, code) => {
    const { peer, takes, server } = await rawStream();
    const { log } = await takes.next();
    log.isSlow = true;
    peer.send(frames);
    const response = await peer.frame();
    expect([response.slice(8, 24), response.slice(24, 32)]).toEqual([
      "1202012c00000009",
      "00000001",
    ]);
    expect(codeIn(response)).toBe(code);
    expect(log.error).toMatchObject({ code: "DT_RPC_STREAM", fault: { violation: code } });
    expect(server.counters.streamViolations).toBe(1);
    let next: string;
    peer.send(ECHO_FRAME);
    do {
      next = await peer.frame();
    } while (next !== ECHO_REPLY);
    expect([...server.connections].map(({ streams }) => streams.count)).toContain(0);
  });

  test("a message that the consumer cannot read", async () => {
    const { server, near, far } = await startPair();
    server.commands.on(STREAM, (request) => {
      const log = new StreamLog();
      log.onMessage = () => {
        throw new Error("unreadable");
      };
      request.connection.streams.accept(request, SMALL_WINDOW, log);
    });
    const { stream, outcome } = openStream(near, STREAM);
    await until("credit", () => stream.send(writeText, "?"));
    await until("the response", () => outcome.count === 1);
    expect(outcome.failures[0]).toMatchObject({ remoteCode: "DT_RPC_HANDLER_FAILED" });
    expect(far.streams.count).toBe(0);
    expect(await near.call(ECHO, 0, 5000, writeText, "x", readText)).toBe("x");
  });

  test("a violation by a raw server fails only its call", async () => {
    const { address, peers } = await rawServer();
    const connected = startClient({ address });
    const peer = await rawAccept(peers, RAW_LIMITS, { ...RAW_IDENTITY, capabilities: ["streams"] });
    const { connection } = await connected;
    if (connection === null) {
      throw new Error("not connected");
    }
    const faults: [string, string][] = [
      ["a message after too many", "5x"],
      ["an end from the acceptor", "end"],
      ["a rejection", "rejection"],
      ["an unreadable rejection", "short"],
    ];
    const seen: RpcError[] = [];
    for (const [, fault] of faults) {
      const { stream, log, outcome } = openStream(connection, STREAM);
      log.isSlow = true;
      const { id } = stream;
      expect((await peer.frame()).slice(8, 16)).toBe("1102012c");
      if (fault === "5x") {
        peer.send(streamFrame(DATA, id, 1, "61").repeat(5));
      } else if (fault === "end") {
        peer.send(streamFrame(END, id, 1));
      } else if (fault === "rejection") {
        peer.send(streamFrame(CANCEL, id, 1, "00000003 0001 58 59"));
      } else {
        peer.send(streamFrame(CANCEL, id, 1, "00000003 ffff 58"));
      }
      await until(fault, () => outcome.count === 1);
      seen.push(...outcome.failures);
      if (fault === "5x" || fault === "end") {
        expect((await peer.frame()).slice(8, 16)).toBe("1300000b");
      }
    }
    expect(seen).toMatchObject([
      { code: "DT_RPC_STREAM", fault: { violation: "DT_RPC_STREAM_CREDIT" } },
      { code: "DT_RPC_STREAM", fault: { violation: "DT_RPC_STREAM_STATE" } },
      { code: "DT_RPC_REMOTE", status: Status.denied, remoteCode: "X" },
      { code: "DT_RPC_REMOTE", status: Status.internal, remoteCode: null },
    ]);
    expect(connection.isOpen).toBe(true);
    expect(connection.streams.count).toBe(0);
  });

  test("a frame of a stream that its opener has cancelled gets a cancel in response", async () => {
    const { address, peers } = await rawServer();
    const connected = startClient({ address });
    const peer = await rawAccept(peers, RAW_LIMITS, { ...RAW_IDENTITY, capabilities: ["streams"] });
    const { connection } = await connected;
    if (connection === null) {
      throw new Error("not connected");
    }
    const { stream } = openStream(connection, STREAM);
    connection.cancel(stream.id, null);
    expect((await peer.frame()).slice(8, 16)).toBe("1102012c");
    expect(await peer.frame()).toBe(streamFrame(CANCEL, stream.id, 0));
    // A peer that had queued the request and accepts it only now learns that it was cancelled.
    peer.send(streamFrame(CREDIT, stream.id, 1, "00000004 00001000"));
    const response = await peer.frame();
    expect([response.slice(8, 32), codeIn(response)]).toEqual([
      `1300000b${hex(stream.id, 8)}00000000`,
      "DT_RPC_UNKNOWN_STREAM",
    ]);
  });

  test.each([
    ["without a stream id", streamFrame(DATA, 0, 0, "61")],
    ["with an invalid side", streamFrame(DATA, 9, 2, "61")],
  ])("except that a frame %s closes the connection with a code", async (_what, frame) => {
    const { peer, takes } = await rawStream();
    const { log } = await takes.next();
    peer.send(frame);
    expect(codeIn(await peer.frame())).toBe("DT_RPC_MALFORMED_FRAME");
    await peer.closed();
    expect(log.error?.code).toBe("DT_RPC_CONNECTION_LOST");
  });
});

test("no messages are sent to a side that grants no window", async () => {
  const { server, near } = await startPair();
  const takes = takeStreams(NO_WINDOW);
  server.commands.on(STREAM, takes.handler);
  const { stream, outcome } = openStream(near, STREAM, NO_WINDOW);
  const { accepted } = await takes.next();
  expect([stream.send(writeText, "x"), accepted.stream.send(writeText, "x")]).toEqual([
    false,
    false,
  ]);
  accepted.reply(writeText, "");
  await until("the response", () => outcome.replies === 1);
});

test("a call that is cancelled before it is sent is not executed", async () => {
  const { near } = await startPair({ maxInFlightRequests: 1 });
  const held = near.call(ECHO, 0, 0, writeText, "first", readText);
  const outcome = new Tally();
  const call = near.start(ECHO, 0, 0, writeText, "waits", outcome);
  near.cancel(call, null);
  expect(outcome.failures[0]).toMatchObject({ code: "DT_RPC_CANCELLED", mayHaveExecuted: false });
  expect(await held).toBe("first");
  await failureOf(near.call(1000, 0, 0, writeText, "", readText));
});
