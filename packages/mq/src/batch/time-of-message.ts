import { BATCH_HEADER_BYTES, BatchField, CODEC_BITS, readInt64 } from "./layout.ts";
import { RecordCursor } from "./record-cursor.ts";

/**
 * Returns the timestamp of the message at `offset`. For a compressed batch, returns the timestamp of its first message.
 */
export function timeOfMessage(batch: Buffer, offset: number): number {
  const firstMs = readInt64(batch, BatchField.baseTimestamp);
  if ((batch.readUInt16BE(BatchField.attributes) & CODEC_BITS) !== 0) {
    return firstMs;
  }
  const cursor = new RecordCursor();
  const end = BatchField.leaderEpoch + batch.readInt32BE(BatchField.length);
  cursor.reset(batch, BATCH_HEADER_BYTES, end);
  const delta = offset - readInt64(batch, 0);
  while (cursor.next() && cursor.offsetDelta < delta) {
    // Skip to the record.
  }
  return firstMs + cursor.timestampDelta;
}
