import { ByteReader, ByteWriter, type MessageCodec } from "@dt/codec";
import { Rejection } from "../../rejection.ts";
import { MAX_KEY_BYTES, readKey, SLASH, type ByteKey } from "../../store/byte-key.ts";
import type { KeyRules } from "../../store/key-rules.ts";
import { writeKeyField } from "../key-field.ts";

/** The scope of a watch: one key, a directory with all its descendants, or all keys with a prefix. */
export const WatchScope = { key: 0, directory: 1, prefix: 2 } as const;
export type WatchScope = (typeof WatchScope)[keyof typeof WatchScope];

/** Watch flags: send the initial state, include previous nodes, omit puts, omit deletes. */
export const WATCH_INITIAL = 1;
export const WATCH_PREVIOUS = 2;
export const WATCH_NO_PUTS = 4;
export const WATCH_NO_DELETES = 8;
/** The client can read the item `denied`. */
export const WATCH_REASON = 16;
/** The client can read the item `source`. */
export const WATCH_SOURCE = 32;

const OP_BEGIN = 1;
const OP_END = 2;
const OP_BOOKMARK = 3;
/** No watch has this ID. */
const NO_WATCH = 0;

/** Starts a watch. The client chooses the ID, which is local to the stream. */
export interface WatchRequest {
  readonly id: number;
  readonly scope: WatchScope;
  /** A combination of the watch flags. */
  readonly flags: number;
  /** The first revision to deliver, or 0 to start after the current revision. */
  readonly from: number;
  readonly key: string;
  /** See `bookmarkRequest`. */
  readonly isBookmark?: boolean;
}

/** Asks for a bookmark as soon as the member has sent the changes up to this revision. */
export function bookmarkRequest(revision: number): WatchRequest {
  return {
    id: NO_WATCH,
    scope: WatchScope.key,
    flags: 0,
    from: revision,
    key: "",
    isBookmark: true,
  };
}

/** A bare number cancels the watch with that ID. */
export type WatchOp = WatchRequest | number;

/** A `WatchRequest` as parsed by the server. */
export interface WatchFields {
  readonly id: number;
  readonly scope: WatchScope;
  readonly flags: number;
  readonly from: number;
  readonly key: ByteKey;
  /** Requests a bookmark at `from` instead of a watch. */
  readonly isBookmark?: boolean;
  /** Why the request is invalid, or 0. */
  readonly rejection: Rejection | 0;
}

/**
 * A client message on the watch stream is any number of operations. `u8 1 · varint id · u8 scope · u8
 * flags · u64 from · u16 length · key` starts a watch, and `u8 2 · varint id` cancels one. Operation 3 requests a
 * bookmark. It has the fields of operation 1.
 */
export const WATCH_OPS: MessageCodec<readonly WatchOp[]> = {
  encode(ops) {
    const writer = new ByteWriter();
    for (const op of ops) {
      if (typeof op === "number") {
        writer.u8(OP_END);
        writer.varint(op);
      } else {
        writer.u8(op.isBookmark === true ? OP_BOOKMARK : OP_BEGIN);
        writer.varint(op.id);
        writer.u8(op.scope);
        writer.u8(op.flags);
        writer.u64(op.from);
        writeKeyField(writer, op.key);
      }
    }
    return { finish: () => writer.buf.subarray(0, writer.pos) };
  },
  decode() {
    throw new Error("watch operations must be decoded with readWatchOps");
  },
};

/** Throws a CodecError if the message is malformed. */
export function readWatchOps(
  buf: Buffer,
  start: number,
  end: number,
  rules: KeyRules,
): (WatchFields | number)[] {
  const reader = new ByteReader().attach(buf, start, end);
  const ops: (WatchFields | number)[] = [];
  while (reader.remaining > 0) {
    const op = reader.u8();
    const id = reader.varint();
    ops.push(op === OP_END ? id : readWatch(reader, op, id, rules));
  }
  return ops;
}

function readWatch(reader: ByteReader, op: number, id: number, rules: KeyRules): WatchFields {
  const scope = reader.u8() as WatchScope;
  const flags = reader.u8();
  const from = reader.u64();
  const length = reader.u16();
  const { buf, pos: start } = reader;
  reader.skip(length);
  const end = reader.pos;
  const keyFrom = rules.start(buf, start, end);
  const isKnown = op === OP_BEGIN && scope <= WatchScope.prefix;
  const rejection = isKnown
    ? checkWatched(rules, scope, buf, keyFrom, end)
    : Rejection.requestMalformed;
  return {
    id,
    scope,
    flags,
    from,
    key: readKey(buf, keyFrom, end),
    rejection,
    isBookmark: op === OP_BOOKMARK,
  };
}

/** A prefix may end with a slash or in the middle of a segment. */
function checkWatched(
  rules: KeyRules,
  scope: WatchScope,
  buf: Buffer,
  start: number,
  end: number,
): Rejection | 0 {
  if (end - start > MAX_KEY_BYTES) {
    return Rejection.keyTooLong;
  }
  const endsWithSlash = scope === WatchScope.prefix && end > start && buf[end - 1] === SLASH;
  return rules.check(buf, start, endsWithSlash ? end - 1 : end);
}
