import type { ByteWriter } from "@dt/codec";
import { Rejection } from "../../rejection.ts";
import { checkKey, keyStart } from "../../store/byte-key.ts";

const FLAG_RECURSIVE = 1;
const FLAGS_BYTES = 1;

export interface DeleteRequest {
  readonly key: string;
  readonly isRecursive: boolean;
}

/** Encodes a delete request: `u8 flags (1 recursive) · key`. */
export function encodeDelete(writer: ByteWriter, request: DeleteRequest): void {
  writer.u8(request.isRecursive ? FLAG_RECURSIVE : 0);
  writer.utf8(request.key);
}

export function checkDelete(buf: Buffer, start: number, end: number): Rejection | 0 {
  return start === end
    ? Rejection.requestMalformed
    : checkKey(buf, deleteKeyStart(buf, start, end), end);
}

/** The key extends from the returned offset to the end. */
export function deleteKeyStart(buf: Buffer, start: number, end: number): number {
  return keyStart(buf, start + FLAGS_BYTES, end);
}

export function isRecursiveDelete(buf: Buffer, start: number): boolean {
  return ((buf[start] as number) & FLAG_RECURSIVE) !== 0;
}
