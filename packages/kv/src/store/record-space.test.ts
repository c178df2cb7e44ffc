import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { toByteKey } from "./byte-key.ts";
import { ValueNode } from "./node.ts";
import { classBytes, classOf, NO_RECORD, RecordSpace } from "./record-space.ts";
import { readLease, RECORD_HEAD_BYTES } from "./record.ts";

const MAX_SLOT_BYTES = 4096;
/** The largest value whose record fits in a slab. */
const MAX_SLOT_VALUE: number = MAX_SLOT_BYTES - RECORD_HEAD_BYTES;

function newNode(): ValueNode {
  return new ValueNode(toByteKey("k"));
}

function bytesOf(length: number, seed = 0): Buffer {
  return Buffer.from(Array.from({ length }, (_, i) => (i * 7 + seed) % 256));
}

function createdNode(space: RecordSpace, value: Buffer): ValueNode {
  const node = newNode();
  space.create(node, 3, 1000, value, 0, value.length);
  return node;
}

function free(space: RecordSpace, node: ValueNode): void {
  const { recordBuf, recordStart, recordEnd } = node;
  node.dropRecord();
  space.release(recordBuf, recordStart, recordEnd);
}

interface Kept {
  readonly node: ValueNode;
  readonly value: Buffer;
  readonly revision: number;
  readonly lease: bigint | null;
}

describe("a size class", () => {
  it("gives a slab to another class once all its records are released, and not before", () => {
    const space = new RecordSpace();
    const value = bytesOf(4000);
    const nodes = Array.from({ length: 1024 }, () => createdNode(space, value));
    const [emptied, kept] = new Set(
      nodes.map((node) => node.recordBuf).filter((slab) => slab.length === 1 << 20),
    );
    const survivor = nodes.find((node) => node.recordBuf === kept);
    nodes.filter((node) => node !== survivor).forEach((node) => free(space, node));
    const other = bytesOf(3000, 1);
    const slabs = new Set(Array.from({ length: 2048 }, () => createdNode(space, other).recordBuf));
    expect([slabs.has(emptied as Buffer), slabs.has(kept as Buffer)]).toEqual([true, false]);
    const again = Array.from(
      { length: 1024 },
      () => createdNode(space, bytesOf(4000, 2)).recordBuf,
    );
    expect(again.includes(emptied as Buffer)).toBe(false);
    expect(survivor?.copyValue()).toEqual(value);
  });

  it("fits its records and wastes at most an eighth or 15 bytes", () => {
    for (let length = 1; length <= MAX_SLOT_BYTES; length++) {
      const bytes = classBytes(classOf(length));
      expect(bytes).toBeGreaterThanOrEqual(length);
      expect(bytes - length).toBeLessThanOrEqual(Math.max(15, length / 8));
    }
  });

  it("covers all sizes up to its own and none beyond", () => {
    for (let length = 1; length < MAX_SLOT_BYTES; length++) {
      const isLast = classBytes(classOf(length)) === length;
      expect(classOf(length + 1) === classOf(length)).toBe(!isLast);
    }
    expect(classOf(MAX_SLOT_BYTES + 1)).toBe(-1);
  });
});

const SIZES = [0, 1, 16, 48, 49, 255, MAX_SLOT_VALUE, MAX_SLOT_VALUE + 1, 100_000];

describe.each(SIZES)("the record of a value of %i bytes", (size) => {
  it("copies its range and has initial metadata", () => {
    const source = Buffer.concat([Buffer.from("before"), bytesOf(size), Buffer.from("after")]);
    const node = newNode();
    new RecordSpace().create(node, 3, 1_800_000_000_000, source, 6, 6 + size);
    source.fill(0xee);
    expect(node.copyValue()).toEqual(bytesOf(size));
    expect(node.valueLength).toBe(size);
    expect([node.createRevision, node.modRevision, node.version]).toEqual([3, 3, 1]);
    expect([node.createdMs, node.updatedMs]).toEqual([1_800_000_000_000, 1_800_000_000_000]);
  });

  it.each(SIZES)("records an update to %i bytes", (newSize) => {
    const space = new RecordSpace();
    const node = createdNode(space, bytesOf(size));
    const large = Number.MAX_SAFE_INTEGER;
    space.replace(node, large, large, bytesOf(newSize + 2, 9), 1, newSize + 1);
    expect(node.copyValue()).toEqual(bytesOf(newSize + 2, 9).subarray(1, newSize + 1));
    expect([node.createRevision, node.modRevision, node.version]).toEqual([3, large, 2]);
    expect([node.createdMs, node.updatedMs]).toEqual([1000, large]);
  });

  it("compares equal only to its own bytes", () => {
    const other = Buffer.concat([bytesOf(size), Buffer.from([0])]);
    const node = createdNode(new RecordSpace(), bytesOf(size));
    expect(node.holds(other, 0, size)).toBe(true);
    expect(node.holds(other, 0, size + 1)).toBe(false);
    if (size > 0) {
      expect(node.holds(other, 0, size - 1)).toBe(false);
      other[size - 1] = ~(other[size - 1] ?? 0);
      expect(node.holds(other, 0, size)).toBe(false);
    }
  });
});

describe("the record space", () => {
  it("reuses a freed slot for the next record of its class", () => {
    const space = new RecordSpace();
    const node = createdNode(space, bytesOf(250));
    const { recordBuf, recordStart } = node;
    free(space, node);
    const next = createdNode(space, bytesOf(250));
    expect(next.recordBuf).toBe(recordBuf);
    expect(next.recordStart).toBe(recordStart);
  });

  it("allocates a large record at its exact size and releases it", () => {
    const space = new RecordSpace();
    const node = createdNode(space, bytesOf(5000));
    expect(node.recordBuf.buffer.byteLength).toBe(5000 + RECORD_HEAD_BYTES);
    space.replace(node, 4, 1, bytesOf(6000), 0, 6000);
    expect(node.recordBuf.buffer.byteLength).toBe(6000 + RECORD_HEAD_BYTES);
    free(space, node);
    expect(node.recordBuf.buffer.byteLength).toBe(0);
  });

  it("keeps a replaced record intact until it is released", () => {
    const space = new RecordSpace();
    const node = createdNode(space, bytesOf(250));
    const { recordBuf, recordStart, recordEnd } = node;
    const before = Buffer.from(recordBuf.subarray(recordStart, recordEnd));
    space.replace(node, 4, 1001, bytesOf(250, 9), 0, 250);
    expect(recordBuf.subarray(recordStart, recordEnd)).toEqual(before);
    expect(node.copyValue()).toEqual(bytesOf(250, 9));
    expect([node.createRevision, node.modRevision, node.version]).toEqual([3, 4, 2]);
    space.release(recordBuf, recordStart, recordEnd);
    const next = createdNode(space, bytesOf(250));
    expect([next.recordBuf, next.recordStart]).toEqual([recordBuf, recordStart]);
  });

  it.each([10, 5000])("updates 64-bit metadata of a value of %i bytes", (bytes) => {
    const space = new RecordSpace();
    const node = newNode();
    space.create(node, 2 ** 40 + 1, 1_800_000_000_123, bytesOf(bytes), 0, bytes);
    node.recordBuf.writeBigUInt64BE(2n ** 32n - 1n, node.recordStart + 16);
    space.replace(node, 2 ** 53 - 1, 1_900_000_000_456, bytesOf(bytes), 0, bytes, 7n);
    expect([node.createRevision, node.modRevision]).toEqual([2 ** 40 + 1, 2 ** 53 - 1]);
    expect([node.createdMs, node.updatedMs]).toEqual([1_800_000_000_123, 1_900_000_000_456]);
    expect(node.version).toBe(2 ** 32);
  });

  it("never overlaps two records", async () => {
    const step = fc.record({
      at: fc.nat({ max: 19 }),
      size: fc.oneof(fc.nat({ max: 60 }), fc.nat({ max: 300 }), fc.constantFrom(4000, 4056, 4057)),
      isFree: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 100 }), (steps) => {
        const space = new RecordSpace();
        const live = new Map<number, Kept>();
        for (const [i, { at, size, isFree }] of steps.entries()) {
          const old = live.get(at);
          const value = bytesOf(size, i);
          const lease = i % 3 === 0 ? BigInt(i) : null;
          if (isFree && old !== undefined) {
            free(space, old.node);
            live.delete(at);
          } else if (old !== undefined) {
            const { recordBuf, recordStart, recordEnd } = old.node;
            space.replace(old.node, i + 1, i, value, 0, size, lease);
            space.release(recordBuf, recordStart, recordEnd);
            live.set(at, { node: old.node, value, revision: i + 1, lease });
          } else {
            const node = newNode();
            space.create(node, i + 1, i, value, 0, size, lease);
            live.set(at, { node, value, revision: i + 1, lease });
          }
        }
        for (const { node, value, revision, lease } of live.values()) {
          expect(readLease(node.recordBuf, node.recordStart)).toBe(lease);
          expect(node.copyValue()).toEqual(value);
          expect(node.modRevision).toBe(revision);
        }
      }),
    );
  });

  it("doubles the slab size up to 1 MiB", () => {
    const space = new RecordSpace();
    const values = Array.from({ length: 900 }, (_, i) => Buffer.alloc(4000, i));
    const nodes = values.map((value) => createdNode(space, value));
    const kibibytes = [...new Set(nodes.map((node) => node.recordBuf))].map(
      (slab) => slab.length >> 10,
    );
    expect(kibibytes).toEqual([4, 8, 16, 32, 64, 128, 256, 512, 1024, 1024, 1024]);
    expect(nodes.every((node, i) => node.holds(values[i] ?? NO_RECORD, 0, 4000))).toBe(true);
  });
});
