import { type ByteWriter, crc32, readUint64, writeUint64 } from "@dt/codec";
import { isBundle } from "../entry/bundle.ts";
import type { Bundle, BundleReply } from "../node/cruise/bundle-link.ts";

/**
 * Both begin with the number of the bundle, 8 bytes. A bundle goes on with the crc-32 of its items, 4 bytes, and these, see
 * entry/bundle.ts; a reply with the ids of the groups that were refused, 4 bytes each. Big-endian.
 */
const NUMBER_BYTES = 8;
const CRC_BYTES = 4;
const ID_BYTES = 4;

export function encodeBundle(writer: ByteWriter, { number, buf, start, end }: Bundle): void {
  writeNumber(writer, number, CRC_BYTES + end - start);
  writer.pos = writer.buf.writeUInt32BE(crc32(buf, start, end), writer.pos);
  writer.pos += buf.copy(writer.buf, writer.pos, start, end);
}

/** A view of `buf`; null for a body that is damaged. */
export function decodeBundle(buf: Buffer, at: number, end: number): Bundle | null {
  const start = at + NUMBER_BYTES + CRC_BYTES;
  const isWhole = start <= end && crc32(buf, start, end) === buf.readUInt32BE(at + NUMBER_BYTES);
  return isWhole && isBundle(buf, start, end)
    ? { number: readUint64(buf, at), buf, start, end }
    : null;
}

export function encodeBundleReply(writer: ByteWriter, { number, refused }: BundleReply): void {
  writeNumber(writer, number, refused.length * ID_BYTES);
  for (const groupId of refused) {
    writer.pos = writer.buf.writeUInt32BE(groupId, writer.pos);
  }
}

/** Null for a body of a wrong length. */
export function decodeBundleReply(buf: Buffer, start: number, end: number): BundleReply | null {
  const length = (end - start - NUMBER_BYTES) / ID_BYTES;
  if (length < 0 || !Number.isInteger(length)) {
    return null;
  }
  const first = start + NUMBER_BYTES;
  const refused = Array.from({ length }, (_, i) => buf.readUInt32BE(first + i * ID_BYTES));
  return { number: readUint64(buf, start), refused };
}

/** Also makes room for what follows. */
function writeNumber(writer: ByteWriter, number: number, restBytes: number): void {
  writer.ensure(NUMBER_BYTES + restBytes);
  writeUint64(writer.buf, writer.pos, number);
  writer.pos += NUMBER_BYTES;
}
