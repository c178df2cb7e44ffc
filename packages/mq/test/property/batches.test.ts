import { crc32c } from "@dt/codec/internal";
import { memoryBudget } from "@dt/rpc/internal";
import { RUN_FACTOR } from "@dt/test-kit";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { BatchWriter } from "../../src/batch/batch-writer.ts";
import { checkBatch } from "../../src/batch/check-batch.ts";
import { BatchCodecs } from "../../src/batch/compression.ts";
import { BATCH_HEADER_BYTES, BatchField, codecOf, recordCount } from "../../src/batch/layout.ts";
import { lz4Slices, readLz4 } from "../../src/batch/read-lz4.ts";
import { readSnappy, snappySlices } from "../../src/batch/read-snappy.ts";
import { SLICE_BYTES } from "../../src/batch/slices.ts";
import { MessageReader } from "../../src/client/consumer/read-messages.ts";
import { MqError } from "../../src/errors.ts";
import { isRejectionCode } from "../../src/rejection.ts";
import { checkPacked } from "../../src/server/produce/check-packed.ts";
import {
  lz4Frame,
  lz4Length,
  packedBatch,
  PACKERS,
  packLz4,
  packSnappy,
  varint,
} from "../packers.ts";

const RUNS = { numRuns: 500 * RUN_FACTOR };
const TIMEOUT = { timeout: 30_000 * RUN_FACTOR };
const MAX_BYTES = 4096;
const SOURCE = { topic: "orders", partition: 0 };

const bytes = (minLength: number, maxLength: number) =>
  fc.uint8Array({ minLength, maxLength, size: "max" }).map((array) => Buffer.from(array));

/** A function that overwrites, inserts and deletes a few bytes. */
const mutation = fc.array(fc.tuple(fc.nat(), fc.nat(3), bytes(0, 3)), { maxLength: 3 }).map(
  (edits) =>
    (input: Buffer): Buffer =>
      edits.reduce((all, [position, deleted, inserted]) => {
        const at = position % (all.length + 1);
        return Buffer.concat([all.subarray(0, at), inserted, all.subarray(at + deleted)]);
      }, input),
);

/** Literals, each followed by a back-reference, with their expansion and both encodings. */
const compressed = fc
  .array(fc.tuple(bytes(1, 60), fc.nat(), fc.integer({ min: 4, max: 300 })), {
    minLength: 1,
    maxLength: 10,
  })
  .map((steps) => {
    const plain: number[] = [];
    const snappy: number[] = [];
    const lz4: number[] = [];
    for (const [literal, back, count] of steps) {
      plain.push(...literal);
      const distance = 1 + (back % plain.length);
      const low = [distance & 255, distance >> 8];
      snappy.push((literal.length - 1) << 2, ...literal);
      for (let left = count; left > 0; left -= 64) {
        const length = Math.min(left, 64);
        if (length >= 4 && length <= 11 && distance < 2048) {
          snappy.push(((distance >> 8) << 5) | ((length - 4) << 2) | 1, distance & 255);
        } else {
          snappy.push(
            ((length - 1) << 2) | (2 + (back % 2)),
            ...low,
            ...(back % 2 === 0 ? [] : [0, 0]),
          );
        }
      }
      lz4.push((Math.min(literal.length, 15) << 4) | Math.min(count - 4, 15));
      lz4.push(...lz4Length(literal.length), ...literal, ...low, ...lz4Length(count - 4));
      for (let left = count; left > 0; left--) {
        plain.push(plain[plain.length - distance] as number);
      }
    }
    return {
      plain: Buffer.from(plain),
      Snappy: Buffer.from([...varint(plain.length), ...snappy]),
      LZ4: lz4Frame([{ bytes: Buffer.from(lz4), isStored: false }]),
    };
  });

describe.each([
  ["Snappy", readSnappy, snappySlices, packSnappy],
  ["LZ4", readLz4, lz4Slices, packLz4],
] as const)("%s", TIMEOUT, (name, read, slices, pack) => {
  it("restores any data, exactly up to the limit", async () => {
    await fc.assert(
      fc.property(compressed, (data) => {
        expect(read(data[name], data.plain.length).equals(data.plain)).toBe(true);
        expect(() => read(data[name], data.plain.length - 1)).toThrow("exceeds");
      }),
      RUNS,
    );
  });

  it("returns bounded output or throws a RangeError for any input", async () => {
    const mutated = fc.tuple(compressed, mutation).map(([data, mutate]) => mutate(data[name]));
    await fc.assert(
      fc.property(fc.oneof(bytes(0, 100), mutated), (input) => {
        let output: Buffer;
        try {
          output = read(input, MAX_BYTES);
        } catch (error) {
          expect(error).toBeInstanceOf(RangeError);
          return;
        }
        expect(output.length).toBeLessThanOrEqual(MAX_BYTES);
        expect(output.buffer.byteLength).toBeLessThanOrEqual(
          Math.max(MAX_BYTES, 2 * Buffer.poolSize),
        );
        // Equal results show that no uninitialized memory is returned.
        expect(read(input, 100 * MAX_BYTES).equals(output)).toBe(true);
      }),
      RUNS,
    );
  });

  it("pauses after each slice of output", () => {
    const size = 32 * SLICE_BYTES;
    expect([...slices(pack(Buffer.alloc(size)), size)].length).toBeGreaterThanOrEqual(24);
  });
});

const records = fc.array(
  fc.record({
    key: fc.option(bytes(0, 8)),
    value: fc.option(bytes(0, 40)),
    headers: fc.dictionary(fc.constantFrom("tag", "deliver-at", "h"), fc.option(bytes(0, 8))),
    timestampMs: fc.nat(),
  }),
  { minLength: 1, maxLength: 5 },
);
const packer = fc.constantFrom(["none", 0, (all: Buffer) => all] as const, ...PACKERS);

function batchOf(inputs: readonly Parameters<BatchWriter["add"]>[0][]): Buffer {
  const writer = new BatchWriter(64);
  inputs.forEach((input) => writer.add(input, 0));
  return Buffer.from(writer.seal(null, null));
}

/** The leader's decision: null if it accepts the batch. */
async function validate(batch: Buffer, codec: number): Promise<string | null> {
  const result = checkBatch(batch, 0, batch.length) ?? (codec === 0 ? 0 : await checkPacked(batch));
  expect(memoryBudget.used.decompression).toBe(0);
  return typeof result === "string" ? result : null;
}

describe("a record batch", TIMEOUT, () => {
  it("is accepted and read back with any records and any codec", async () => {
    await fc.assert(
      fc.property(records, packer, async (inputs, [, codec, pack]) => {
        const batch = packedBatch(batchOf(inputs), codec, pack);
        expect(await validate(batch, codec)).toBeNull();
        const messages = new MessageReader(SOURCE, batch, 0, new BatchCodecs()).next();
        expect(
          messages.map(({ key, value, headers, timestampMs }) => ({
            key,
            value,
            headers,
            timestampMs,
          })),
        ).toEqual(inputs);
      }),
      RUNS,
    );
  });

  it("with corrupt records is either rejected with a code or readable in full", async () => {
    await fc.assert(
      fc.property(
        records,
        packer,
        mutation,
        fc.boolean(),
        async (inputs, [, codec, pack], mutate, isInside) => {
          const batch = packedBatch(batchOf(inputs), codec, (all) =>
            isInside ? pack(mutate(all)) : mutate(pack(all)),
          );
          const rejection = await validate(batch, codec);
          const reader = new MessageReader(SOURCE, batch, 0, new BatchCodecs());
          if (rejection === null) {
            expect(reader.next().map(({ offset }) => offset)).toEqual(inputs.map((_, at) => at));
            return;
          }
          expect(isRejectionCode(rejection)).toBe(true);
          try {
            reader.next();
          } catch (error) {
            expect(error).toBeInstanceOf(MqError);
          }
        },
      ),
      RUNS,
    );
  });

  it("with a wrong LZ4 checksum is rejected, but stays readable if it was stored earlier", async () => {
    const plain = batchOf([{ key: null, value: Buffer.from("a"), headers: {}, timestampMs: 1 }]);
    // Byte 6 is the header checksum.
    const batch = packedBatch(plain, 3, (all) => packLz4(all).fill(0, 6, 7));
    expect(await validate(batch, 3)).toBe("DT_MQ_BATCH_MALFORMED");
    expect(new MessageReader(SOURCE, batch, 0, new BatchCodecs()).next()).toHaveLength(1);
  });

  it("with any header is either rejected with a code or has its stated record count", async () => {
    await fc.assert(
      fc.property(
        records,
        fc.nat(BATCH_HEADER_BYTES - 1),
        bytes(1, 8),
        bytes(0, 100),
        (inputs, at, patch, garbage) => {
          expect(isRejectionCode(checkBatch(garbage, 0, garbage.length) ?? "")).toBe(true);
          const batch = batchOf(inputs);
          patch.copy(batch, at);
          batch.writeUInt32BE(crc32c(batch, BatchField.attributes, batch.length), BatchField.crc);
          const rejection = checkBatch(batch, 0, batch.length);
          expect(
            rejection === null
              ? codecOf(batch, 0) !== 0 || recordCount(batch, 0) === inputs.length
              : isRejectionCode(rejection),
          ).toBe(true);
        },
      ),
      RUNS,
    );
  });
});
