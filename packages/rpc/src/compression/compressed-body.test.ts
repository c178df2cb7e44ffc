import * as zlib from "node:zlib";
import { describe, expect, test } from "vitest";
import { Algorithm } from "./algorithm.ts";
import { COMPRESSED_HEADER_BYTES, Compressor, expand } from "./compressed-body.ts";
import * as fc from "fast-check";

const ALGORITHMS = Object.values(Algorithm);
const MIB = 1024 * 1024;

function compressedBody(algorithm: Algorithm, byteCount: number, compressed: Buffer): Buffer {
  const header = Buffer.alloc(COMPRESSED_HEADER_BYTES);
  header[0] = algorithm;
  header.writeUInt32BE(byteCount, 1);
  return Buffer.concat([header, compressed]);
}

describe.each(ALGORITHMS)("algorithm %d", (algorithm) => {
  test("round-trips a body at any offset in its buffer", async () => {
    const compressor = new Compressor(algorithm, 10);
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 1, maxLength: 50 }), fc.nat(100), (part, before) => {
        const body = Buffer.concat(Array.from({ length: 40 }, () => part));
        const buf = Buffer.concat([Buffer.alloc(before, 1), body]);
        const end = compressor.shrink(buf, before, buf.length);
        const plain = end === buf.length ? body : expand(buf, before, end, MIB);
        expect(buf.subarray(0, before)).toEqual(Buffer.alloc(before, 1));
        expect(plain).toEqual(body);
      }),
    );
  });

  test("stops a decompression bomb at its declared size", () => {
    const zeros = Buffer.alloc(32 * MIB);
    const bomb = algorithm === Algorithm.gzip ? zlib.gzipSync(zeros) : zlib.zstdCompressSync(zeros);
    const body = compressedBody(algorithm, 5000, bomb);
    expect(expand(body, 0, body.length, MIB)).toMatchObject({
      code: "DT_RPC_BAD_COMPRESSION",
      cause: { code: "ERR_BUFFER_TOO_LARGE" },
    });
  });

  test("returns a body or a rejection for garbage, and never throws", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), fc.nat(1000), (garbage, byteCount) => {
        const body = compressedBody(algorithm, byteCount, Buffer.from(garbage));
        const plain = expand(body, 0, body.length, MIB);
        expect(Buffer.isBuffer(plain) ? plain.length : plain.code.slice(0, 7)).toBe(
          Buffer.isBuffer(plain) ? byteCount : "DT_RPC_",
        );
      }),
    );
  });

  test("limits the output to the receiver's maximum frame size", () => {
    const text = Buffer.alloc(3000, "a");
    const compressor = new Compressor(algorithm, 10);
    const buf = Buffer.from(text);
    const end = compressor.shrink(buf, 0, buf.length);
    expect(expand(buf, 0, end, 3000)).toEqual(text);
    expect(expand(buf, 0, end, 2999)).toMatchObject({ code: "DT_RPC_DECOMPRESSED_TOO_LARGE" });
  });
});

test("reads zstd with an 8 MiB window, which other encoders use", () => {
  const compressed = Buffer.from("28b52ffd00684d00001061610100b3f30116", "hex");
  const body = compressedBody(Algorithm.zstd, 3000, compressed);
  expect(expand(body, 0, body.length, MIB)).toEqual(Buffer.alloc(3000, "a"));
});
