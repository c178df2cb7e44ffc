import { gzipSync, zstdCompressSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { BatchWriter, type RecordInput } from "./batch-writer.ts";
import { checkBatch } from "./check-batch.ts";
import { BatchCodecs } from "./compression.ts";
import { crc32c } from "@dt/codec/internal";
import { BATCH_HEADER_BYTES, BatchField } from "./layout.ts";
import { readHeaders, RecordCursor } from "./record-cursor.ts";

const NOW_MS = 1_700_000_000_000;

/** Derived from the table in the specification, https://kafka.apache.org/documentation/#recordbatch. */
const GOLDEN = Buffer.from(
  [
    "0000000000000000", // base offset
    "00000054", // length: 96 - 12
    "00000000", // leader epoch
    "02", // magic
    "00000000", // crc, below
    "0000", // attributes
    "00000001", // last offset delta
    "0000018bcfe56800", // base timestamp 1 700 000 000 000
    "0000018bcfe56805", // max timestamp
    "0000000000001234", // producer id
    "0007", // producer epoch
    "00000009", // base sequence
    "00000002", // records
    // 13 bytes: attributes, time +0, offset +0, key "k", value "hi", one header "h": "v"
    "1a00000002" + "6b" + "04" + "6869" + "02" + "02" + "68" + "02" + "76",
    // 20 bytes: attributes, time +5, offset +1, no key, value of 14 bytes, no header
    "28000a0201" + "1c" + "6d6573736167652074776f212121" + "00",
  ].join(""),
  "hex",
);
GOLDEN.writeUInt32BE(crc32c(GOLDEN, 21, GOLDEN.length), 17);

const RECORDS: readonly RecordInput[] = [
  { key: "k", value: "hi", headers: { h: "v" }, timestampMs: NOW_MS },
  { value: Buffer.from("message two!!!"), timestampMs: NOW_MS + 5 },
];

function batchOf(records: readonly RecordInput[], codec: string | null = null): Buffer {
  const writer = new BatchWriter(64);
  records.forEach((record) => writer.add(record, NOW_MS));
  const found = codec === null ? null : new BatchCodecs().named(codec);
  return Buffer.from(writer.seal({ id: 0x1234, epoch: 7, sequence: 9 }, found));
}

/** Decodes the records, with their byte ranges as strings. */
function textsOf(records: Buffer): object[] {
  const cursor = new RecordCursor();
  const text = (start: number, end: number): string | null =>
    start < 0 ? null : records.toString("utf8", start, end);
  const found: object[] = [];
  cursor.reset(records, 0, records.length);
  while (cursor.next()) {
    const headers: (string | null)[][] = [];
    const { headersStart, headerCount } = cursor;
    readHeaders(records, headersStart, headerCount, (key, keyEnd, start, end) => {
      headers.push([text(key, keyEnd), text(start, end)]);
    });
    const { keyStart, keyEnd, valueStart, valueEnd, timestampDelta, offsetDelta } = cursor;
    const key = text(keyStart, keyEnd);
    found.push({ key, value: text(valueStart, valueEnd), timestampDelta, offsetDelta, headers });
  }
  expect(cursor.isTorn).toBe(false);
  return found;
}

/** Applies `change` to a valid batch, recomputes its checksum and returns the rejection code. */
function rejectionOf(change: (batch: Buffer) => void, records = RECORDS): string | null {
  const batch = batchOf(records);
  change(batch);
  batch.writeUInt32BE(crc32c(batch, BatchField.attributes, batch.length), BatchField.crc);
  return checkBatch(batch, 0, batch.length);
}

describe("a batch", () => {
  it("is encoded as the specification describes", () => {
    expect(batchOf(RECORDS).toString("hex")).toBe(GOLDEN.toString("hex"));
    expect(checkBatch(GOLDEN, 0, GOLDEN.length)).toBeNull();
  });

  it("round-trips its records", () => {
    const long = "ü".repeat(9000);
    const records = [
      { key: long, value: null, timestampMs: NOW_MS + 1e9 },
      { key: null, value: "", headers: { ["__proto__"]: long, none: null, 7: "" } },
      { key: "", value: new Uint8Array([104, 105]), timestampMs: NOW_MS - 1e9 },
    ];
    const batch = batchOf(records);
    expect(checkBatch(batch, 0, batch.length)).toBeNull();
    expect(textsOf(batch.subarray(BATCH_HEADER_BYTES))).toEqual([
      { key: long, value: null, timestampDelta: 0, offsetDelta: 0, headers: [] },
      {
        key: null,
        value: "",
        timestampDelta: -1e9,
        offsetDelta: 1,
        headers: [
          ["7", ""],
          ["__proto__", long],
          ["none", null],
        ],
      },
      { key: "", value: "hi", timestampDelta: -2e9, offsetDelta: 2, headers: [] },
    ]);
  });

  it("accepts more records after an ill-formed string was rejected", () => {
    const writer = new BatchWriter(64);
    writer.add({ value: "a" }, NOW_MS);
    expect(() => writer.add({ value: "\ud800" }, NOW_MS)).toThrow("DT_CODEC_UTF8");
    writer.add({ value: "b" }, NOW_MS);
    const batch = writer.seal(null, null);
    expect(textsOf(batch.subarray(BATCH_HEADER_BYTES))).toMatchObject([
      { value: "a" },
      { value: "b" },
    ]);
  });

  it.each(["gzip", "zstd"])(
    "is compressed with %s compatibly with other clients, if that makes it smaller",
    (name) => {
      const records = Array.from({ length: 100 }, () => ({ value: "again and again" }));
      const batch = batchOf(records, name);
      const plain = batchOf(records);
      expect(batch.length).toBeLessThan(plain.length / 3);
      expect(checkBatch(batch, 0, batch.length)).toBeNull();
      const id = batch.readUInt16BE(BatchField.attributes);
      const records2 = plain.subarray(BATCH_HEADER_BYTES);
      expect(new BatchCodecs().decompress(id, batch.subarray(BATCH_HEADER_BYTES))).toEqual(
        records2,
      );
      const packed = name === "gzip" ? gzipSync(records2) : zstdCompressSync(records2);
      expect(new BatchCodecs().decompress(id, packed)).toEqual(records2);
      expect(batchOf([{ value: "x" }], name)).toEqual(batchOf([{ value: "x" }]));
    },
  );
});

describe("batch validation", () => {
  it("ignores the producer fields if there is no producer id", () => {
    const { baseSequence, producerEpoch, producerId } = BatchField;
    const zeros = (batch: Buffer): void => {
      batch.fill(255, producerId, producerEpoch);
      batch.fill(0, producerEpoch, baseSequence + 4);
    };
    expect(rejectionOf(zeros)).toBeNull();
  });

  it("returns the code of each defect", () => {
    const { attributes, baseTimestamp, lastOffsetDelta, length, magic, maxTimestamp } = BatchField;
    const { baseSequence, producerId, recordCount } = BatchField;
    expect(rejectionOf(() => {})).toBeNull();
    expect(rejectionOf((batch) => batch.writeInt32BE(3, length))).toBe("DT_MQ_BATCH_MALFORMED");
    expect(rejectionOf((batch) => batch.writeInt8(1, magic))).toBe("DT_MQ_BATCH_NOT_SUPPORTED");
    for (const bits of [5, 8, 16, 32, 64]) {
      expect(rejectionOf((batch) => batch.writeInt16BE(bits, attributes))).toBe(
        "DT_MQ_BATCH_NOT_SUPPORTED",
      );
    }
    expect(rejectionOf((batch) => batch.writeInt32BE(2, lastOffsetDelta))).toBe(
      "DT_MQ_BATCH_COUNT",
    );
    const three = (batch: Buffer): void => {
      batch.writeInt32BE(2, lastOffsetDelta);
      batch.writeInt32BE(3, recordCount);
    };
    expect(rejectionOf(three)).toBe("DT_MQ_BATCH_COUNT");
    expect(rejectionOf((batch) => batch.fill(255, baseTimestamp, maxTimestamp))).toBe(
      "DT_MQ_BATCH_MALFORMED",
    );
    expect(rejectionOf((batch) => batch.writeInt32BE(0, maxTimestamp))).toBe(
      "DT_MQ_BATCH_MALFORMED",
    );
    expect(rejectionOf((batch) => batch.writeInt32BE(-1, baseSequence))).toBe(
      "DT_MQ_BATCH_MALFORMED",
    );
    expect(rejectionOf((batch) => batch.writeInt32BE(-2, producerId))).toBe(
      "DT_MQ_BATCH_MALFORMED",
    );
    expect(checkBatch(GOLDEN, 0, BATCH_HEADER_BYTES)).toBe("DT_MQ_BATCH_MALFORMED");
    expect(checkBatch(Buffer.alloc(0), 0, 0)).toBe("DT_MQ_BATCH_MALFORMED");
  });

  it("detects every flipped bit", () => {
    for (let bit = POSITION_BITS; bit < GOLDEN.length * 8; bit++) {
      const batch = Buffer.from(GOLDEN);
      batch[bit >> 3] = (batch[bit >> 3] as number) ^ (1 << (bit & 7));
      expect(checkBatch(batch, 0, batch.length)).not.toBeNull();
    }
  });

  it("rejects or reinterprets corrupt records, and never hangs or reads out of bounds", () => {
    for (let at = BATCH_HEADER_BYTES; at < GOLDEN.length; at++) {
      for (const byte of [0, 1, 2, 3, 127, 128, 254, 255]) {
        const rejection = rejectionOf((batch) => batch.writeUInt8(byte, at));
        expect([null, "DT_MQ_BATCH_MALFORMED", "DT_MQ_BATCH_COUNT"]).toContain(rejection);
      }
    }
    // A header count that no batch could hold.
    const many = Buffer.from("1600000001" + "01" + "feffffff0f", "hex");
    const cursor = new RecordCursor();
    cursor.reset(many, 0, many.length);
    expect([cursor.next(), cursor.isTorn]).toEqual([false, true]);
  });
});

const POSITION_BITS = 16 * 8;
