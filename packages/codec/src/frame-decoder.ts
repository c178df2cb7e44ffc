// Hot path: per frame. Bench: bench/frame-decoder.bench.ts. No closures; no allocation for an unsplit frame.
import { checkerOf, CodecError } from "./errors.ts";
import { checkNames } from "./options/option-checker.ts";
import * as is from "./options/rules.ts";

/** The frame size limits of a `FrameDecoder`. */
export interface FrameDecoderOptions {
  /**
   * Maximum frame length in bytes, excluding the 4-byte prefix: 1..2^31-1. Required, because it
   * bounds the memory that a peer can make the decoder hold.
   */
  readonly maxFrameBytes: number;
  /** Minimum frame length in bytes, 0..maxFrameBytes. Required. */
  readonly minFrameBytes: number;
}

/** Validates the options. Throws DT_CODEC_OPTIONS listing every problem. A test finds it by its name. @public */
export function resolveFrameDecoderOptions(
  input: FrameDecoderOptions,
): Readonly<FrameDecoderOptions> {
  const { maxFrameBytes, minFrameBytes } = input;
  const rules = {
    maxFrameBytes: is.integer(1, 2 ** 31 - 1),
    minFrameBytes: is.integer(0, maxFrameBytes),
  };
  const problems: string[] = [];
  checkNames(input, rules, problems);
  checkerOf("FrameDecoder").check(input, rules, problems);
  return Object.freeze({ maxFrameBytes, minFrameBytes });
}

/** Receives the frames that a `FrameDecoder` decodes. */
export interface FrameSink {
  /** buf[start, end) is the frame without its length prefix. It is valid until `onFrame` returns. */
  onFrame(buf: Buffer, start: number, end: number): void;
}

/** Provides the buffers in which a `FrameDecoder` reassembles frames that span chunks. */
export interface FrameMemory {
  /** Returns a buffer of at least `bytes` bytes with unspecified contents. */
  take(bytes: number): Buffer;
  /** Called when the decoder no longer needs the buffer. */
  release(buf: Buffer): void;
}

/** Allocates a new buffer per frame, which stays valid indefinitely. */
const OWN_MEMORY: FrameMemory = {
  take: (bytes) => Buffer.allocUnsafe(bytes),
  release: () => {},
};

const PREFIX_BYTES = 4;
/** Maximum initial buffer size for a frame that spans chunks. The buffer grows as data arrives. */
const FIRST_PART_BYTES = 64 * 1024;
const GROWTH = 4;
const NOTHING: Buffer = Buffer.alloc(0);

const State = { ready: 0, pushing: 1, stopped: 2 } as const;
type State = (typeof State)[keyof typeof State];

/**
 * Splits a byte stream into frames, each prefixed with its length as a big-endian u32.
 *
 * A frame within one chunk is delivered without copying; only a frame that spans chunks is copied. If a frame is
 * rejected or the sink throws, `push` throws the error and the decoder stops. It then drops all input until `reset`.
 *
 * It does not trust a declared length. For an incomplete frame, it allocates at most four times the bytes
 * received or 64 KiB, and never more than `maxFrameBytes`.
 */
export class FrameDecoder {
  readonly #maxFrameBytes: number;
  readonly #minFrameBytes: number;
  readonly #sink: FrameSink;
  readonly #memory: FrameMemory;
  #state: State = State.ready;
  /** Incremented by `reset` and `stop`, so that `push` can detect a call made by the sink. */
  #epoch = 0;
  #prefix = 0;
  #prefixBytes = 0;
  /** The partial frame: `#partLength` bytes are declared, and `#partBytes` of them are in `#part`. */
  #part: Buffer = NOTHING;
  #partLength = 0;
  #partBytes = 0;

  constructor(options: FrameDecoderOptions, sink: FrameSink, memory: FrameMemory = OWN_MEMORY) {
    const { maxFrameBytes, minFrameBytes } = resolveFrameDecoderOptions(options);
    this.#maxFrameBytes = maxFrameBytes;
    this.#minFrameBytes = minFrameBytes;
    this.#sink = sink;
    this.#memory = memory;
  }

  /** Size in bytes of the buffer that holds an incomplete frame. */
  get heldBytes(): number {
    return this.#part.length;
  }

  /** The declared length of the incomplete frame, or 0 if there is none. */
  get pendingFrameBytes(): number {
    return this.#partLength;
  }

  get isStopped(): boolean {
    return this.#state === State.stopped;
  }

  /**
   * Decodes chunk[0, end). The sink may call `stop` and `reset`, but not `push`. The caller may
   * reuse the chunk after `push` returns.
   */
  push(chunk: Buffer, end: number = chunk.length): void {
    if (this.#state === State.stopped) {
      return;
    }
    if (this.#state === State.pushing) {
      throw new Error("push must not be called from the decoder's own sink");
    }
    this.#state = State.pushing;
    const epoch = this.#epoch;
    try {
      this.#decode(chunk, end, epoch);
    } catch (error) {
      this.#forget(State.stopped);
      throw error;
    }
    if (this.#epoch === epoch) {
      this.#state = State.ready;
    }
  }

  /** Drops the rest of the current chunk and all later input. */
  stop(): void {
    this.#forget(State.stopped);
  }

  /** Drops any incomplete frame and the rest of the current chunk. The next chunk starts a new frame. */
  reset(): void {
    this.#forget(State.ready);
  }

  #decode(chunk: Buffer, end: number, epoch: number): void {
    let pos = 0;
    if (this.#prefixBytes > 0 || this.#partLength > 0) {
      pos = this.#resume(chunk, end);
      if (pos < 0 || this.#epoch !== epoch) {
        return;
      }
    }
    while (end - pos >= PREFIX_BYTES) {
      const length =
        ((chunk[pos]! << 24) |
          (chunk[pos + 1]! << 16) |
          (chunk[pos + 2]! << 8) |
          chunk[pos + 3]!) >>>
        0;
      this.#check(length);
      const start = pos + PREFIX_BYTES;
      if (length > end - start) {
        this.#begin(length);
        this.#collect(chunk, start, end);
        return;
      }
      pos = start + length;
      this.#sink.onFrame(chunk, start, pos);
      if (this.#epoch !== epoch) {
        return;
      }
    }
    while (pos < end) {
      this.#prefix = ((this.#prefix << 8) | chunk[pos++]!) >>> 0;
      this.#prefixBytes++;
    }
  }

  /** Continues an incomplete frame. Returns the start of the next frame, or -1 if the chunk is exhausted. */
  #resume(chunk: Buffer, end: number): number {
    let pos = 0;
    if (this.#partLength === 0) {
      while (this.#prefixBytes < PREFIX_BYTES) {
        if (pos === end) {
          return -1;
        }
        this.#prefix = ((this.#prefix << 8) | chunk[pos++]!) >>> 0;
        this.#prefixBytes++;
      }
      const length = this.#prefix;
      this.#check(length);
      this.#prefix = 0;
      this.#prefixBytes = 0;
      if (length <= end - pos) {
        this.#sink.onFrame(chunk, pos, pos + length);
        return pos + length;
      }
      this.#begin(length);
    }
    pos = this.#collect(chunk, pos, end);
    if (this.#partBytes < this.#partLength) {
      return -1;
    }
    const frame = this.#part;
    const length = this.#partLength;
    this.#part = NOTHING;
    this.#partLength = 0;
    this.#partBytes = 0;
    this.#sink.onFrame(frame, 0, length);
    this.#memory.release(frame);
    return pos;
  }

  #check(length: number): void {
    if (length > this.#maxFrameBytes) {
      const maxFrameBytes = this.#maxFrameBytes;
      throw new CodecError({ code: "DT_CODEC_FRAME_TOO_LARGE", frameBytes: length, maxFrameBytes });
    }
    if (length < this.#minFrameBytes) {
      const minFrameBytes = this.#minFrameBytes;
      throw new CodecError({ code: "DT_CODEC_FRAME_TOO_SMALL", frameBytes: length, minFrameBytes });
    }
  }

  #begin(length: number): void {
    this.#partLength = length;
    this.#partBytes = 0;
    this.#part = this.#memory.take(Math.min(length, FIRST_PART_BYTES));
  }

  /** Copies the frame's bytes from the chunk and returns the position after them. */
  #collect(chunk: Buffer, pos: number, end: number): number {
    const count = Math.min(this.#partLength - this.#partBytes, end - pos);
    const filled = this.#partBytes + count;
    if (filled > this.#part.length) {
      const grown = this.#memory.take(Math.min(this.#partLength, filled * GROWTH));
      this.#part.copy(grown, 0, 0, this.#partBytes);
      this.#memory.release(this.#part);
      this.#part = grown;
    }
    chunk.copy(this.#part, this.#partBytes, pos, pos + count);
    this.#partBytes = filled;
    return pos + count;
  }

  #forget(state: State): void {
    this.#epoch++;
    this.#state = state;
    this.#prefix = 0;
    this.#prefixBytes = 0;
    if (this.#part !== NOTHING) {
      this.#memory.release(this.#part);
      this.#part = NOTHING;
    }
    this.#partLength = 0;
    this.#partBytes = 0;
  }
}
