import { ByteReader, ByteWriter } from "@dt/codec";
import { messageOf } from "@dt/codec/internal";
import { NEW_HISTORY_LEVEL } from "@dt/raft/internal";
import { MqError } from "../errors.ts";
import type { Histories } from "../history.ts";
import { CompactedLog, readRows, writeRows } from "./compacted-log.ts";
import type { OffsetIndexEntry, OffsetIndex } from "./offset-index.ts";
import type { KnownProducer, StoredBatch, ProducerTable } from "./producer-table.ts";
import { readQueues, writeQueues } from "./queue-snapshot.ts";
import type { WorkQueues } from "./work-queues.ts";

/** The fields of `PartitionState` that a snapshot holds. */
interface StoredPartition {
  readonly marks: OffsetIndex;
  readonly producers: ProducerTable;
  readonly queues: WorkQueues;
  compacted: CompactedLog;
  histories: Histories;
  startOffset: number;
  nextOffset: number;
  bytes: number;
  timestampMs: number;
  stampMs: number;
  retainedIndex: number;
}

/** The first byte of a snapshot. A new format requires a feature level. */
const VERSION = 1;
/** Adds the index of compacted messages at the end. Only a partition that compaction has written to uses it. */
const COMPACTED_VERSION = 2;
/** Adds the histories after that. Only a partition that was restored or recovered uses it. */
const HISTORIES_VERSION = 3;
const HISTORY_FIELDS = ["term", "offset", "timestampMs"] as const;

/**
 * Layout: `u8 version`, start offset, next offset, bytes, message timestamp, append timestamp,
 * retained index; the offset index with its spacing; producers; work queues. Integers are varints,
 * signed where a value can be -1. Index entries are delta-encoded.
 */
export function encodePartition(state: StoredPartition, level: number = NEW_HISTORY_LEVEL): Buffer {
  const out = new ByteWriter(4096);
  const isCompacted = state.compacted.lastIndex > 0;
  const hasHistories = state.histories.length > 0 && level >= NEW_HISTORY_LEVEL;
  const olderVersion = isCompacted ? COMPACTED_VERSION : VERSION;
  out.u8(hasHistories ? HISTORIES_VERSION : olderVersion);
  out.varint(state.startOffset);
  out.varint(state.nextOffset);
  out.varint(state.bytes);
  out.zigzag(state.timestampMs);
  out.varint(state.stampMs);
  out.varint(state.retainedIndex);
  out.varint(state.marks.spacingBytes);
  out.varint(state.marks.all.length);
  let before: OffsetIndexEntry = ORIGIN;
  for (const entry of state.marks.all) {
    out.varint(entry.offset - before.offset);
    out.varint(entry.index - before.index);
    out.varint(entry.bytes - before.bytes);
    out.zigzag(entry.timestampMs - before.timestampMs);
    out.zigzag(entry.stampMs - before.stampMs);
    before = entry;
  }
  out.varint(state.producers.all.size);
  for (const [id, { epoch, stampMs, batches }] of state.producers.all) {
    out.varint(id);
    out.varint(epoch);
    out.varint(stampMs);
    out.varint(batches.length);
    for (const { sequence, count, offset } of batches) {
      out.varint(sequence);
      out.varint(count);
      out.varint(offset);
    }
  }
  writeQueues(out, state.queues.all);
  if (isCompacted || hasHistories) {
    state.compacted.write(out);
  }
  if (hasHistories) {
    writeRows(out, HISTORY_FIELDS, state.histories);
  }
  return out.buf.subarray(0, out.pos);
}

const ORIGIN: OffsetIndexEntry = { offset: 0, index: 0, bytes: 0, timestampMs: 0, stampMs: 0 };

/** Throws DT_MQ_BAD_SNAPSHOT and leaves `state` unchanged if the snapshot is malformed. */
export function decodePartition(bytes: Buffer, state: StoredPartition): void {
  const input = new ByteReader().attach(bytes, 0, bytes.length);
  try {
    const version = input.u8();
    if (version < VERSION || version > HISTORIES_VERSION) {
      throw new RangeError(`unsupported snapshot version ${version}`);
    }
    const startOffset = input.varint();
    const nextOffset = input.varint();
    const byteCount = input.varint();
    const timestampMs = input.zigzag();
    const stampMs = input.varint();
    const retainedIndex = input.varint();
    const spacingBytes = input.varint();
    const entries = readIndexEntries(input);
    const producers = readProducers(input);
    const queues = readQueues(input);
    const compacted = version === VERSION ? new CompactedLog() : CompactedLog.read(input);
    const histories = version === HISTORIES_VERSION ? readRows(input, HISTORY_FIELDS) : [];
    input.expectEnd();
    const counts = {
      startOffset,
      nextOffset,
      bytes: byteCount,
      timestampMs,
      stampMs,
      retainedIndex,
    };
    Object.assign(state, counts);
    state.compacted = compacted;
    state.histories = histories;
    state.marks.restore(entries, spacingBytes);
    state.producers.restore(producers);
    state.queues.restore(queues);
  } catch (cause) {
    const reason = messageOf(cause);
    throw new MqError({ code: "DT_MQ_BAD_SNAPSHOT", reason }, { cause });
  }
}

function readIndexEntries(input: ByteReader): OffsetIndexEntry[] {
  const entries: OffsetIndexEntry[] = [];
  let before = ORIGIN;
  for (let count = input.varint(); count > 0; count--) {
    before = {
      offset: before.offset + input.varint(),
      index: before.index + input.varint(),
      bytes: before.bytes + input.varint(),
      timestampMs: before.timestampMs + input.zigzag(),
      stampMs: before.stampMs + input.zigzag(),
    };
    entries.push(before);
  }
  return entries;
}

function readProducers(input: ByteReader): Map<number, KnownProducer> {
  const producers = new Map<number, KnownProducer>();
  for (let count = input.varint(); count > 0; count--) {
    const id = input.varint();
    const epoch = input.varint();
    const stampMs = input.varint();
    const batches: StoredBatch[] = [];
    for (let left = input.varint(); left > 0; left--) {
      batches.push({ sequence: input.varint(), count: input.varint(), offset: input.varint() });
    }
    producers.set(id, { epoch, stampMs, batches });
  }
  return producers;
}
