import type { ByteWriter } from "@dt/codec";
import { readUint64 } from "@dt/codec/internal";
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
  /** The disk space of the leader's replica, including its snapshots. Present only on request. */
  readonly diskBytes?: number;
}

/** As the body of a request, this byte asks for `diskBytes`. */
export const WITH_DISK = 1;

/** `u64 start offset · u64 next offset · u64 bytes`, and optionally `u64 messages` and then `u64 disk bytes` */
export function encodeSummary(writer: ByteWriter, summary: PartitionSummary): void {
  writer.u64(summary.startOffset);
  writer.u64(summary.nextOffset);
  writer.u64(summary.bytes);
  if (summary.diskBytes !== undefined) {
    writer.u64(summary.messages ?? summary.nextOffset - summary.startOffset);
    writer.u64(summary.diskBytes);
  } else if (summary.messages !== undefined) {
    writer.u64(summary.messages);
  }
}

export function decodeSummary(body: Buffer, start: number, end: number): PartitionSummary {
  if (end - start < 24) {
    throw new MqError({ code: "DT_MQ_BAD_REPLY" });
  }
  const [startOffset, nextOffset] = [readUint64(body, start), readUint64(body, start + 8)];
  const messages = end - start < 32 ? nextOffset - startOffset : readUint64(body, start + 24);
  return {
    startOffset,
    nextOffset,
    bytes: readUint64(body, start + 16),
    ...(messages === nextOffset - startOffset ? {} : { messages }),
    ...(end - start < 40 ? {} : { diskBytes: readUint64(body, start + 32) }),
  };
}
