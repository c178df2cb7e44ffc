import { expect, it } from "vitest";
import { murmur2, partitionOf } from "./partitioner.ts";

it("hashes as Kafka's clients do", () => {
  // From UtilsTest of org.apache.kafka.common.utils.
  const known: Readonly<Record<string, number>> = {
    "21": -973_932_308,
    foobar: -790_332_482,
    "a-little-bit-long-string": -985_981_536,
    "a-little-bit-longer-string": -1_486_304_829,
    lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8: -58_897_971,
    abc: 479_470_107,
  };
  for (const [text, hash] of Object.entries(known)) {
    expect(murmur2(Buffer.from(text), text.length)).toBe(hash);
    expect(partitionOf(text, 7)).toBe((hash & 0x7fff_ffff) % 7);
  }
});

it("hashes a string of any length as UTF-8", () => {
  for (const key of ["", "ü", "漢字", "x".repeat(5000), "漢".repeat(2000)]) {
    expect(partitionOf(key, 1009)).toBe(partitionOf(Buffer.from(key), 1009));
  }
});
