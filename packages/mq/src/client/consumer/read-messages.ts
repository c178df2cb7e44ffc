// Hot path: per message. Bench: apps/bench mq. No closures, no promises.
import type { BatchCodecs } from "../../batch/compression.ts";
import {
  BATCH_HEADER_BYTES,
  BatchField,
  codecOf,
  readInt64,
  recordCount,
} from "../../batch/layout.ts";
import { RecordCursor } from "../../batch/record-cursor.ts";
import { MqError, type BatchPosition } from "../../errors.ts";
import { ReceivedMessage, type MessageSource } from "./received-message.ts";

/** A run of messages ends at this count, or when this much has been decompressed for it. */
const MAX_RUN_MESSAGES = 100_000;
const MAX_RUN_BYTES = 1 << 20;

/** The error for a stored batch that cannot be read, or for a value that a typed topic rejects. */
export type UnreadableError = MqError & { readonly fault: BatchPosition };

export function isUnreadable(error: unknown): error is UnreadableError {
  return error instanceof MqError && error.code === "DT_MQ_CODEC";
}

/** Decodes the batches of a response on demand, so that a small response cannot expand into much memory. */
export class MessageReader {
  /** The offset after the last batch. */
  readonly endOffset: number;
  readonly #source: MessageSource;
  readonly #bytes: Buffer;
  readonly #offset: number;
  readonly #codecs: BatchCodecs;
  readonly #cursor = new RecordCursor();
  /** The start of the next batch. */
  #at = 0;
  #baseOffset = 0;
  #baseTimestamp = 0;
  /** The position of the next record in a compressed batch without gaps, whose deltas may be unchecked. Otherwise -1. */
  #packedAt = -1;
  /** The cursor is at a record that has not been returned yet. */
  #hasRecord = false;

  /** Reads the messages from `offset` on. Throws DT_MQ_BAD_REPLY if the bytes are not a sequence of batches. */
  constructor(source: MessageSource, bytes: Buffer, offset: number, codecs: BatchCodecs) {
    this.#source = source;
    this.#bytes = bytes;
    this.#offset = offset;
    this.#codecs = codecs;
    let endOffset = 0;
    for (let at = 0; at < bytes.length;) {
      const end = at + BATCH_HEADER_BYTES > bytes.length ? at : endOf(bytes, at);
      if (end - at < BATCH_HEADER_BYTES || end > bytes.length) {
        throw new MqError({ code: "DT_MQ_BAD_REPLY" });
      }
      endOffset = readInt64(bytes, at) + offsetCount(bytes, at);
      at = end;
    }
    this.endOffset = endOffset;
  }

  get isDone(): boolean {
    return !this.#hasRecord && this.#at === this.#bytes.length;
  }

  /** Returns the next run of messages. Throws DT_MQ_CODEC, again at each call, if the run would start with an unreadable batch. */
  next(): ReceivedMessage[] {
    const messages: ReceivedMessage[] = [];
    const cursor = this.#cursor;
    let unpackedBytes = 0;
    while (!this.isDone && messages.length < MAX_RUN_MESSAGES) {
      if (this.#hasRecord) {
        const here =
          this.#baseOffset + (this.#packedAt < 0 ? cursor.offsetDelta : this.#packedAt++);
        if (here >= this.#offset) {
          const timestampMs = this.#baseTimestamp + cursor.timestampDelta;
          messages.push(new ReceivedMessage(this.#source, here, timestampMs, cursor));
        }
      } else if (unpackedBytes >= MAX_RUN_BYTES && messages.length > 0) {
        break;
      } else {
        try {
          unpackedBytes += this.#open();
        } catch (error) {
          if (messages.length === 0) {
            throw error;
          }
          // The next call reports the batch.
          break;
        }
      }
      this.#hasRecord = cursor.next();
    }
    return messages;
  }

  /** Skips the batch for which `next` has thrown. */
  skip(): void {
    this.#at = endOf(this.#bytes, this.#at);
  }

  /** Moves the cursor before the first record of the next batch. Returns the number of bytes decompressed. */
  #open(): number {
    const bytes = this.#bytes;
    const at = this.#at;
    const end = endOf(bytes, at);
    const offset = readInt64(bytes, at);
    const count = recordCount(bytes, at);
    const codec = codecOf(bytes, at);
    const nextOffset = offset + offsetCount(bytes, at);
    const start = count === 0 || nextOffset <= this.#offset ? end : at + BATCH_HEADER_BYTES;
    const isPacked = codec !== 0 && count > 0 && nextOffset > this.#offset;
    const plain = isPacked
      ? this.#unpack(codec, bytes.subarray(start, end), count, offset, nextOffset)
      : null;
    if (plain === null) {
      this.#cursor.reset(bytes, start, end);
    } else {
      this.#cursor.reset(plain, 0, plain.length);
    }
    this.#packedAt = isPacked && offset + count === nextOffset ? 0 : -1;
    this.#baseOffset = offset;
    this.#baseTimestamp = readInt64(bytes, at + BatchField.baseTimestamp);
    this.#at = end;
    return plain?.length ?? 0;
  }

  /** Earlier versions stored compressed batches without validating their records. */
  #unpack(
    codec: number,
    packed: Buffer,
    count: number,
    offset: number,
    nextOffset: number,
  ): Buffer {
    let reason = "returned records that do not match the header of the batch";
    let options: ErrorOptions = {};
    try {
      const plain = this.#codecs.decompress(codec, packed);
      if (countRecords(plain) === count) {
        return plain;
      }
    } catch (error) {
      if (!(error instanceof MqError && error.fault.code === "DT_MQ_CODEC")) {
        throw error;
      }
      reason = error.fault.reason;
      options = { cause: error.cause };
    }
    const { topic, partition } = this.#source;
    const position = { topic, partition, offset, nextOffset };
    throw new MqError({ code: "DT_MQ_CODEC", codec, reason, ...position }, options);
  }
}

function endOf(bytes: Buffer, batch: number): number {
  return batch + BatchField.leaderEpoch + bytes.readInt32BE(batch + BatchField.length);
}

/** The number of offsets that a batch covers. After compaction, it has fewer records, or none. */
function offsetCount(bytes: Buffer, batch: number): number {
  return bytes.readInt32BE(batch + BatchField.lastOffsetDelta) + 1;
}

/** Counts the records up to the first malformed one. */
function countRecords(records: Buffer): number {
  const cursor = new RecordCursor();
  cursor.reset(records, 0, records.length);
  let count = 0;
  while (cursor.next()) {
    count++;
  }
  return count;
}
