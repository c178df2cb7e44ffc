import { EtcdError, GrpcStatus } from "../protocol/etcd-error.ts";

const HEAD_BYTES = 5;
/** Enough for the largest value and key, plus overhead. */
export const MAX_REQUEST_BYTES = 2 << 20;

/** Splits a stream into gRPC messages. Each is preceded by a compression flag and its length. */
export class GrpcFrames {
  #bytes: Buffer = Buffer.alloc(0);

  /** Throws for oversized or compressed messages. */
  *add(chunk: Buffer): Generator<Buffer> {
    this.#bytes = this.#bytes.length === 0 ? chunk : Buffer.concat([this.#bytes, chunk]);
    while (this.#bytes.length >= HEAD_BYTES) {
      const length = this.#bytes.readUInt32BE(1);
      if (length > MAX_REQUEST_BYTES) {
        throw new EtcdError(GrpcStatus.exhausted, `a message of ${length} bytes is too large`);
      }
      if (this.#bytes[0] !== 0) {
        throw new EtcdError(GrpcStatus.unimplemented, "compressed messages are not supported");
      }
      const end = HEAD_BYTES + length;
      if (this.#bytes.length < end) {
        return;
      }
      const message = this.#bytes.subarray(HEAD_BYTES, end);
      this.#bytes = this.#bytes.subarray(end);
      yield message;
    }
  }
}

export function toFrame(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(HEAD_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, HEAD_BYTES);
  return frame;
}
