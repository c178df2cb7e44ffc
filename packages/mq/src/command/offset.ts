import type { ByteWriter } from "@dt/codec";
import { readUint64 } from "@dt/codec/internal";
import { BATCH_HEADER_BYTES, BatchField } from "../batch/layout.ts";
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

/** The response to a produce request. */
export interface Produced {
  readonly offset: number;
  readonly historyTerm: number;
}

/** As the leader epoch of a produced batch, it asks for the history term. */
const WANTS_HISTORY = -0x6474_6874;

/** Writes a batch whose response `decodeProduced` reads. */
export function encodeProduce(writer: ByteWriter, batch: Buffer): void {
  batch.writeInt32BE(WANTS_HISTORY, BatchField.leaderEpoch);
  writer.bytes(batch);
}

export function wantsHistory(body: Buffer, start: number, end: number): boolean {
  return (
    end - start >= BATCH_HEADER_BYTES &&
    body.readInt32BE(start + BatchField.leaderEpoch) === WANTS_HISTORY
  );
}

/** `u64 offset · u32 history term`. In the first history, the response is only the offset. */
export function encodeProduced(writer: ByteWriter, { offset, historyTerm }: Produced): void {
  writer.u64(offset);
  writer.u32(historyTerm);
}

export function decodeProduced(body: Buffer, start: number, end: number): Produced {
  return end - start === 12
    ? { offset: readUint64(body, start), historyTerm: body.readUInt32BE(start + 8) }
    : { offset: decodeOffset(body, start, end), historyTerm: 0 };
}
