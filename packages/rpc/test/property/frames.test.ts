import { setImmediate as nextTurn } from "node:timers/promises";
import { RUN_FACTOR, until } from "@dt/test-kit";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { memoryBudget } from "../../src/memory-budget.ts";
import { HEADER_BYTES } from "../../src/wire/frame.ts";
import { ECHO } from "../support/bodies.ts";
import { rawClient, type RawPeer } from "../support/raw-peer.ts";
import { requestFrame, startThrottled } from "../support/throttled.ts";

const TIMEOUT_MS = 60_000 * RUN_FACTOR;
const MAX_FRAME_BYTES = 512 << 10;
/** Small enough that most runs are paused at least once. */
const BUDGET = 64 << 10;

const cuts = fc.array(fc.nat(), { maxLength: 6 });

async function sendInPieces(peer: RawPeer, bytes: Buffer, at: readonly number[]): Promise<void> {
  let start = 0;
  for (const end of at.map((cut) => cut % (bytes.length + 1)).sort((a, b) => a - b)) {
    peer.sendBytes(bytes.subarray(start, end));
    start = end;
    await nextTurn();
  }
  peer.sendBytes(bytes.subarray(start));
}

test(
  "valid frames arrive whole and in order, however they are split and paused",
  async () => {
    const { server, address } = await startThrottled(BUDGET);
    let received: Buffer[] = [];
    server.commands.off(ECHO);
    server.commands.on(ECHO, (request, body, start, end) => {
      received.push(Buffer.from(body.subarray(start, end)));
      setImmediate(() => request.replyEmpty());
    });
    const size = fc.oneof(
      { arbitrary: fc.nat(100), weight: 30 },
      { arbitrary: fc.nat(150_000), weight: 1 },
    );
    const sizes = fc.array(size, { minLength: 1, maxLength: 300, size: "max" });
    const before = memoryBudget.exhaustedCount;
    await fc.assert(
      fc.property(sizes, cuts, async (lengths, at) => {
        received = [];
        const bodies = lengths.map((length, i) => Buffer.alloc(length, `${i} `));
        const peer = await rawClient(address);
        const frames = bodies.map((body, i) => requestFrame(ECHO, i + 1, body));
        await sendInPieces(peer, Buffer.concat(frames), at);
        await until("all requests", () => received.length === bodies.length);
        expect(bodies.findIndex((body, i) => !received[i]?.equals(body))).toBe(-1);
        peer.socket.destroy();
      }),
      { numRuns: 25 * RUN_FACTOR },
    );
    expect(memoryBudget.exhaustedCount).toBeGreaterThan(before);
  },
  TIMEOUT_MS,
);

test(
  "any bytes give bounded responses or a coded error, and release their memory",
  async () => {
    const options = { maxFrameBytes: MAX_FRAME_BYTES, compressAboveBytes: 1024 };
    const { server, address } = await startThrottled(BUDGET, options);
    const codes = new Set<string | undefined>();
    server.onConnection((connection) => connection.onClose((error) => void codes.add(error?.code)));
    const frame = fc
      .tuple(
        fc.uint8Array({ maxLength: 200 }),
        fc.array(fc.tuple(fc.nat(HEADER_BYTES + 4), fc.oneof(fc.nat(7), fc.nat(255))), {
          maxLength: 2,
        }),
      )
      .map(([body, changes]) => {
        const bytes = requestFrame(ECHO, 1, body);
        changes.forEach(([at, byte]) => (bytes[at] = byte));
        return bytes;
      });
    const parts = fc.array(fc.oneof(frame, frame, frame, fc.uint8Array()), { maxLength: 20 });
    await fc.assert(
      fc.property(parts, cuts, async (sent, at) => {
        const bytes = Buffer.concat(sent);
        const peer = await rawClient(address);
        await sendInPieces(peer, bytes, at);
        expect(memoryBudget.used.rpc).toBeLessThan(BUDGET + 2 * MAX_FRAME_BYTES);
        peer.socket.end();
        await peer.closed();
        await until("the end of the connection", () => server.connections.size === 0);
        expect(peer.socket.bytesRead).toBeLessThan(1024 + 16 * bytes.length);
        expect(memoryBudget.used.rpc).toBe(0);
      }),
      { numRuns: 60 * RUN_FACTOR },
    );
    expect(codes).toContain("DT_RPC_PROTOCOL");
    expect(server.counters).toMatchObject({ callbackErrors: 0, handlerErrors: 0 });
  },
  TIMEOUT_MS,
);
