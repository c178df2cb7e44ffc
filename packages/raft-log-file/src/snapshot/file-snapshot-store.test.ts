import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runSnapshotStoreConformance } from "@dt/raft/testing";
import { describe, expect, test } from "vitest";
import { blockSeed, dataFileBytes, isBlockGood, sealBlock } from "../format/snapshot-block.ts";
import { decodeSnapshotMeta, encodeSnapshotMeta } from "../format/snapshot-meta.ts";
import { FaultyDisk } from "../testing/index.ts";
import { FileSnapshotStore } from "./file-snapshot-store.ts";
import { resolveSnapshotStoreOptions } from "./snapshot-options.ts";

const IDENTITY = { groupId: 7, storeId: Buffer.alloc(16, 0xab) };

describe("on a real disk", () => {
  runSnapshotStoreConformance({ test }, async () => {
    const directory = await mkdtemp(join(tmpdir(), "snapshots-"));
    return {
      store: () => new FileSnapshotStore({ ...IDENTITY, directory: join(directory, "7") }),
      dispose: () => rm(directory, { recursive: true }),
    };
  });
});

describe("on an in-memory disk", () => {
  runSnapshotStoreConformance({ test }, () => {
    const disk = new FaultyDisk();
    return Promise.resolve({
      store: () => new FileSnapshotStore({ ...IDENTITY, directory: "/7" }, {}, disk),
      dispose: () => {
        expect(disk.openFiles).toBe(0);
        return Promise.resolve();
      },
    });
  });
});

describe("an urgent snapshot", () => {
  const meta = {
    id: "a",
    index: 1,
    term: 1,
    chain: 0,
    timestampMs: 0,
    membership: Buffer.alloc(0),
    membershipIndex: 0,
  };
  const CHUNK_BYTES = 50_000;
  const content = randomBytes(100 * CHUNK_BYTES);

  /** Returns the number of syncs of the snapshot's data. */
  async function save(isUrgent: (chunk: number) => boolean): Promise<number> {
    const disk = new FaultyDisk();
    const store = new FileSnapshotStore({ ...IDENTITY, directory: "/7" }, {}, disk);
    await store.open();
    const writer = await store.create(meta);
    for (let at = 0; at < content.length; at += CHUNK_BYTES) {
      await writer.write(content.subarray(at, at + CHUNK_BYTES), isUrgent(at / CHUNK_BYTES));
    }
    await writer.finish();
    const reader = await store.read(meta.id);
    expect((await reader.read(0, content.length + 1)).equals(content)).toBe(true);
    await reader.close();
    await store.close();
    return disk.operations.filter(({ kind, path }) => kind === "sync" && path.endsWith("data"))
      .length;
  }

  test("is synced every 2 MiB instead of every 256 KiB", async () => {
    expect([await save(() => true), await save(() => false)]).toEqual([3, 20]);
  });

  test.each([2, 3, 7, 30])("is intact if its urgency changes every %i chunks", async (count) => {
    expect(await save((chunk) => Math.floor(chunk / count) % 2 === 1)).toBeGreaterThan(3);
  });
});

describe("format", () => {
  const meta = {
    id: "a-ß",
    index: 2 ** 40,
    term: 3,
    chain: 0xffff_ffff,
    timestampMs: 1_700_000_000_000,
    membership: Buffer.from("members"),
    membershipIndex: 12,
    byteLength: 2 ** 33,
  };
  const stored = { ...IDENTITY, meta, salt: Buffer.alloc(16, 9) };

  test("the metadata round-trips, and any flipped bit or missing byte is detected", () => {
    const bytes = encodeSnapshotMeta(stored);
    expect(decodeSnapshotMeta(bytes, "meta")).toEqual(stored);
    for (let bit = 0; bit < bytes.length * 8; bit++) {
      const copy = Buffer.from(bytes);
      copy.writeUInt8(copy.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
      expect(decodeSnapshotMeta(copy, "meta")).toBeNull();
    }
    for (let length = 0; length < bytes.length; length++) {
      expect(decodeSnapshotMeta(bytes.subarray(0, length), "meta")).toBeNull();
    }
  });

  test("a block is valid only at its own position in its own snapshot", () => {
    const seed = blockSeed(Buffer.alloc(16, 1));
    const block = Buffer.alloc(108, 5);
    sealBlock(block, 0, 100, seed, 3);
    expect(isBlockGood(block, 0, 100, seed, 3)).toBe(true);
    expect(isBlockGood(block, 0, 100, seed, 4)).toBe(false);
    expect(isBlockGood(block, 0, 99, seed, 3)).toBe(false);
    expect(isBlockGood(block, 0, 100, blockSeed(Buffer.alloc(16, 2)), 3)).toBe(false);
  });

  test("the data file has eight extra bytes per block", () => {
    expect([0, 1, 65_536, 65_537].map(dataFileBytes)).toEqual([0, 9, 65_544, 65_553]);
  });
});

test("reports all out-of-range options together", () => {
  expect(() => resolveSnapshotStoreOptions({ retain: 0, maxWriters: 1.5 })).toThrow(
    /retain: 0 is not.*; maxWriters: 1.5 is not/u,
  );
  expect(() => resolveSnapshotStoreOptions({ keep: 1 } as object)).toThrow(/keep: unknown option/u);
});
