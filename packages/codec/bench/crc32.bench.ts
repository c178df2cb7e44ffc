// Finds the length at which native code becomes faster than the lookup tables.
import { crc32 as zlibCrc32 } from "node:zlib";
import { crc32 } from "@dt/codec";
import { measureLoop, print, printEnvironment } from "@dt/test-kit";

const data = Buffer.allocUnsafeSlow(65_536).map((_, at) => (at * 31) ^ (at >> 8));
const buf = Buffer.from(data.buffer);

/** Forces the table implementation by chaining ranges that are too short for native code. */
function tables(start: number, end: number, seed: number): number {
  let sum = seed;
  for (let pos = start; pos < end; pos += 256) {
    sum = crc32(buf, pos, Math.min(end, pos + 256), sum);
  }
  return sum;
}

printEnvironment();
print("crc32");
for (const length of [4, 36, 128, 256, 320, 384, 512, 1024, 4096]) {
  const starts = 1023;
  measureLoop(`${length} bytes: crc32`, (count) => {
    let sum = 0;
    for (let at = 0; at < count; at++) {
      sum = crc32(buf, at & starts, (at & starts) + length, sum);
    }
    return sum;
  });
  measureLoop(`${length} bytes: tables`, (count) => {
    let sum = 0;
    for (let at = 0; at < count; at++) {
      sum = tables(at & starts, (at & starts) + length, sum);
    }
    return sum;
  });
  measureLoop(`${length} bytes: zlib.crc32 of a view`, (count) => {
    let sum = 0;
    for (let at = 0; at < count; at++) {
      sum = zlibCrc32(buf.subarray(at & starts, (at & starts) + length), sum);
    }
    return sum;
  });
}
