import { readUint64, type ByteWriter } from "@dt/codec";
import { MqError } from "../errors.ts";

/** The offset range and size of a partition. */
export interface PartitionSummary {
  /** The offset of the oldest available message. */
  readonly startOffset: number;
  /** The offset that the next message will get. */
  readonly nextOffset: number;
  /** The approximate stored size of the messages. */
  readonly bytes: number;
  /** The approximate number of messages. Present only if compaction has left gaps in the offsets. */
  readonly messages?: number;
}

/** `u64 start offset · u64 next offset · u64 bytes`, and optionally `u64 messages` */
export function encodeSummary(writer: ByteWriter, summary: PartitionSummary): void {
  writer.u64(summary.startOffset);
  writer.u64(summary.nextOffset);
  writer.u64(summary.bytes);
  if (summary.messages !== undefined) {
    writer.u64(summary.messages);
  }
}

export function decodeSummary(body: Buffer, start: number, end: number): PartitionSummary {
  if (end - start < 24) {
    throw new MqError({ code: "DT_MQ_BAD_REPLY" });
  }
  return {
    startOffset: readUint64(body, start),
    nextOffset: readUint64(body, start + 8),
    bytes: readUint64(body, start + 16),
    ...(end - start < 32 ? {} : { messages: readUint64(body, start + 24) }),
  };
}
