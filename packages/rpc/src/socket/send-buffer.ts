// Hot path: per frame. Bench: bench/echo.bench.ts. No closures, no promises, no logging.
import { ByteWriter } from "@dt/codec";
import { forget, isPromise } from "../util/is-promise.ts";
import { skipExtension } from "../wire/extension.ts";
import {
  FLAG_COMPRESSED,
  FLAG_EXTENSION,
  FLAG_GROUP,
  GROUP_BYTES,
  HEADER_BYTES,
  RESPONSE_BYTE,
  writeHeader,
} from "../wire/frame.ts";
import { LARGEST_SLAB_BYTES, acquireSlab, releaseSlab } from "./slab-classes.ts";
import { Status } from "../wire/status.ts";
import type { Compressor } from "../compression/compressed-body.ts";
import type { Counters } from "../counters.ts";

/** A slab with less room than this is sent before the next frame starts in a fresh one. */
const MIN_ROOM_BYTES = 1024;
/** Within one turn the clock is read again after this many frames. */
const FRAMES_PER_CLOCK_READ = 64;
/** This many frames are written before the turn ends, so that the peer can work on them in parallel. */
const FRAMES_PER_WRITE = 256;
/**
 * With this many writes pending, slabs are filled completely, because each holds its full size
 * until the peer has read it.
 */
const EARLY_WRITES = 8;
/** A shared limit applies only above this many buffered bytes, so that a peer that reads promptly is always served. */
const UNLIMITED_BYTES = 64 * 1024;
const NO_FRAME = -1;
const NOTHING: Buffer = Buffer.alloc(0);

/** Schedules a callback for the end of the turn. */
export type AtTurnEnd = (callback: () => void) => void;

export function afterCallback(callback: () => void): void {
  process.nextTick(callback);
}

/** Like `shift`, which would free the storage of a list that it empties, so that the next `push` allocates. */
function takeFirst<T>(list: T[]): T | undefined {
  return list.length === 1 ? list.pop() : list.shift();
}

/** The part of a socket that a send buffer uses. */
export interface WriteTarget {
  /** `bytes` is not modified until `onWritten` is called. Callbacks run in write order. */
  write(bytes: Uint8Array, onWritten: (error?: Error | null) => void): boolean;
  /** Node's internal handle. The parent of a TLS handle is the TCP handle. */
  readonly _handle?: (WriteHandle & { readonly _parent?: WriteHandle }) | null;
}

/** A limit on unsent bytes that several connections share. */
export interface SendLimit {
  hasRoomFor(bytes: number): boolean;
  /** The same for a frame that is already in the buffer, but can still be abandoned. */
  mayKeep(frameBytes: number): boolean;
  /** Called when the buffer has grown or shrunk. */
  update(): void;
}

interface WriteHandle {
  readonly writeQueueSize?: number;
}

/**
 * The outgoing bytes of one connection. Frames are encoded into a pooled slab, and the frames of one event loop turn
 * are sent in one write. Frames accumulate while the socket is busy; callers bound that by checking `bufferedBytes`.
 */
export class SendBuffer {
  /** Writes the body, between `begin` and `finish`. */
  writer: ByteWriter;
  /** Null unless the connection uses the memory budget. */
  limit: SendLimit | null = null;
  readonly #socket: WriteTarget;
  readonly #counters: Counters;
  readonly #onDrained: () => void;
  readonly #atTurnEnd: AtTurnEnd;
  /** Null without compression. */
  readonly compressor: Compressor | null;
  /** The writer's slab. For a frame larger than any slab, the writer moves on to an unpooled buffer. */
  #slab: Buffer = NOTHING;
  /** The previous slab, which the writer has outgrown. */
  #outgrown: Buffer = NOTHING;
  /** The expected size of the next frame, based on the largest recent one. */
  #roomBytes = MIN_ROOM_BYTES;
  #largestFrameBytes = MIN_ROOM_BYTES;
  #frameStart = NO_FRAME;
  #flags = 0;
  #groupId = 0;
  /** Whether the buffer was used in this event loop turn. */
  #isTurnOpen = false;
  #isClosed = false;
  #turnMs = 0;
  /** The callback that read the clock has returned, but the turn continues. */
  #isClockOld = false;
  #clockFrames = 0;
  /** Frames since the slab was acquired. */
  #frames = 0;
  /** Slabs whose write has not completed, oldest first. `NOTHING` stands for an unpooled buffer. */
  #slabsInSocket: Buffer[] = [];
  #slabBytesInSocket: number[] = [];
  #bytesInSocket = 0;
  #writesDone = 0;

  /**
   * `onDrained` is called when all socket writes have completed. `atTurnEnd` schedules the flush,
   * by default after the current callback.
   */
  constructor(
    socket: WriteTarget,
    counters: Counters,
    onDrained: () => void,
    compressor: Compressor | null = null,
    atTurnEnd: AtTurnEnd = afterCallback,
  ) {
    this.#atTurnEnd = atTurnEnd;
    this.compressor = compressor;
    this.#socket = socket;
    this.#counters = counters;
    this.#onDrained = onDrained;
    this.writer = this.#newWriter();
  }

  /** The bytes buffered here and in the socket. */
  get bufferedBytes(): number {
    return this.#bytesInSocket + this.writer.pos;
  }

  /** Whether another frame may be added. If not, `onDrained` follows. */
  hasRoom(maxBytes: number): boolean {
    const { bufferedBytes, limit } = this;
    return (
      bufferedBytes < maxBytes &&
      (limit === null || bufferedBytes <= UNLIMITED_BYTES || limit.hasRoomFor(this.#roomBytes))
    );
  }

  /** Whether the shared limit allows the frame in progress. */
  mayKeepFrame(): boolean {
    const { limit } = this;
    return (
      limit === null || this.bufferedBytes <= UNLIMITED_BYTES || limit.mayKeep(this.frameBytes)
    );
  }

  /** Updates the shared limit, unless the end of the turn will. */
  updateLimit(): void {
    if (!this.#isTurnOpen) {
      this.limit?.update();
    }
  }

  get isWaiting(): boolean {
    return this.#bytesInSocket > 0;
  }

  /** The size of the largest frame so far, and at least 1 KiB. */
  get largestFrameBytes(): number {
    return this.#largestFrameBytes;
  }

  /** The number of completed writes. */
  get writesDone(): number {
    return this.#writesDone;
  }

  /** The bytes of the current write that the kernel has not accepted yet. */
  get unwrittenBytes(): number {
    const handle = this.#socket._handle;
    return (handle?._parent ?? handle)?.writeQueueSize ?? 0;
  }

  /** performance.now(), read once per turn and callback, and again after every 64 frames. */
  nowMs(): number {
    if (!this.#isTurnOpen) {
      this.#openTurn();
    } else if (this.#isClockOld || this.#clockFrames >= FRAMES_PER_CLOCK_READ) {
      this.#readClock();
    }
    return this.#turnMs;
  }

  /** Starts a frame. The caller must write the body and then call `finish` or `abandon`, synchronously. */
  begin(groupId: number): ByteWriter {
    if (this.#frameStart !== NO_FRAME) {
      throw new Error("an encode function must not use the connection it encodes for");
    }
    if (!this.#isTurnOpen) {
      this.#openTurn();
    }
    const writer = this.writer;
    const isEnough = this.#frames >= FRAMES_PER_WRITE && this.#slabsInSocket.length < EARLY_WRITES;
    if (isEnough || writer.buf.length - writer.pos < this.#roomBytes) {
      this.#nextSlab();
    }
    this.#frameStart = writer.pos;
    this.#groupId = groupId;
    if (groupId === 0) {
      this.#flags = 0;
      writer.pos += HEADER_BYTES;
    } else {
      this.#flags = FLAG_GROUP;
      writer.pos += HEADER_BYTES + GROUP_BYTES;
    }
    return writer;
  }

  /** Sets the flag of an optional header part, whose bytes the caller writes. */
  addFlag(flag: number): void {
    this.#flags |= flag;
  }

  /** The size of the frame so far, including the length field. */
  get frameBytes(): number {
    return this.writer.pos - this.#frameStart;
  }

  abandon(): void {
    this.writer.pos = this.#frameStart;
    this.#frameStart = NO_FRAME;
  }

  /** Checks the result of an encode function. Throws a TypeError if the frame cannot be sent. */
  checkEncoded(result: unknown): void {
    if (result !== undefined) {
      this.#rejectAsync(result);
    }
    if (!(this.writer.pos >= this.#frameStart)) {
      throw new TypeError("an encode function wrote something without a length");
    }
  }

  /**
   * An async encode function could later overwrite other frames, so it keeps the old writer and the
   * buffer gets a new one.
   */
  #rejectAsync(result: unknown): void {
    if (isPromise(result)) {
      forget(result);
      const { buf, pos } = this.writer;
      this.writer.buf = NOTHING;
      this.writer.pos = 0;
      this.writer = this.#newWriter();
      this.writer.buf = buf;
      this.writer.pos = pos;
      throw new TypeError("an encode function returned a promise, but must be synchronous");
    }
  }

  /** Completes the frame. Returns its uncompressed size, including the length field. */
  finish(kindByte: number, command: number, seq: number, word: number): number {
    const frameBytes = this.writer.pos - this.#frameStart;
    if (this.compressor !== null && frameBytes > this.compressor.thresholdBytes) {
      this.#compress(this.compressor, kindByte, word);
    }
    const { buf, pos } = this.writer;
    const start = this.#frameStart;
    writeHeader(buf, start, pos, kindByte, this.#flags, command, seq, word, this.#groupId);
    this.#frameStart = NO_FRAME;
    this.#counters.framesOut++;
    this.#clockFrames++;
    this.#frames++;
    if (frameBytes > this.#roomBytes) {
      this.#roomBytes = frameBytes;
      this.#largestFrameBytes = Math.max(this.#largestFrameBytes, frameBytes);
    }
    return frameBytes;
  }

  /** Compresses the body, unless the frame is an error response. */
  #compress(compressor: Compressor, kindByte: number, word: number): void {
    if (kindByte === RESPONSE_BYTE && word !== Status.ok) {
      return;
    }
    const { writer } = this;
    let bodyStart = this.#frameStart + HEADER_BYTES;
    if ((this.#flags & FLAG_GROUP) !== 0) {
      bodyStart += GROUP_BYTES;
    }
    if ((this.#flags & FLAG_EXTENSION) !== 0) {
      bodyStart = skipExtension(writer.buf, bodyStart, writer.pos);
    }
    const end = compressor.shrink(writer.buf, bodyStart, writer.pos);
    if (end < writer.pos) {
      writer.pos = end;
      this.#flags |= FLAG_COMPRESSED;
      this.#counters.compressedFramesOut++;
    }
  }

  /** Writes all buffered frames to the socket. */
  flush(): void {
    const writer = this.writer;
    if (writer.pos === 0 || this.#isClosed) {
      return;
    }
    // Compared by identity, because an unpooled buffer may have the same length as a slab.
    const isPooled = writer.buf === this.#slab;
    if (!isPooled) {
      releaseSlab(this.#slab);
    }
    this.#slabsInSocket.push(isPooled ? this.#slab : NOTHING);
    this.#write(writer.buf, writer.pos);
    releaseSlab(this.#outgrown);
    this.#outgrown = NOTHING;
    writer.buf = NOTHING;
    writer.pos = 0;
    this.#slab = NOTHING;
    this.#roomBytes = Math.max(MIN_ROOM_BYTES, this.#roomBytes - (this.#roomBytes >>> 3));
  }

  /** Discards all frames. Slabs that the socket may still hold are left to the garbage collector. */
  close(): void {
    this.#isClosed = true;
    this.writer.buf = NOTHING;
    this.writer.pos = 0;
    this.#slab = NOTHING;
    this.#outgrown = NOTHING;
    this.#slabsInSocket = [];
    this.#slabBytesInSocket = [];
    this.#bytesInSocket = 0;
  }

  /** On the first use in a turn, reads the clock and schedules the flush. */
  #openTurn(): void {
    this.#isTurnOpen = true;
    this.#readClock();
    this.#atTurnEnd(this.#onTurnEnd);
  }

  #readClock(): void {
    this.#turnMs = performance.now();
    this.#clockFrames = 0;
    this.#isClockOld = false;
    if (this.#atTurnEnd !== afterCallback) {
      // A turn with many callbacks can take long, and a stale clock would shorten the timeouts of calls.
      process.nextTick(this.#onCallbackEnd);
    }
  }

  readonly #onCallbackEnd = (): void => {
    this.#isClockOld = true;
  };

  readonly #onTurnEnd = (): void => {
    this.#isTurnOpen = false;
    // While a write is pending, frames accumulate and its completion flushes them.
    if (this.#bytesInSocket === 0) {
      this.flush();
    }
    this.limit?.update();
  };

  readonly #onWritten = (error?: Error | null): void => {
    if (this.#isClosed || (error !== null && error !== undefined)) {
      return;
    }
    const slab = takeFirst(this.#slabsInSocket);
    const byteCount = takeFirst(this.#slabBytesInSocket);
    if (slab === undefined || byteCount === undefined) {
      throw new Error("the socket confirmed a write that was never made");
    }
    this.#bytesInSocket -= byteCount;
    this.#writesDone++;
    releaseSlab(slab);
    this.limit?.update();
    if (this.#bytesInSocket === 0) {
      if (!this.#isTurnOpen) {
        this.flush();
      }
      this.#onDrained();
    }
  };

  #newWriter(): ByteWriter {
    const writer: ByteWriter = new ByteWriter(0, undefined, (bytes) =>
      writer === this.writer && bytes <= LARGEST_SLAB_BYTES
        ? this.#largerSlab(bytes)
        : Buffer.allocUnsafeSlow(bytes),
    );
    return writer;
  }

  /** The writer copies its contents after this returns, so the old slab is released later. */
  #largerSlab(bytes: number): Buffer {
    releaseSlab(this.#outgrown);
    this.#outgrown = this.#slab;
    this.#slab = acquireSlab(bytes);
    return this.#slab;
  }

  #nextSlab(): void {
    this.flush();
    this.#slab = acquireSlab(this.#roomBytes);
    this.#frames = 0;
    this.writer.buf = this.#slab;
    this.writer.pos = 0;
  }

  #write(bytes: Buffer, byteCount: number): void {
    this.#slabBytesInSocket.push(byteCount);
    this.#bytesInSocket += byteCount;
    this.#counters.writes++;
    this.#counters.bytesOut += byteCount;
    this.#socket.write(
      byteCount === bytes.length ? bytes : bytes.subarray(0, byteCount),
      this.#onWritten,
    );
  }
}
