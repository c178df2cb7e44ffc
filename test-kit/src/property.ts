import * as fc from "fast-check";
import { RUN_FACTOR } from "./seed.ts";

export const RUNS: { readonly numRuns: number } = { numRuns: 500 * RUN_FACTOR };

/** Generates valid inputs with a few bytes overwritten, some of them truncated. */
export function mutations(valid: fc.Arbitrary<Buffer>): fc.Arbitrary<Buffer> {
  const byte = fc.oneof(fc.nat(255), fc.constantFrom(0, 0x7f, 0x80, 0xff));
  return fc
    .tuple(
      valid,
      fc.array(fc.tuple(fc.nat(), byte), { maxLength: 4 }),
      fc.option(fc.nat(), { freq: 2 }),
    )
    .map(([original, changes, cut]) => {
      const bytes = Buffer.from(original);
      changes.forEach(([at, value]) => (bytes[at % bytes.length] = value));
      return cut === null ? bytes : bytes.subarray(0, cut % (bytes.length + 1));
    });
}

/** Splits bytes into chunks of the given sizes, used in rotation. */
export function split(bytes: Buffer, sizes: readonly number[]): Buffer[] {
  const chunks: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    const size = sizes[chunks.length % sizes.length] ?? bytes.length;
    chunks.push(bytes.subarray(at, at + size));
    at += size;
  }
  return chunks;
}
