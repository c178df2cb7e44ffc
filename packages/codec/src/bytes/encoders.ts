import type { ByteWriter } from "./byte-writer.ts";

/** Encodes a request or response without a body. */
export function encodeNothing(): void {}

export function encodeBytes(writer: ByteWriter, bytes: Uint8Array): void {
  writer.bytes(bytes);
}

export function writeBigUint64(writer: ByteWriter, value: bigint): void {
  writer.ensure(8);
  writer.buf.writeBigUInt64BE(value, writer.pos);
  writer.pos += 8;
}
