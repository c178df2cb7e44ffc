import { mkdtempSync, rmSync } from "node:fs";
import { appendFile, readFile, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@dt/test-kit";
import { afterAll, describe, expect, test } from "vitest";
import {
  CommandTable,
  RecordingSwitch,
  Status,
  TrafficRecorder,
  replayRecording,
  type IncomingRequest,
  type RecordingSink,
  type RpcClient,
  type RpcServer,
} from "../src/index.ts";
import { RecordingReader } from "../src/recording/recording-reader.ts";
import type { RecordedFrame } from "../src/recording/recorded-frame.ts";
import { ECHO, FAIL, HOLD, NOTE, readText, writeText } from "./support/bodies.ts";
import { failureOf } from "./support/failure.ts";
import { echo, holdOn, startClient, startServer } from "./support/pair.ts";

const directory = mkdtempSync(join(tmpdir(), "dt-recording-"));
let files = 0;

afterAll(() => {
  rmSync(directory, { recursive: true, force: true });
});

function newFile(): string {
  return join(directory, `${files++}.dtr`);
}

function serve(server: RpcServer): void {
  server.groups.register(7, new CommandTable().on(ECHO, echo));
  server.commands.on(NOTE, () => {});
  server.commands.on(FAIL, (request) => {
    request.fail(Status.denied, "NOT_YOU", "told at length");
  });
}

async function talk(client: RpcClient): Promise<void> {
  const calls = Array.from({ length: 50 }, (_, index) =>
    client.call(ECHO, index % 2 === 0 ? 0 : 7, 5000, writeText, `call ${index}`, readText),
  );
  calls.push(client.call(FAIL, 0, 0, writeText, "", readText));
  client.oneWay(NOTE, 0, writeText, "note");
  await Promise.allSettled(calls);
}

/** A recording of 51 requests with their responses, and one one-way. */
async function record(): Promise<string> {
  const file = newFile();
  const recorder = await TrafficRecorder.create(file);
  const { server, address } = await startServer({}, { interceptors: [recorder] });
  serve(server);
  await talk(await startClient({ address }));
  await until("the end of the traffic", () => recorder.stats.recorded === 103);
  await server.close();
  expect(await recorder.close()).toEqual({ recorded: 103, dropped: 0, streams: 0, error: null });
  return file;
}

async function readAll(file: string): Promise<{ records: RecordedFrame[]; unreadBytes: number }> {
  const reader = await RecordingReader.open(file);
  const records: RecordedFrame[] = [];
  for (let next = await reader.next(); next !== null; next = await reader.next()) {
    records.push(next);
  }
  await reader.close();
  return { records, unreadBytes: reader.unreadBytes };
}

describe("a recording", () => {
  test("contains every request, one-way and response in order", async () => {
    const { records, unreadBytes } = await readAll(await record());
    expect([records.length, unreadBytes]).toEqual([103, 0]);
    const requests = records.filter((frame) => frame.kind === 1);
    expect(requests.map((frame) => frame.body.toString())).toEqual([
      ...Array.from({ length: 50 }, (_, index) => `call ${index}`),
      "",
    ]);
    expect(requests[1]).toMatchObject({ command: ECHO, groupId: 7, connection: 1, seq: 2 });
    expect(requests[0]?.word).toBeGreaterThan(0);
    expect(requests[50]).toMatchObject({ command: FAIL, word: 0 });
    const responses = records.filter((frame) => frame.kind === 2);
    expect(responses.map((frame) => frame.seq)).toEqual(requests.map((frame) => frame.seq));
    expect(responses[0]).toMatchObject({ word: Status.ok, code: "" });
    expect(responses[0]?.body.toString()).toBe("call 0");
    expect(responses[50]).toMatchObject({ word: Status.denied, code: "NOT_YOU" });
    const times = records.map((frame) => frame.atMicros);
    expect(times.every((at) => at >= 0)).toBe(true);
    expect(records.filter((frame) => frame.kind === 3).map(String)).toHaveLength(1);
  });

  test("continues after responses whose codes cannot be encoded", async () => {
    const file = newFile();
    const recorder = await TrafficRecorder.create(file);
    const { server, address } = await startServer({}, { interceptors: [recorder] });
    const codes = ["\ud800", "x".repeat(0xffff - 2), "x".repeat(0xffff - 3), "y".repeat(0x1_0001)];
    server.commands.on(FAIL, (request) => request.fail(Status.denied, codes.shift() ?? "", ""));
    const client = await startClient({ address });
    const received: (string | null)[] = [];
    while (codes.length > 0) {
      const failed = client.call(FAIL, 0, 0, writeText, "", readText);
      received.push((await failureOf(failed)).remoteCode);
    }
    await client.call(ECHO, 0, 0, writeText, "last", readText);
    await until("the end of the traffic", () => recorder.stats.recorded === 10);
    await server.close();
    await recorder.close();
    const { records, unreadBytes } = await readAll(file);
    const responses = records.filter(({ kind }) => kind === 2);
    expect(received).toEqual([null, null, "x".repeat(0xffff - 3), null]);
    expect(responses.map(({ code }) => code)).toEqual([...received.map((code) => code ?? ""), ""]);
    expect(responses.at(-1)?.body.toString()).toBe("last");
    expect(unreadBytes).toBe(0);
  });

  test("that is truncated anywhere is read up to the last whole record", async () => {
    const file = await record();
    const bytes = await readFile(file);
    const { records } = await readAll(file);
    const cutFile = newFile();
    for (let length = bytes.length; length >= 24; length -= 37) {
      await writeFile(cutFile, bytes);
      await truncate(cutFile, length);
      const cut = await readAll(cutFile);
      expect(cut.records).toEqual(records.slice(0, cut.records.length));
      expect(cut.unreadBytes).toBeLessThan(100);
    }
  });

  test("that is corrupt anywhere is read up to the corruption, and reports the unread bytes", async () => {
    const file = await record();
    const bytes = await readFile(file);
    const { records } = await readAll(file);
    const damagedFile = newFile();
    for (let at = 24; at < bytes.length; at += 41) {
      const damaged = Buffer.from(bytes);
      damaged.writeUInt8(damaged.readUInt8(at) ^ 0x10, at);
      await writeFile(damagedFile, damaged);
      const read = await readAll(damagedFile);
      expect(read.records).toEqual(records.slice(0, read.records.length));
      expect(read.unreadBytes).toBeGreaterThanOrEqual(bytes.length - at);
    }
  });

  test("stops at a corrupt length, however large the file is", async () => {
    const file = newFile();
    await (await TrafficRecorder.create(file)).close();
    await appendFile(file, Buffer.from("fffffff0", "hex"));
    // A sparse file uses no disk space.
    await truncate(file, 2 ** 31);
    const reader = await RecordingReader.open(file);
    expect(await reader.next()).toBeNull();
    expect([reader.unreadBytes, reader.isDamaged]).toEqual([2 ** 31 - 24, true]);
    await reader.close();
  });

  test("rejects an invalid file, and does not overwrite an existing one", async () => {
    const file = newFile();
    await writeFile(file, "DTRECORD but nothing else");
    await expect(RecordingReader.open(file)).rejects.toMatchObject({ code: "DT_RPC_RECORDING" });
    await expect(TrafficRecorder.create(file)).rejects.toMatchObject({
      code: "DT_RPC_RECORDING",
      fault: { problem: "EEXIST" },
    });
    await expect(RecordingReader.open(newFile())).rejects.toMatchObject({
      fault: { problem: "ENOENT" },
    });
    expect(() => new TrafficRecorder(new StuckSink(), { maxBufferBytes: 1 })).toThrow(
      "DT_RPC_OPTIONS",
    );
    expect(() => new TrafficRecorder({ write: async () => {} } as never)).toThrow("sink.close");
  });
});

describe("a replay", () => {
  test("against the same code finds no differences", async () => {
    const file = await record();
    const { server, address } = await startServer();
    serve(server);
    const progress: number[] = [];
    const result = await replayRecording({
      file,
      client: await startClient({ address }),
      maxInFlight: 5,
      onProgress: (sent, total) => progress.push(sent / total),
    });
    expect(result).toEqual({
      requests: 51,
      oneWays: 1,
      equal: 51,
      different: 0,
      missing: 0,
      unrecorded: 0,
      unsent: 0,
      differences: [],
      unreadBytes: 0,
    });
    expect(progress.at(-1)).toBe(1);
  });

  test.each([
    [{ speed: NaN }, /speed: NaN/u],
    [{ speed: -1 }, /speed: -1/u],
    [{ maxInFlight: 0 }, /maxInFlight: 0/u],
    [{ maxInFlight: NaN, timeoutMs: NaN }, /maxInFlight: NaN.*timeoutMs: NaN/u],
  ])("rejects invalid options and sends nothing: %o", async (options, message) => {
    const file = await record();
    const { server, address } = await startServer();
    const client = await startClient({ address });
    await expect(replayRecording({ file, client, ...options })).rejects.toThrow(message);
    expect(server.counters.framesIn).toBe(0);
  });

  test("detects different bodies and codes", async () => {
    const file = await record();
    const { server, address } = await startServer();
    server.commands.off(ECHO);
    server.commands.on(ECHO, (request, body, start, end) => {
      const text = readText(body, start, end);
      if (text === "call 4") {
        request.replyEmpty();
      } else {
        request.replyBytes(body.subarray(start, end));
      }
    });
    server.commands.on(FAIL, (request) => request.fail(Status.denied, "NOT_ME", ""));
    server.groups.register(7, new CommandTable().on(ECHO, echo));
    const client = await startClient({ address });
    const result = await replayRecording({ file, client });
    expect(result).toMatchObject({ equal: 49, different: 2, missing: 0 });
    expect(result.differences.map(({ recorded, replayed }) => [recorded, replayed])).toEqual([
      [
        { status: "ok", code: "", bodyBytes: 6 },
        { status: "ok", code: "", bodyBytes: 0 },
      ],
      [
        { status: "denied", code: "NOT_YOU", bodyBytes: 0 },
        { status: "denied", code: "NOT_ME", bodyBytes: 0 },
      ],
    ]);
  });

  test("counts lost responses as missing", async () => {
    const file = await record();
    const { server, address } = await startServer();
    serve(server);
    server.commands.off(FAIL);
    server.commands.on(FAIL, (request) => void request.connection.close());
    const client = await startClient({ address });
    const result = await replayRecording({ file, client });
    expect(result).toMatchObject({ equal: 50, different: 0, missing: 1 });
    expect(result.differences).toMatchObject([
      { command: FAIL, replayed: { status: "", code: "DT_RPC_CONNECTION_LOST" } },
    ]);
  });

  test("does not compare requests that got no response or whose caller had disconnected", async () => {
    const file = newFile();
    const recorder = await TrafficRecorder.create(file);
    const { server, address } = await startServer({}, { interceptors: [recorder] });
    const held = holdOn(server.commands);
    const client = await startClient({ address });
    const calls = ["late response", "no response"].map((text) =>
      client.call(HOLD, 0, 0, writeText, text, readText).catch(() => "lost"),
    );
    await until("the requests", () => recorder.stats.recorded === 2);
    await client.close();
    await Promise.all(calls);
    await until("the end of the connection", () => server.connections.size === 0);
    held[0]?.reply(writeText, "late");
    await recorder.close();
    const other = await startServer();
    other.server.commands.on(HOLD, echo);
    const result = await replayRecording({
      file,
      client: await startClient({ address: other.address }),
      speed: 1000,
    });
    expect(result).toMatchObject({ requests: 2, equal: 0, different: 0, unrecorded: 2 });
  });
});

/** Keeps a recording in memory. */
class MemorySink implements RecordingSink {
  readonly parts: Buffer[] = [];

  write(bytes: Buffer): Promise<void> {
    this.parts.push(Buffer.from(bytes));
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

test("a running server is recorded while recording is on, with a new recording each time", async () => {
  const recording = new RecordingSwitch();
  const { server, address } = await startServer({}, { interceptors: [recording] });
  const held: IncomingRequest[] = [];
  server.commands.on(HOLD, (request) => void held.push(request));
  const client = await startClient({ address });
  const call = (text: string): Promise<string> =>
    client.call(ECHO, 0, 0, writeText, text, readText);
  const early = client.call(HOLD, 0, 0, writeText, "", () => "early");
  await call("before");
  expect([recording.stats, await recording.stop()]).toEqual([null, null]);
  for (const [first, second] of [
    ["a", "b"],
    ["c", "d"],
  ] as const) {
    const sink = new MemorySink();
    recording.start(sink);
    expect(() => recording.start(new MemorySink())).toThrow("already in progress");
    held.splice(0).forEach((request) => request.replyEmpty());
    expect(await early).toBe("early");
    await Promise.all([call(first), call(second)]);
    await until("two calls with their responses", () => recording.stats?.recorded === 4);
    expect(await recording.stop()).toMatchObject({ recorded: 4, dropped: 0, error: null });
    await call("between");
    const file = newFile();
    await writeFile(file, Buffer.concat(sink.parts));
    const { records, unreadBytes } = await readAll(file);
    expect(records.map(({ body }) => body.toString()).toSorted()).toEqual([
      first,
      first,
      second,
      second,
    ]);
    expect(unreadBytes).toBe(0);
  }
});

/** A sink whose first write never completes. */
class StuckSink implements RecordingSink {
  release: () => void = () => {};

  write(): Promise<void> {
    return new Promise((resolve) => {
      this.release = resolve;
    });
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

describe("a recorder", () => {
  test("with a stalled sink drops and counts records, and blocks no call", async () => {
    const sink = new StuckSink();
    const recorder = new TrafficRecorder(sink, { maxBufferBytes: 64 * 1024 });
    const { address } = await startServer({}, { interceptors: [recorder] });
    const client = await startClient({ address });
    const body = "x".repeat(1000);
    for (let count = 0; count < 200; count++) {
      expect(await client.call(ECHO, 0, 0, writeText, body, readText)).toBe(body);
    }
    const { recorded, dropped } = recorder.stats;
    expect(recorded + dropped).toBe(400);
    expect(recorded).toBeLessThan(64);
    sink.release();
  });

  test("reports a failing sink, and calls continue", async () => {
    const sink: RecordingSink = {
      write: () => Promise.reject(Object.assign(new Error("full"), { code: "ENOSPC" })),
      close: () => Promise.resolve(),
    };
    const recorder = new TrafficRecorder(sink);
    const { address } = await startServer({}, { interceptors: [recorder] });
    const client = await startClient({ address });
    await until("the failed write", () => recorder.stats.error !== null);
    expect(await client.call(ECHO, 0, 0, writeText, "hi", readText)).toBe("hi");
    expect(recorder.stats.dropped).toBe(2);
    await expect(recorder.close()).rejects.toMatchObject({
      code: "DT_RPC_RECORDING",
      fault: { problem: "ENOSPC" },
    });
  });
});
