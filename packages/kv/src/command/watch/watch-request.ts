import { ByteReader, ByteWriter, type MessageCodec } from "@dt/codec";
import { Rejection } from "../../rejection.ts";
import { MAX_KEY_BYTES, readKey, SLASH, type ByteKey } from "../../store/byte-key.ts";
import type { KeyRules } from "../../store/key-rules.ts";
import { writeKeyField } from "../key-field.ts";

/** What a watch is about: one key, a directory with everything below it, or every key that begins with a text. */
export const WatchScope = { key: 0, directory: 1, prefix: 2 } as const;
export type WatchScope = (typeof WatchScope)[keyof typeof WatchScope];

/** Of a watch: first the state; what was there before each change; leave out what is stored, or what is deleted. */
export const WATCH_INITIAL = 1;
export const WATCH_PREVIOUS = 2;
export const WATCH_NO_PUTS = 4;
export const WATCH_NO_DELETES = 8;

const OP_BEGIN = 1;
const OP_END = 2;

/** Asks for a watch. Its number is the client's, for this stream. */
export interface WatchRequest {
  readonly id: number;
  readonly scope: WatchScope;
  /** Of WATCH_INITIAL, WATCH_PREVIOUS, WATCH_NO_PUTS, WATCH_NO_DELETES. */
  readonly flags: number;
  /** The first revision that is wanted; 0 for what follows the newest one. */
  readonly from: number;
  readonly key: string;
}

/** A number alone ends the watch that has it. */
export type WatchOp = WatchRequest | number;

/** As `WatchRequest`, as the server has read it. */
export interface WatchFields {
  readonly id: number;
  readonly scope: WatchScope;
  readonly flags: number;
  readonly from: number;
  readonly key: ByteKey;
  /** Why there can be no such watch, or 0. */
  readonly rejection: Rejection | 0;
}

/**
 * What the client sends over the stream, any number of: `u8 1 · varint id · u8 scope · u8 flags · u64 from · u16 length · key`,
 * which begins a watch, and `u8 2 · varint id`, which ends one.
 */
export const WATCH_OPS: MessageCodec<readonly WatchOp[]> = {
  encode(ops) {
    const writer = new ByteWriter();
    for (const op of ops) {
      if (typeof op === "number") {
        writer.u8(OP_END);
        writer.varint(op);
      } else {
        writer.u8(OP_BEGIN);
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
    throw new Error("the server reads them with readWatchOps");
  },
};

/** Throws a CodecError for what no client sends. */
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
  return { id, scope, flags, from, key: readKey(buf, keyFrom, end), rejection };
}

/** A prefix may end with a slash, or in the middle of a name. */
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
