import { LENGTH_BYTES, MIN_FRAME_BYTES } from "../wire/frame.ts";
import { Status } from "../wire/status.ts";
import type { ConnectionRejectionCode } from "../wire/response-code.ts";
import type { Violation } from "./peer.ts";

const NOTHING: Buffer = Buffer.alloc(0);
const TLS_ALERT = 0x15;
const TLS_HANDSHAKE = 0x16;

/** Assembles the handshake frames from arbitrary chunks. */
export class FrameCollector {
  /** The remaining byte budget for all handshake frames. */
  #leftBytes: number;
  /** The received bytes. The buffer doubles, so that small chunks do not cause quadratic copying. */
  #memory: Buffer = NOTHING;
  #start = 0;
  #end = 0;

  constructor(maxBytes: number) {
    this.#leftBytes = maxBytes;
  }

  /** The bytes after the last frame. */
  get rest(): Buffer {
    return this.#memory.subarray(this.#start, this.#end);
  }

  push(chunk: Buffer): void {
    const { length } = this.rest;
    if (length === 0) {
      this.#memory = chunk;
      this.#start = 0;
      this.#end = chunk.length;
      return;
    }
    if (this.#memory.length - this.#end < chunk.length) {
      const grown = Buffer.allocUnsafeSlow(2 * (length + chunk.length));
      grown.set(this.rest);
      this.#memory = grown;
      this.#start = 0;
      this.#end = length;
    }
    this.#memory.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  /**
   * Returns the next frame without its length field, null if it is incomplete, or a rejection if it
   * is invalid. The frame is a view that is valid until the next `push`.
   */
  next(): Buffer | Violation | null {
    const bytes = this.rest;
    if (bytes.length < LENGTH_BYTES) {
      return null;
    }
    const length = bytes.readUInt32BE(0);
    if (length < MIN_FRAME_BYTES || length > this.#leftBytes) {
      const code: ConnectionRejectionCode = "DT_RPC_FIRST_FRAME";
      const message = isTls(bytes)
        ? "the peer uses TLS"
        : `invalid first frame length of ${length} bytes`;
      return bytes.toString("latin1", 0, LENGTH_BYTES) === "HTTP"
        ? {
            status: Status.invalid,
            code,
            message: `${message}; the peer is an HTTP server`,
            isHttp: true,
          }
        : { status: Status.invalid, code, message };
    }
    const end = LENGTH_BYTES + length;
    if (bytes.length < end) {
      return null;
    }
    this.#leftBytes -= length;
    this.#start += end;
    return bytes.subarray(LENGTH_BYTES, end);
  }
}

/** Detects a TLS record on a plaintext connection. */
function isTls(bytes: Buffer): boolean {
  const type = bytes.readUInt8(0);
  return (type === TLS_ALERT || type === TLS_HANDSHAKE) && bytes.readUInt8(1) === 3;
}
