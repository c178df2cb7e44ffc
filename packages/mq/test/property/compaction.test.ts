import { Readable } from "node:stream";
import { crc32c, writeUint64 } from "@dt/codec/internal";
import type { GroupEntry } from "@dt/raft";
import { expect, it } from "vitest";
import { BatchWriter } from "../../src/batch/batch-writer.ts";
import { BatchCodecs } from "../../src/batch/compression.ts";
import { BatchField, recordCount, writeInt64 } from "../../src/batch/layout.ts";
import { MessageReader } from "../../src/client/consumer/read-messages.ts";
import { EntryKind } from "../../src/command/numbers.ts";
import { oneEntry } from "../../src/partition/one-entry.test.kit.ts";
import { encodePartition } from "../../src/partition/partition-snapshot.ts";
import { PartitionState } from "../../src/partition/partition-state.ts";
import { CompactedReader } from "../../src/server/compaction/compacted-reader.ts";
import { CompactionPass, type PassOptions } from "../../src/server/compaction/compaction-pass.ts";
import { isCompactionDue } from "../../src/server/compaction/schedule.ts";
import { PartitionReader } from "../../src/server/fetch/partition-reader.ts";
import type { PartitionGroup } from "../../src/server/partition-group.ts";
import { resolvePartitionOptions } from "../../src/server/partition-options.ts";
import { retainedOffset } from "../../src/server/retention.ts";

const CODECS = new BatchCodecs();
const CRASH = new Error("crash");

interface Sent {
  readonly key: string | null;
  readonly value: string | null;
  readonly timestampMs: number;
}

/** A partition on a virtual clock. Its log drops each entry as soon as the state allows it. */
class Replica {
  state = new PartitionState();
  nowMs = 1000;
  readonly sent: (Sent & { offset: number })[] = [];
  readonly #log: GroupEntry[] = [];

  get reader(): CompactedReader {
    const entries: PartitionGroup["entries"] = (first) => {
      const read = this.#log.slice(first - 1, first + 2);
      return first < this.state.firstRetainedIndex()
        ? Promise.reject(new Error(`entry ${first} was dropped`))
        : Promise.resolve({ entries: read, nextIndex: first + read.length, release: () => {} });
    };
    const group = { entries } as PartitionGroup;
    return new CompactedReader(group, this.state, new PartitionReader(group, this.state));
  }

  apply(bizType: number, payload: Buffer): void {
    const index = this.#log.length + 1;
    this.#log.push({ index, term: 1, timestampMs: this.nowMs, bizType, payload, call: null });
    this.state.applyBatch(oneEntry(bizType, payload, this.nowMs, index), []);
  }

  send(messages: readonly Sent[], codec = ""): void {
    const writer = new BatchWriter(256);
    for (const [at, message] of messages.entries()) {
      const offset = this.state.nextOffset + at;
      writer.add({ ...message, headers: { offset: String(offset) } }, 0);
      this.sent.push({ offset, ...message });
    }
    this.apply(EntryKind.batch, writer.seal(null, CODECS.named(codec)));
  }

  compact(options: Partial<PassOptions> = {}, beforeWrite = (): void => {}): Promise<void> {
    return new CompactionPass(this.state, this.reader, {
      appendedByMs: this.nowMs,
      expiredByMs: 0,
      chunkSpanMs: Infinity,
      chunkBytes: 300,
      maxKeys: 100,
      check: () => {},
      write: (payload) => {
        beforeWrite();
        this.apply(EntryKind.chunk, payload);
        return Promise.resolve();
      },
      ...options,
    }).run();
  }

  async restart(): Promise<void> {
    const snapshot = encodePartition(this.state);
    this.state = new PartitionState();
    await this.state.restoreSnapshot(Readable.from([snapshot]));
  }

  async read(from = this.state.startOffset): Promise<Replica["sent"]> {
    const found: Replica["sent"] = [];
    for (let next = from; next < this.state.nextOffset;) {
      const { batches } = await this.reader.read(next, 4096);
      expect(batches.length).toBeGreaterThan(0);
      for (const batch of batches) {
        const bytes = Buffer.from(batch.bytes);
        writeInt64(bytes, 0, batch.offset);
        expect(bytes.readUInt32BE(BatchField.crc)).toBe(
          crc32c(bytes, BatchField.attributes, bytes.length),
        );
        // A client of an earlier version would skip the batch otherwise.
        expect(batch.offset + recordCount(bytes, 0)).toBeGreaterThan(next);
        const reader = new MessageReader({ topic: "t", partition: 0 }, bytes, next, CODECS);
        for (const { offset, key, value, timestampMs, headers } of reader.next()) {
          const isOwnHeader = String(headers["offset"]) === String(offset);
          found.push({
            offset: isOwnHeader ? offset : -1,
            key: key?.toString() ?? null,
            value: value?.toString() ?? null,
            timestampMs,
          });
        }
        next = reader.endOffset;
      }
    }
    return found;
  }
}

/** What a reader of the messages ends up with, as offsets. */
function tableOf(messages: Replica["sent"]): number[] {
  const latest = new Map(messages.map((each) => [each.key ?? each.offset, each]));
  return [...latest.values()]
    .filter(({ key, value }) => key === null || value !== null)
    .map(({ offset }) => offset)
    .toSorted((a, b) => a - b);
}

const put = (key: string, value: string | null = "v"): Sent => ({ key, value, timestampMs: 1 });

it.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "keeps each key's state through crashes, trims and a small key map (seed %i)",
  async (seed) => {
    let random = seed;
    const below = (limit: number): number => (random = (random * 48_271) % 2_147_483_647) % limit;
    const replica = new Replica();
    const message = (): Sent => ({
      key: below(40) === 0 ? null : "k".repeat(below(25)),
      value: below(4) === 0 ? null : "v".repeat(below(90)),
      timestampMs: replica.nowMs + below(50),
    });
    const send = (): void =>
      replica.send(Array.from({ length: 1 + below(12) }, message), ["", "gzip", "zstd"][below(3)]);
    const available = (): Replica["sent"] => replica.sent.slice(replica.state.startOffset);
    for (let step = 0; step < 60; step++) {
      replica.nowMs += 10;
      send();
      const { nowMs, state } = replica;
      if (below(2) === 0) {
        const options = {
          maxKeys: 3 + below(20),
          appendedByMs: nowMs - below(30),
          expiredByMs: nowMs - below(60),
        };
        await replica
          .compact(options, () => {
            if (below(7) === 0) {
              send();
            } else if (below(8) === 0) {
              throw CRASH;
            }
          })
          .catch((error: Error) => (error === CRASH ? replica.restart() : Promise.reject(error)));
      } else if (below(8) === 0) {
        const payload = Buffer.alloc(8);
        writeUint64(payload, 0, below(state.nextOffset));
        replica.apply(EntryKind.trim, payload);
      }
      const found = await replica.read();
      expect(found).toEqual(found.map(({ offset }) => replica.sent[offset]));
      expect(tableOf(found)).toEqual(tableOf(available()));
      const clean = found.filter(
        ({ key, offset }) => key !== null && offset < replica.state.dirtyOffset,
      );
      expect(new Set(clean.map(({ key }) => key)).size).toBe(clean.length);
      const from = replica.state.startOffset + below(available().length);
      expect(await replica.read(from)).toEqual(found.filter(({ offset }) => offset >= from));
      const timeMs = nowMs + 60 - below(200);
      expect(await replica.reader.find(timeMs)).toBe(
        found.find(({ timestampMs }) => timestampMs >= timeMs)?.offset ?? replica.state.nextOffset,
      );
    }
    replica.send([put("last")]);
    await replica.compact({ maxKeys: 3 });
    await replica.compact({ expiredByMs: replica.nowMs });
    expect((await replica.read()).map(({ offset }) => offset)).toEqual(tableOf(available()));
  },
  60_000,
);

it("counts a tombstone's retention from its first compaction, and then stops compacting", async () => {
  const replica = new Replica();
  const options = resolvePartitionOptions({ cleanup: "compact", tombstoneRetentionMs: 1000 });
  const isDue = (nowMs: number): boolean => isCompactionDue(replica.state, options, 0, nowMs);
  replica.send([put("a"), put("a", null), put("b", null)]);
  replica.nowMs = 5000;
  expect(isDue(5000)).toBe(true);
  await replica.compact({ expiredByMs: 4000 });
  await replica.restart();
  expect(await replica.read()).toMatchObject([{ offset: 1 }, { offset: 2 }]);
  expect([isDue(5999), isDue(6000)]).toEqual([false, true]);
  await replica.compact({ expiredByMs: 5000 });
  expect(await replica.read()).toMatchObject([{ offset: 2 }]);
  expect(isDue(100_000)).toBe(false);
  replica.send([put("c")]);
  await replica.compact();
  expect(await replica.read()).toMatchObject([{ offset: 3 }]);
});

it("compacts the oldest messages if a whole pass does not fit, provided that it gains space", async () => {
  const replica = new Replica();
  for (let at = 0; at < 40; at++) {
    replica.send([put(`k${at % 10}`, "v".repeat(70_000))]);
  }
  const short = { room: () => 250_000, minGainBytes: 3_000_000 };
  await replica.compact(short);
  expect(replica.state.compacted.chunks).toEqual([]);
  await replica.compact({ ...short, minGainBytes: 1_000_000 });
  expect(replica.state.compacted).toMatchObject({ count: 3, endOffset: 33 });
  expect(replica.state.firstRetainedIndex()).toBeGreaterThan(30);
  expect(await replica.read()).toEqual(replica.sent.slice(30));
});

it("expires compacted messages by their first append, however often they were copied", async () => {
  const replica = new Replica();
  for (let at = 0; at < 10; at++) {
    replica.nowMs = 1000 * at;
    replica.send([put(`k${at}`)]);
    await replica.compact({ chunkSpanMs: 1000 });
  }
  const options = resolvePartitionOptions({ cleanup: "compact,delete", retentionMs: 5000 });
  expect(retainedOffset(replica.state, options, 9000)).toBe(4);
  expect(retainedOffset(replica.state, { ...options, retentionBytes: 1 }, 0)).toBe(8);
});

it("keeps the log for a backup that is in progress", async () => {
  const replica = new Replica();
  replica.send([put("a")]);
  await replica.compact();
  const release = replica.state.holdLog();
  replica.send([put("a")]);
  await replica.compact();
  expect(replica.state.firstRetainedIndex()).toBe(2);
  release();
  expect(replica.state.firstRetainedIndex()).toBe(4);
});

it("spans gaps that exceed the offset deltas of a batch", async () => {
  const replica = new Replica();
  replica.send([put("a")]);
  await replica.compact();
  // As after billions of superseded messages.
  const far = new Replica();
  far.state.startOffset = 2 ** 33;
  far.state.nextOffset = 2 ** 33;
  far.send([put("b")]);
  await far.compact({
    write: (payload) => Promise.resolve(replica.apply(EntryKind.chunk, payload)),
  });
  replica.state.nextOffset = far.state.nextOffset;
  replica.send([put("c")]);
  await replica.compact();
  expect((await replica.read()).map(({ offset }) => offset)).toEqual([0, 2 ** 33, 2 ** 33 + 1]);
});
