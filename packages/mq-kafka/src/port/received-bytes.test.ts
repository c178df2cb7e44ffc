import { expect, it } from "vitest";
import { ReceivedBytes } from "./received-bytes.ts";

const MAX_BYTES = 2_000_000;

/** Returns a length-prefixed request whose bytes depend on their position. */
function request(byteLength: number): Buffer {
  const bytes = Buffer.from(
    Uint8Array.from({ length: byteLength + 4 }, (_, at) => (at * 7 + (at >> 8)) & 0xff),
  );
  bytes.writeInt32BE(byteLength, 0);
  return bytes;
}

it.each([
  { chunk: 1, lengths: [4, 0, 3, 100] },
  { chunk: 100, lengths: [4, 100, 92, 300] },
  { chunk: 65_536, lengths: [10, 70_000, 300_000, 5, 1_500_000, 262_144] },
])("reassembles requests from chunks of $chunk bytes", ({ chunk, lengths }) => {
  const requests = lengths.map(request);
  const all = Buffer.concat(requests);
  const received = new ReceivedBytes();
  // Reuses one buffer, as a socket does.
  const memory = Buffer.alloc(chunk);
  for (let at = 0; at < all.length; at += chunk) {
    received.push(memory, all.copy(memory, 0, at), MAX_BYTES);
  }
  for (const each of requests) {
    const frame = received.next();
    expect(frame?.bytes.equals(each.subarray(4))).toBe(true);
    frame?.release();
  }
  expect(received.next()).toBeNull();
});

it("keeps a request intact until it is released", () => {
  const received = new ReceivedBytes();
  const bytes = [1, 2].map((value) => {
    const sent = Buffer.alloc(100_004, value);
    sent.writeInt32BE(100_000, 0);
    received.push(sent, sent.length, MAX_BYTES);
    return received.next()?.bytes;
  });
  expect(bytes.map((each) => [each?.[0], each?.at(-1)])).toEqual([
    [1, 1],
    [2, 2],
  ]);
});

it.each([-1, MAX_BYTES + 1])("rejects a request of %i bytes by its length prefix", (byteLength) => {
  const length = Buffer.alloc(4);
  length.writeInt32BE(byteLength, 0);
  expect(() => new ReceivedBytes().push(length, 4, MAX_BYTES)).toThrow("DT_KAFKA_PROTOCOL");
});
