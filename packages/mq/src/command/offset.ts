import { readUint64, type ByteWriter } from "@dt/codec";
import { MqError } from "../errors.ts";

/** `u64 offset`: the first message for produce, the matching message for find, and the new start offset for trim. */
export function encodeOffset(writer: ByteWriter, offset: number): void {
  writer.u64(offset);
}

export function decodeOffset(body: Buffer, start: number, end: number): number {
  if (end - start !== 8) {
    throw new MqError({ code: "DT_MQ_BAD_REPLY" });
  }
  return readUint64(body, start);
}
