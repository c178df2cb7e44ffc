// Hot path: per frame. Bench: bench/frame-decoder.bench.ts. No closures, no allocation for a whole
// frame.
import { checkerOf, CodecError } from "./errors.ts";
import { checkNames } from "./options/option-checker.ts";
import * as is from "./options/rules.ts";

export interface FrameDecoderOptions {
  /**
   * The largest length that a frame may declare, in bytes, the four of the length itself not
   * counted: 1..2^31-1. No default: it is what one peer may make this side hold.
   */
  readonly maxFrameBytes: number;
  /** The smallest length that a frame may declare, 0..maxFrameBytes. No default. */
  readonly minFrameBytes: number;
}

/** Throws DT_CODEC_OPTIONS naming every problem. */
export function resolveFrameDecoderOptions(
  input: FrameDecoderOptions,
): Readonly<FrameDecoderOptions> {
  const { maxFrameBytes, minFrameBytes } = input;
  const rules = {
    maxFrameBytes: is.integer(1, 2 ** 31 - 1),
    minFrameBytes: is.integer(0, maxFrameBytes),
  };
  const problems: string[] = [];
  checkNames(input, Object.keys(rules), problems);
  checkerOf("FrameDecoder").check(input, rules, problems);
  return Object.freeze({ maxFrameBytes, minFrameBytes });
}

export interface FrameSink {
  /** buf[start, end) is the frame without its length. It may be read until onFrame returns. */
  onFrame(buf: Buffer, start: number, end: number): void;
}

/** Where frames are put together that come in several chunks. */
export interface FrameMemory {
  /** A buffer of at least `bytes` bytes, with anything in them. */
  take(bytes: number): Buffer;
  /** The frame in it has been handed out, or will not be. */
  release(buf: Buffer): void;
}

/** Each frame gets memory of its own, which may be read for as long as one likes. */
const OWN_MEMORY: FrameMemory = {
  take: (bytes) => Buffer.allocUnsafe(bytes),
  release: () => {},
};

const PREFIX_BYTES = 4;
/**
 * A frame that straddles chunks starts with at most this much memory, then grows with what has
 * arrived.
 */
const FIRST_PART_BYTES = 64 * 1024;
const GROWTH = 4;
const NOTHING: Buffer = Buffer.alloc(0);

const State = { ready: 0, pushing: 1, stopped: 2 } as const;
type State = (typeof State)[keyof typeof State];

/**
 * Cuts a stream of bytes into frames, each a big-endian u32 length and that many bytes.
 *
 * Frames that lie inside one chunk are handed out as views of it; only a frame that straddles
 * chunks is copied. When a frame is refused or the sink throws, push throws that error and the
 * decoder is stopped: the rest of the chunk and all later chunks are dropped until `reset`.
 */
export class FrameDecoder {
  readonly #maxFrameBytes: number;
  readonly #minFrameBytes: number;
  readonly #sink: FrameSink;
  readonly #memory: FrameMemory;
  #state: State = State.ready;
  /** Counts calls of reset and stop, so that a push notices one made by its own sink. */
  #epoch = 0;
  #prefix = 0;
  #prefixBytes = 0;
  /** The straddling frame: `#partLength` bytes declared, `#partBytes` of them in `#part`. */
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

  /** Bytes of an unfinished frame that are held in memory of the decoder. */
  get heldBytes(): number {
    return this.#part.length;
  }

  get isStopped(): boolean {
    return this.#state === State.stopped;
  }

  /**
   * Takes chunk[0, end). The sink may call `stop` and `reset`, but not `push`. The chunk may be reused when push has
   * returned.
   */
  push(chunk: Buffer, end: number = chunk.length): void {
    if (this.#state === State.stopped) {
      return;
    }
    if (this.#state === State.pushing) {
      throw new Error("push was called by the sink of the same decoder");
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

  /** Drops the rest of the current chunk, and everything pushed from now on. */
  stop(): void {
    this.#forget(State.stopped);
  }

  /**
   * Drops what is unfinished, and the rest of the current chunk; the next chunk begins with a new
   * frame.
   */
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

  /**
   * Continues an unfinished frame. Returns where the next one starts, or -1 when the chunk is used
   * up.
   */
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

  /** Copies what the chunk has of the frame and returns the position after it. */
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
