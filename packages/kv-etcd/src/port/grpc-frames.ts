import { EtcdError, GrpcStatus } from "../protocol/etcd-error.ts";

const HEAD_BYTES = 5;
/** Enough for the largest value and key, plus overhead. */
export const MAX_REQUEST_BYTES = 2 << 20;
const NOTHING: Buffer = Buffer.alloc(0);

/** Splits a stream into gRPC messages. Each is preceded by a compression flag and its length. */
export class GrpcFrames {
  /** Holds the start of an incomplete frame. */
  #partial = NOTHING;
  #filled = 0;

  /** The announced size of the incomplete message, or 0. */
  get neededBytes(): number {
    return this.#filled < HEAD_BYTES ? 0 : this.#partial.readUInt32BE(1);
  }

  /** Throws an EtcdError for oversized or compressed messages. */
  *add(chunk: Buffer): Generator<Buffer> {
    for (let at = 0; at < chunk.length;) {
      const isWhole = this.#filled === 0 && at + HEAD_BYTES <= chunk.length;
      const end = isWhole ? at + frameBytes(chunk, at) : Infinity;
      if (end <= chunk.length) {
        yield chunk.subarray(at + HEAD_BYTES, end);
        at = end;
        continue;
      }
      at += this.#append(chunk, at, HEAD_BYTES + this.neededBytes);
      if (this.#filled >= HEAD_BYTES && this.#filled === frameBytes(this.#partial, 0)) {
        const message = this.#partial.subarray(HEAD_BYTES, this.#filled);
        this.#partial = NOTHING;
        this.#filled = 0;
        yield message;
      }
    }
  }

  /** Fills the partial frame up to `wanted` bytes, and returns the number of bytes copied. */
  #append(chunk: Buffer, at: number, wanted: number): number {
    const count = Math.min(chunk.length - at, wanted - this.#filled);
    if (this.#filled + count > this.#partial.length) {
      const grown = Buffer.allocUnsafe(Math.min(wanted, 4 * (this.#filled + count)));
      this.#partial.copy(grown, 0, 0, this.#filled);
      this.#partial = grown;
    }
    this.#filled += chunk.copy(this.#partial, this.#filled, at, at + count);
    return count;
  }
}

/** Validates the prefix at an offset, and returns the size of its frame. */
function frameBytes(bytes: Buffer, at: number): number {
  const length = bytes.readUInt32BE(at + 1);
  if (length > MAX_REQUEST_BYTES) {
    throw new EtcdError(GrpcStatus.exhausted, `a message of ${length} bytes is too large`);
  }
  if (bytes[at] !== 0) {
    throw new EtcdError(GrpcStatus.unimplemented, "compressed messages are not supported");
  }
  return HEAD_BYTES + length;
}

/** Prepends the prefix to a message, or to the first bytes of a message of `length` bytes. */
export function toFrame(message: Uint8Array, length: number = message.length): Buffer {
  const frame = Buffer.allocUnsafe(HEAD_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(length, 1);
  frame.set(message, HEAD_BYTES);
  return frame;
}
