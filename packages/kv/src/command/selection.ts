import type { ByteWriter } from "@dt/codec";
import { Rejection } from "../rejection.ts";
import { ROOT_KEY } from "../store/byte-key.ts";
import { Scope, type Selection } from "../store/query/selection.ts";
import { writeKeyField } from "./key-field.ts";
import type { RequestReader } from "./request-reader.ts";

/** Selects a set of keys, in tree order. */
export type KeyRange =
  /** The children of a directory, or all its descendants if `recursive` is true. */
  | { readonly directory: string; readonly recursive?: boolean | undefined }
  /** Every key that starts with this string, including descendants. */
  | { readonly prefix: string }
  /** The keys from `from` (inclusive) to `to` (exclusive). */
  | { readonly from: string; readonly to?: string | undefined };

/** `u8 scope · u16 keyLength · key`, and for a range `u16 keyLength · end`, "" for none. */
export function encodeKeyRange(writer: ByteWriter, range: KeyRange): void {
  if ("directory" in range) {
    writer.u8(range.recursive === true ? Scope.below : Scope.children);
    writeKeyField(writer, range.directory);
  } else if ("prefix" in range) {
    writer.u8(Scope.prefix);
    writeKeyField(writer, range.prefix);
  } else {
    writer.u8(Scope.range);
    writeKeyField(writer, range.from);
    writeKeyField(writer, range.to ?? "");
  }
}

/** Encodes a single key as a selection. */
export function encodeKey(writer: ByteWriter, key: string): void {
  writer.u8(Scope.key);
  writeKeyField(writer, key);
}

export function readSelection(reader: RequestReader): Selection {
  const scope = reader.bytes.u8();
  switch (scope) {
    case Scope.key:
    case Scope.children:
    case Scope.below:
      return { scope, key: reader.key(), end: ROOT_KEY };
    case Scope.prefix:
      return { scope, key: reader.keyPrefix(), end: ROOT_KEY };
    case Scope.range:
      return { scope, key: reader.key(), end: reader.key() };
    default:
      return reader.rejectRequest(Rejection.requestMalformed);
  }
}
