import { describe, expect, test } from "vitest";
import { readLz4, verifyLz4 } from "./read-lz4.ts";
import { readSnappy } from "./read-snappy.ts";
import { runSlices } from "./slices.ts";

const TEXT =
  "abcabcabcabcabc and a long text that says abcabc, then zzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzzz, again a long text that says nothing new";
const MAX_BYTES = 1000;

/** The text as other implementations compressed it. */
const SNAPPY = Buffer.from(
  "iwEIYWJjLgMAaCBhbmQgYSBsb25nIHRleHQgdGhhdCBzYXlzIAknHCwgdGhlbiB6pgEAGCwgYWdhaW5aVgAobm90aGluZyBuZXc=",
  "base64",
);
const LZ4 = Buffer.from(
  "BCJNGGBAgkgAAAA4YWJjAwDyDCBhbmQgYSBsb25nIHRleHQgdGhhdCBzYXlzICcAjywgdGhlbiB6AQAXfywgYWdhaW5WAASwbm90aGluZyBuZXcAAAAA",
  "base64",
);

function withLength(bytes: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

describe.each([
  ["Snappy", readSnappy, SNAPPY],
  ["LZ4", readLz4, LZ4],
])("%s", (_name, read, bytes) => {
  test("is decompressed", () => {
    expect(read(bytes, MAX_BYTES).toString()).toBe(TEXT);
  });

  test("is rejected if the output exceeds the limit", () => {
    expect(() => read(bytes, TEXT.length - 1)).toThrow(RangeError);
  });

  test("is rejected or yields different output if it is corrupt", () => {
    for (let at = 0; at < bytes.length; at++) {
      for (const bits of [1, 0x80, 0xff]) {
        const damaged = Buffer.from(bytes);
        damaged[at] = (damaged[at] ?? 0) ^ bits;
        try {
          expect(read(damaged, MAX_BYTES).length).toBeLessThanOrEqual(MAX_BYTES);
        } catch (error) {
          expect(error).toBeInstanceOf(RangeError);
        }
      }
      expect(() => read(bytes.subarray(0, at), MAX_BYTES)).toThrow(RangeError);
    }
  });
});

test("decompresses the Snappy block framing of Java clients", () => {
  const head = Buffer.concat([Buffer.from("\x82SNAPPY\0", "latin1"), Buffer.alloc(8)]);
  const blocks = Buffer.concat([head, withLength(SNAPPY), withLength(SNAPPY)]);
  expect(readSnappy(blocks, MAX_BYTES).toString()).toBe(TEXT + TEXT);
  expect(() => readSnappy(blocks, TEXT.length + 1)).toThrow(RangeError);
});

test("verifies every byte of an LZ4 frame with checksums", () => {
  // Written by `lz4 -BX --content-size`.
  const frame = Buffer.from(
    "BCJNGHxAiwAAAAAAAAAfSAAAADhhYmMDAPIMIGFuZCBhIGxvbmcgdGV4dCB0aGF0IHNheXMgJwCPLCB0aGVuIHoBABd/LCBhZ2FpblYABLBub3RoaW5nIG5ld5nCaBcAAAAADSSLsw==",
    "base64",
  );
  const isValid = (bytes: Buffer): boolean => {
    let content: Buffer;
    try {
      content = readLz4(bytes, MAX_BYTES);
    } catch {
      return false;
    }
    return runSlices(verifyLz4(bytes, content));
  };
  expect([frame, LZ4].map(isValid)).toEqual([true, true]);
  expect(isValid(Buffer.concat([frame, Buffer.of(0)]))).toBe(false);
  for (let at = 0; at < frame.length; at++) {
    const corrupt = Buffer.from(frame);
    corrupt[at] = (corrupt[at] ?? 0) ^ 1;
    expect([corrupt, frame.subarray(0, at)].map(isValid), `byte ${at}`).toEqual([false, false]);
  }
});
