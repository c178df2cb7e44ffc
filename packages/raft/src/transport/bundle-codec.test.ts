import assert from "node:assert/strict";
import { ByteWriter } from "@dt/codec";
import { test } from "vitest";
import { singleEntry } from "../entry/batch-builder.ts";
import { EntryType } from "../entry/record.ts";
import { BundleBuilder } from "../node/cruise/bundle-builder.ts";
import {
  decodeBundle,
  decodeBundleReply,
  encodeBundle,
  encodeBundleReply,
} from "./bundle-codec.ts";

function encoded<T>(encode: (writer: ByteWriter, value: T) => void, value: T): Buffer {
  const writer = new ByteWriter();
  encode(writer, value);
  return Buffer.from(writer.buf.subarray(0, writer.pos));
}

test("a bundle comes as it was sent, and not at all with a flipped bit in it or cut short", () => {
  const { bytes } = singleEntry(EntryType.normal, Buffer.from("abc"), 5, 3, 1000, 0);
  const builder = new BundleBuilder();
  const at = builder.reserve(
    { groupId: 1, incarnation: 1, commitIndex: 4, lastChain: 0 },
    bytes.length,
    5,
  );
  const end = at + bytes.copy(builder.buf, at);
  const body = encoded(encodeBundle, { number: 2 ** 47, buf: builder.buf, start: 0, end });
  const bundle = decodeBundle(body, 0, body.length);
  assert.equal(bundle?.number, 2 ** 47);
  assert.deepEqual(body.subarray(bundle.start, bundle.end), builder.buf.subarray(0, end));
  for (let i = 8; i < body.length; i++) {
    const damaged = Buffer.from(body);
    damaged[i] = (damaged[i] ?? 0) ^ 16;
    assert.equal(decodeBundle(damaged, 0, damaged.length), null);
    assert.equal(decodeBundle(body, 0, i), null);
  }
});

test("a reply has the bytes that other nodes know, and whole ids", () => {
  const reply = { number: 258, refused: [1, 0xffff_ffff] };
  const body = encoded(encodeBundleReply, reply);
  assert.equal(body.toString("hex"), "000000000000010200000001ffffffff");
  assert.deepEqual(decodeBundleReply(body, 0, body.length), reply);
  assert.equal(decodeBundleReply(body, 0, body.length - 1), null);
  assert.equal(decodeBundleReply(body, 0, 4), null);
});
