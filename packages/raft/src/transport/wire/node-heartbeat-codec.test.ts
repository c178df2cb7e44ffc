import { ByteWriter } from "@dt/codec";
import { expect, test } from "vitest";
import type { NodeHeartbeat } from "../../node/quiesce/node-heartbeat.ts";
import { decodeNodeHeartbeat, encodeNodeHeartbeat } from "./node-heartbeat-codec.ts";

const HEARTBEAT: NodeHeartbeat = {
  run: 0xffff_ffff,
  number: 2 ** 53 - 1,
  hasMissed: true,
  sentAtMs: 1234.5678,
  echoedMs: -1,
  clockMs: 0,
  coveredMs: 0.25,
  notices: [
    { groupId: 7, incarnation: 2, term: 3, index: 2 ** 40 },
    { groupId: 0xffff_ffff, incarnation: 1, term: 0, index: 0 },
  ],
};

function encoded(heartbeat: NodeHeartbeat): Buffer {
  const writer = new ByteWriter(1);
  encodeNodeHeartbeat(writer, heartbeat);
  return Buffer.from(writer.buf.subarray(0, writer.pos));
}

test("a node heartbeat round-trips", () => {
  for (const heartbeat of [HEARTBEAT, { ...HEARTBEAT, hasMissed: false, notices: [] }]) {
    const bytes = Buffer.concat([Buffer.from("xx"), encoded(heartbeat), Buffer.from("y")]);
    expect(decodeNodeHeartbeat(bytes, 2, bytes.length - 1)).toEqual(heartbeat);
  }
});

test("rejects invalid node heartbeats", () => {
  const bytes = encoded(HEARTBEAT);
  for (let length = 0; length < bytes.length; length++) {
    const isWhole = (length - 45) % 28 === 0 && length >= 45;
    expect(decodeNodeHeartbeat(bytes, 0, length) === null).toBe(!isWhole);
  }
  expect(decodeNodeHeartbeat(encoded({ ...HEARTBEAT, run: 0 }), 0, bytes.length)).toBeNull();
  expect(decodeNodeHeartbeat(encoded({ ...HEARTBEAT, sentAtMs: NaN }), 0, bytes.length)).toBeNull();
  const unsafe = Buffer.from(bytes);
  unsafe.writeUInt32BE(0x20_0000, 49);
  expect(decodeNodeHeartbeat(unsafe, 0, unsafe.length)).toBeNull();
});
