import { expect, test } from "vitest";
import { ECHO } from "./support/bodies.ts";
import { startPair } from "./support/pair.ts";
import type { ByteWriter } from "@dt/codec";

const KIB = 1024;

/** Writes the body in pieces, so that the writer outgrows its slab midway. */
function writePieces(writer: ByteWriter, pieces: readonly Buffer[]): void {
  for (const piece of pieces) {
    writer.bytes(piece);
  }
}

function readCopy(body: Buffer, start: number, end: number): Buffer {
  return Buffer.from(body.subarray(start, end));
}

test("concurrent frames of all sizes arrive intact while memory is reused", async () => {
  const { client } = await startPair();
  for (let round = 1; round <= 3; round++) {
    const bodies = [1, 8, 300, 5, 1200, 40, 5000, 2].map((kib, at) =>
      Array.from({ length: 8 }, (_, piece) =>
        Buffer.alloc((kib * KIB) / 8, 10 * at + piece + round),
      ),
    );
    const calls = bodies.map((pieces) => client.call(ECHO, 0, 0, writePieces, pieces, readCopy));
    const echoed = await Promise.all(calls);
    for (const [at, pieces] of bodies.entries()) {
      expect(echoed[at]?.equals(Buffer.concat(pieces))).toBe(true);
    }
  }
});
