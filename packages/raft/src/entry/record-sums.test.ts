import { crc32 } from "@dt/codec";
import { expect, test } from "vitest";
import { nextRandom, seedRandom } from "../core/random.ts";
import { BatchBuilder } from "./batch-builder.ts";
import { shiftCrc, haveValidChecksums } from "./record-sums.ts";
import { type RecordFault, scanRecords } from "./entry-batch.ts";
import { chainAfter, EntryType, RECORD_HEADER_BYTES, storedBytes } from "./record.ts";

/** Returns a seeded generator of integers below a bound. */
function drawing(seed: number): (bound: number) => number {
  let state = seedRandom(seed, 1);
  return (bound) => {
    state = nextRandom(state);
    return (state >>> 4) % bound;
  };
}

/** Records of three terms with varied payload sizes. */
function records(seed: number): Buffer {
  const draw = drawing(seed);
  const builder = new BatchBuilder(1 << 20);
  const all: Buffer[] = [];
  let chain = 0;
  for (let term = 1; term <= 3; term++) {
    for (let i = 0; i < 40; i++) {
      const payload = Buffer.alloc(draw(draw(10) === 0 ? 5000 : 300)).map(() => draw(256));
      builder.add(EntryType.normal, 1, payload as Buffer, 0, payload.length);
    }
    for (const batch of builder.seal(40 * term - 39, term, 1_800_000_000_000, chain)) {
      all.push(batch.bytes);
      chain = batch.chain;
    }
  }
  return Buffer.concat(all);
}

/** Reference implementation: finds the first fault record by record, as the format specifies. */
function faultOneByOne(bytes: Buffer): RecordFault | null {
  let chain = 0;
  for (let at = 0, index = 1; at < bytes.length; index++) {
    const length = at + RECORD_HEADER_BYTES > bytes.length ? 0 : bytes.readUInt32BE(at);
    if (length < RECORD_HEADER_BYTES || at + Math.ceil(length / 8) * 8 > bytes.length) {
      return { reason: "length", at, index };
    }
    chain = chainAfter(bytes, at, chain);
    if (chain !== bytes.readUInt32BE(at + 4)) {
      return { reason: "chain", at, index };
    }
    if (crc32(bytes, at + RECORD_HEADER_BYTES, at + length) !== bytes.readUInt32BE(at + 36)) {
      return { reason: "payload", at, index };
    }
    at += storedBytes(length);
  }
  return null;
}

function faultOf(bytes: Buffer): RecordFault | null {
  return scanRecords(bytes, 0, bytes.length, 0, 0, 0).fault;
}

test("a shifted checksum combines with that of the following bytes into the checksum of both", () => {
  const draw = drawing(1);
  for (const length of [0, 1, 2, 3, 8, 31, 32, 255, 256, 1000, 70_000, 1_048_577]) {
    const bytes = Buffer.alloc(50 + length).map(() => draw(256)) as Buffer;
    const combined = shiftCrc(crc32(bytes, 0, 50), length) ^ crc32(bytes, 50, 50 + length);
    expect(combined >>> 0).toBe(crc32(bytes, 0, bytes.length));
  }
});

test("valid records verify from any starting record and are split by term", () => {
  for (let seed = 1; seed <= 10; seed++) {
    const bytes = records(seed);
    const { batches, fault } = scanRecords(bytes, 0, bytes.length, 0, 0, 0);
    expect(fault).toBeNull();
    expect(batches.map(({ term, lastIndex }) => [term, lastIndex])).toEqual([
      [1, 40],
      [2, 80],
      [3, 120],
    ]);
    const from = batches[0]?.bytes.length ?? 0;
    const chain = batches[0]?.chain ?? 0;
    expect(haveValidChecksums(bytes, 0, bytes.length, 0)).toBe(true);
    expect(haveValidChecksums(bytes, from, bytes.length, chain)).toBe(true);
    expect(scanRecords(bytes, from, bytes.length, 40, 1, chain).batches).toEqual(batches.slice(1));
  }
});

test("flipped bits and a wrong start yield the same fault as a record-by-record check", () => {
  const draw = drawing(5);
  const good = records(5);
  for (let round = 0; round < 3000; round++) {
    const bytes = Buffer.from(good);
    for (let flips = 1 + draw(3); flips > 0; flips--) {
      const at = draw(bytes.length);
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << draw(8)), at);
    }
    expect(faultOf(bytes)).toEqual(faultOneByOne(bytes));
  }
  const end = good.length;
  expect(scanRecords(good, 0, end, 0, 0, 7).fault).toMatchObject({ reason: "chain", at: 0 });
  expect(scanRecords(good, 0, end, 1, 0, 0).fault).toMatchObject({ reason: "order", at: 0 });
  expect(scanRecords(good, 0, end, 0, 2, 0).fault).toMatchObject({ reason: "order", at: 0 });
});

test("detects records of another log and a truncated last record", () => {
  const [good, other] = [records(8), records(9)];
  const [half, otherHalf] = [good, other].map(
    (bytes) => scanRecords(bytes, 0, bytes.length, 0, 0, 0).batches[0]?.bytes.length,
  );
  const mixed = Buffer.concat([good.subarray(0, half), other.subarray(otherHalf)]);
  expect(faultOf(mixed)).toEqual({ reason: "chain", at: half, index: 41 });
  expect(faultOf(good.subarray(0, -8))).toMatchObject({ reason: "length", index: 120 });
  expect(faultOf(Buffer.concat([good, Buffer.alloc(8)]))).toMatchObject({ index: 121 });
});

test("detects a length that exceeds the record limit but lies within the buffer", () => {
  const bytes = Buffer.alloc(50 << 20);
  records(11).copy(bytes);
  for (const wrongBytes of [(32 << 20) + 40, 40 << 20, 50 << 20]) {
    bytes.writeUInt32BE(wrongBytes, 0);
    expect(faultOf(bytes)).toEqual({ reason: "chain", at: 0, index: 1 });
  }
});
