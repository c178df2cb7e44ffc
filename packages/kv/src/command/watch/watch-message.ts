// Hot path: per event. Bench: bench/watch.bench.ts. No closures.
import { ByteReader, type ByteWriter } from "@dt/codec";
import { NodeKind, readRecordField, type KvNode } from "../node-record.ts";

/** Set in the first byte of a message whose last part follows in the next message. */
export const MESSAGE_TORN = 1;
/** Set in the first byte of a message whose last revision goes on in the next message. */
export const MESSAGE_OPEN = 2;

/**
 * What the server sends over the stream: `u8 flags`, then any number of items, each of which begins with its kind:
 *
 * ```
 * event     u8 has previous · varint count · count watches · u64 revision · node after it [· node before it]
 * state     varint watch · node
 * stateEnd  varint watch · u64 revision   the state at this revision is complete
 * begun     varint watch · u64 revision   the watch is taken: what follows this revision will come
 * joined    varint watch · u64 revision   everything up to here has come, and bookmarks speak for this watch, too
 * bookmark  u64 revision                  everything up to here has come for every watch that has joined
 * ended     varint watch · u8 refusal, negated · u64 oldest revision that a watch can begin with
 * ```
 *
 * A node is `u16 length · key · u8 kind (0 nothing there) · u32 length · record`, and the id of its lease when the kind has
 * LEASED_NODE; the one before an event has no key.
 */
export const WatchItem = {
  event: 1,
  state: 2,
  stateEnd: 3,
  begun: 4,
  joined: 5,
  bookmark: 6,
  ended: 7,
} as const;

/** What became of a key. */
export interface KvEvent {
  readonly key: string;
  /** Null when the key was deleted. */
  readonly node: KvNode | null;
  /** What was there before; null when nothing was, and when the watch does not ask for it. */
  readonly previous: KvNode | null;
}

/** Hears what a message says, in its order. */
export interface WatchSink {
  /** `ids` is valid during the call. */
  onEvent(ids: readonly number[], revision: number, event: KvEvent): void;
  onState(id: number, event: KvEvent): void;
  onStateEnd(id: number, revision: number): void;
  onBegun(id: number, revision: number): void;
  onJoined(id: number, revision: number): void;
  onBookmark(revision: number): void;
  onEnded(id: number, rejection: number, oldestRevision: number): void;
}

const ids: number[] = [];

/** Reads the items of bytes[start, ...). Throws a CodecError for what no server sends. */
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
      default:
        throw new RangeError(`no item of a watch has the kind ${item}`);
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

/** A key as the store holds it. */
export function writeByteKey(writer: ByteWriter, key: string): void {
  const { length } = key;
  writer.u16(length);
  writer.ensure(length);
  writer.buf.write(key, writer.pos, "latin1");
  writer.pos += length;
}
