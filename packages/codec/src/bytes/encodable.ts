import { ByteWriter } from "./byte-writer.ts";
import { type MessageCodec, encodeMessage } from "../protobuf/message-codec.ts";

/**
 * An outgoing body that can be encoded in parts, so a body larger than the send buffer need not be in memory
 * at once. The caller tracks the offset, so the same body can be sent to several receivers.
 */
export interface Encodable {
  /** The total encoded length in bytes. Must not change while the body is being sent. */
  encodedLength(): number;
  /**
   * Appends up to `maxBytes` of the encoding, starting at `offset`, and returns the number of bytes
   * written. Returns 0 only if `offset` equals the encoded length or `maxBytes` is 0.
   */
  encodeTo(writer: ByteWriter, offset: number, maxBytes: number): number;
}

/** A body of raw bytes. Do not modify the bytes until the body has been sent. */
export class BytesBody implements Encodable {
  readonly #bytes: Buffer;

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  encodedLength(): number {
    return this.#bytes.length;
  }

  encodeTo(writer: ByteWriter, offset: number, maxBytes: number): number {
    const count = Math.min(maxBytes, this.#bytes.length - offset);
    writer.range(this.#bytes, offset, offset + count);
    return count;
  }
}

/** A body that holds a message. The message is encoded once, on first use. */
export class MessageBody<T> implements Encodable {
  readonly #codec: MessageCodec<T>;
  readonly #message: T;
  #encoded: BytesBody | null = null;

  constructor(codec: MessageCodec<T>, message: T) {
    this.#codec = codec;
    this.#message = message;
  }

  encodedLength(): number {
    return this.#encode().encodedLength();
  }

  encodeTo(writer: ByteWriter, offset: number, maxBytes: number): number {
    return this.#encode().encodeTo(writer, offset, maxBytes);
  }

  #encode(): BytesBody {
    if (this.#encoded === null) {
      const writer = new ByteWriter();
      encodeMessage(writer, this.#codec, this.#message);
      this.#encoded = new BytesBody(writer.buf.subarray(0, writer.pos));
    }
    return this.#encoded;
  }
}

/** A concatenation of bodies, such as a header message followed by its payload. */
export class SequenceBody implements Encodable {
  readonly #parts: readonly Encodable[];

  constructor(parts: readonly Encodable[]) {
    this.#parts = parts;
  }

  encodedLength(): number {
    let length = 0;
    for (const part of this.#parts) {
      length += part.encodedLength();
    }
    return length;
  }

  encodeTo(writer: ByteWriter, offset: number, maxBytes: number): number {
    let skip = offset;
    let written = 0;
    for (const part of this.#parts) {
      const length = part.encodedLength();
      while (skip < length && written < maxBytes) {
        const count = part.encodeTo(writer, skip, maxBytes - written);
        skip += count;
        written += count;
      }
      skip -= length;
      if (written === maxBytes) {
        break;
      }
    }
    return written;
  }
}
