// Hot path: per event. Bench: bench/watch.bench.ts. No closures.
import { ByteReader, type ByteWriter } from "@dt/codec";
import { Rejection } from "../../rejection.ts";
import { NodeKind, readRecordField, type KvNode } from "../node-record.ts";

/** First-byte flag: the message is split, and its remainder follows in the next message. */
export const MESSAGE_TORN = 1;
/** First-byte flag: the last revision of the message continues in the next message. */
export const MESSAGE_OPEN = 2;

/**
 * A server message on the watch stream is `u8 flags`, then any number of items. Each item starts with its kind:
 *
 * ```
 * event     u8 has previous · varint count · count watches · u64 revision · new node [· previous node]
 * state     varint watch · node
 * stateEnd  varint watch · u64 revision   the state at this revision is complete
 * begun     varint watch · u64 revision   the watch is accepted and receives all later changes
 * joined    varint watch · u64 revision   the watch has caught up, and bookmarks now apply to it
 * bookmark  u64 revision                  all joined watches have received everything up to this revision
 * ended     varint watch · u8 negated rejection · u64 oldest revision at which a watch can start
 * denied    varint watch · varint length · reason   replaces `ended` for a denied watch that has WATCH_REASON
 * source    varint watch · u64 incarnation of the group · u64 oldest revision   precedes `begun` for a watch that has WATCH_SOURCE
 * ```
 *
 * A node is `u16 length · key · u8 kind (0 absent) · u32 length · record`, followed by the lease ID
 * if the kind includes LEASED_NODE. The previous node of an event has no key.
 */
export const WatchItem = {
  event: 1,
  state: 2,
  stateEnd: 3,
  begun: 4,
  joined: 5,
  bookmark: 6,
  ended: 7,
  denied: 8,
  source: 9,
} as const;

/** A change to one key. */
export interface KvEvent {
  readonly key: string;
  /** Null when the key was deleted. */
  readonly node: KvNode | null;
  /** The previous node. Null if the key did not exist or the watch did not request `previous`. */
  readonly previous: KvNode | null;
}

/** Receives the items of a message, in order. */
export interface WatchSink {
  /** `ids` is valid only during the call. */
  onEvent(ids: readonly number[], revision: number, event: KvEvent): void;
  onState(id: number, event: KvEvent): void;
  onStateEnd(id: number, revision: number): void;
  onSource(id: number, incarnation: number, oldestRevision: number): void;
  onBegun(id: number, revision: number): void;
  onJoined(id: number, revision: number): void;
  onBookmark(revision: number): void;
  onEnded(id: number, rejection: number, oldestRevision: number, reason?: string): void;
}

const ids: number[] = [];

/** Reads the items in bytes[start, ...). Throws if the message is malformed. */
export function readWatchItems(bytes: Buffer, start: number, sink: WatchSink): void {
  const reader = new ByteReader().attach(bytes, start, bytes.length);
  while (reader.remaining > 0) {
    const item = reader.u8();
    switch (item) {
      case WatchItem.event:
        readEvent(reader, sink);
        break;
      case WatchItem.state: {
        const id = reader.varint();
        const key = reader.utf8(reader.u16());
        sink.onState(id, { key, node: readNode(reader), previous: null });
        break;
      }
      case WatchItem.stateEnd:
        sink.onStateEnd(reader.varint(), reader.u64());
        break;
      case WatchItem.source:
        sink.onSource(reader.varint(), reader.u64(), reader.u64());
        break;
      case WatchItem.begun:
        sink.onBegun(reader.varint(), reader.u64());
        break;
      case WatchItem.joined:
        sink.onJoined(reader.varint(), reader.u64());
        break;
      case WatchItem.bookmark:
        sink.onBookmark(reader.u64());
        break;
      case WatchItem.ended:
        sink.onEnded(reader.varint(), reader.u8(), reader.u64());
        break;
      case WatchItem.denied:
        sink.onEnded(reader.varint(), -Rejection.denied, 0, reader.utf8(reader.varint()));
        break;
      default:
        throw new RangeError(`unknown watch item kind ${item}`);
    }
  }
}

function readEvent(reader: ByteReader, sink: WatchSink): void {
  const hasPrevious = reader.u8() !== 0;
  ids.length = 0;
  for (let count = reader.varint(); count > 0; count--) {
    ids.push(reader.varint());
  }
  const revision = reader.u64();
  const key = reader.utf8(reader.u16());
  const node = readNode(reader);
  const previous = hasPrevious ? readNode(reader) : null;
  sink.onEvent(ids, revision, { key, node, previous });
}

function readNode(reader: ByteReader): KvNode | null {
  const kind = reader.u8();
  if (kind !== NodeKind.absent) {
    return readRecordField(reader, kind);
  }
  reader.skip(reader.u32());
  return null;
}

/** Writes a key that is in the store's internal form. */
export function writeByteKey(writer: ByteWriter, key: string): void {
  const { length } = key;
  writer.u16(length);
  writer.ensure(length);
  writer.buf.write(key, writer.pos, "latin1");
  writer.pos += length;
}
