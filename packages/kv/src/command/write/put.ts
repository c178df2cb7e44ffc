// Hot path: per operation. Bench: bench/handlers.bench.ts. No closures, no views.
import type { ByteWriter } from "@dt/codec";
import { readUint64 } from "@dt/codec/internal";
import { KvError } from "../../errors.ts";
import { Rejection } from "../../rejection.ts";
import { checkKey, keyStart } from "../../store/byte-key.ts";
import { MAX_VALUE_BYTES } from "../../store/record.ts";
import {
  KEY_LENGTH_BYTES,
  keyFieldEnd,
  writeKeyField,
  writeValueInput,
  type ValueInput,
} from "../key-field.ts";

/** A key and the value to store. */
export interface PutRequest {
  readonly key: string;
  readonly value: ValueInput;
}

/** Encodes a put request: `u16 keyLength · key · value`. */
export function encodePut(writer: ByteWriter, request: PutRequest): void {
  writeKeyField(writer, request.key);
  writeValueInput(writer, request.value);
}

/** Performs all checks that do not need the tree. */
export function checkPut(buf: Buffer, start: number, end: number): Rejection | 0 {
  const keyEnd = keyFieldEnd(buf, start, end);
  if (keyEnd < 0) {
    return Rejection.requestMalformed;
  }
  if (end - keyEnd > MAX_VALUE_BYTES) {
    return Rejection.valueTooLarge;
  }
  return checkKey(buf, keyStart(buf, start + KEY_LENGTH_BYTES, keyEnd), keyEnd);
}

/** The response to put, delete and mkdir: `u64 revision`, or 0 if nothing changed. */
export function encodeRevision(writer: ByteWriter, revision: number): void {
  writer.u64(revision);
}

/** Decodes the response to put, delete or mkdir: the revision, or 0 if nothing changed. */
export function decodeRevision(body: Buffer, start: number, end: number): number {
  if (end - start !== 8) {
    throw new KvError({ code: "DT_KV_BAD_REPLY" });
  }
  return readUint64(body, start);
}
