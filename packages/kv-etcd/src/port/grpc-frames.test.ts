import { expect, it } from "vitest";
import { GrpcFrames, MAX_REQUEST_BYTES, toFrame } from "./grpc-frames.ts";

it("reassembles messages from chunks of any size", () => {
  const messages = ["", "a", "b".repeat(300)].map((text) => Buffer.from(text));
  const bytes = Buffer.concat(messages.map((message) => toFrame(message)));
  for (const size of [1, 2, 7, bytes.length]) {
    const frames = new GrpcFrames();
    const found: string[] = [];
    for (let at = 0; at < bytes.length; at += size) {
      for (const message of frames.add(bytes.subarray(at, at + size))) {
        found.push(message.toString());
      }
    }
    expect(found).toEqual(messages.map(String));
  }
});

it("rejects an oversized or compressed message by its prefix", () => {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(MAX_REQUEST_BYTES + 1, 1);
  expect(() => [...new GrpcFrames().add(head)]).toThrow("too large");
  expect(() => [...new GrpcFrames().add(Buffer.from([1, 0, 0, 0, 0]))]).toThrow("compressed");
});
