// Hot path: per message. Bench: apps/bench mq. No closures, no promises.
import type { BatchCodecs } from "../../batch/compression.ts";
import {
  BATCH_HEADER_BYTES,
  BatchField,
  CODEC_BITS,
  readInt64,
  recordCount,
} from "../../batch/layout.ts";
import { RecordCursor } from "../../batch/record-cursor.ts";
import { MqError } from "../../errors.ts";
import { ReceivedMessage, type MessageSource } from "./received-message.ts";

const cursor = new RecordCursor();

/**
 * Decodes the batches in `bytes` and returns the messages from `offset` on. Throws DT_MQ_CODEC if a
 * batch cannot be decompressed, and DT_MQ_BAD_REPLY if the bytes are malformed.
 */
export function readMessages(
  source: MessageSource,
  bytes: Buffer,
  offset: number,
  codecs: BatchCodecs,
): ReceivedMessage[] {
  const messages: ReceivedMessage[] = [];
  let end = 0;
  for (let at = 0; at < bytes.length; at = end) {
    end = at + BatchField.leaderEpoch + bytes.readInt32BE(at + BatchField.length);
    if (end - at < BATCH_HEADER_BYTES || end > bytes.length) {
      throw new MqError({ code: "DT_MQ_BAD_REPLY" });
    }
    const baseOffset = readInt64(bytes, at);
    if (baseOffset + recordCount(bytes, at) <= offset) {
      continue;
    }
    const baseTimestamp = readInt64(bytes, at + BatchField.baseTimestamp);
    const codec = bytes.readUInt16BE(at + BatchField.attributes) & CODEC_BITS;
    if (codec === 0) {
      cursor.reset(bytes, at + BATCH_HEADER_BYTES, end);
    } else {
      const plain = codecs.decompress(codec, bytes.subarray(at + BATCH_HEADER_BYTES, end));
      cursor.reset(plain, 0, plain.length);
    }
    while (cursor.next()) {
      const here = baseOffset + cursor.offsetDelta;
      if (here >= offset) {
        const timestampMs = baseTimestamp + cursor.timestampDelta;
        messages.push(new ReceivedMessage(source, here, timestampMs, cursor));
      }
    }
  }
  return messages;
}
