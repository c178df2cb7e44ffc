import type { ByteWriter } from "@dt/codec";
import { readUint64 } from "@dt/codec/internal";

/** A position in a partition: its first message, its end, or the first message at or after a timestamp. */
export type SeekTarget = "earliest" | "latest" | { readonly timestampMs: number };

const EARLIEST = 0;
const LATEST = 1;
const TIME = 2;

/** `u8 kind`, followed by `u64 milliseconds since the epoch` for a timestamp */
export function encodeFind(writer: ByteWriter, target: SeekTarget): void {
  if (typeof target === "string") {
    writer.u8(target === "earliest" ? EARLIEST : LATEST);
  } else {
    writer.u8(TIME);
    writer.u64(target.timestampMs);
  }
}

/** Returns null for a malformed request. */
export function readFind(body: Buffer, start: number, end: number): SeekTarget | null {
  const kind = body[start];
  if (end - start === 1 && (kind === EARLIEST || kind === LATEST)) {
    return kind === EARLIEST ? "earliest" : "latest";
  }
  // Larger values are not safe integers.
  const isTime = end - start === 9 && kind === TIME && body.readUInt16BE(start + 1) < 32;
  return isTime ? { timestampMs: readUint64(body, start + 1) } : null;
}
