// Hot path: per flush. Bench: bench/append.bench.ts. No promises except when a segment is sealed.
import type { EntryBatch } from "@dt/raft";
import { syncFile, writeAll } from "../fs/file-io.ts";
import type { StoredFile, Done } from "../fs/file-system.ts";
import { FRAME_BYTES } from "../format/flush-frame.ts";
import { isOutOfSpace, type LogError } from "../log-error.ts";
import type { Segment } from "../segment/segment.ts";
import type { FlushSync, SyncListener, WrittenFlush } from "../journal/flush-sync.ts";
import type { FlushBuffer } from "./flush-buffer.ts";
import { SegmentTail, type TailPiece } from "./segment-tail.ts";
import type { FilledFile } from "./segment-filler.ts";
import { noSpace, poisoned, writeFailure } from "./write-failure.ts";

const NO_FRAME: Buffer = Buffer.alloc(FRAME_BYTES);

/**
 * Zeroes and syncs the frame of a flush that ran out of space. If the zeros do not fit either, then
 * nothing was written or the file system is copy-on-write. The frame then stays until the next
 * flush overwrites it, and a crash treats it like a flush in flight.
 */
function eraseFrame(file: StoredFile, at: number, done: Done): void {
  writeAll(file, NO_FRAME, 0, FRAME_BYTES, at, (error) => {
    if (error === null) {
      file.sync(done);
    } else {
      done(isOutOfSpace(error) ? null : error);
    }
  });
}

export interface FlushListener {
  /** Reports the outcome of a flush: null, DT_LOG_NO_SPACE or DT_LOG_POISONED. */
  onFlushed(error: LogError | null): void;
}

export interface CurrentSegmentContext {
  readonly isSynced: boolean;
  /** Syncs flushes to the current segment. A new segment is always synced directly. */
  readonly sync: FlushSync;
  /** Called when a background write, such as zero-filling, fails and leaves the files in an unknown state. */
  readonly onBroken: (error: LogError) => void;
}

/** Larger flushes bypass the tail buffer. */
const MAX_STAGED_BYTES = 64 << 10;

/** The active segment. Each flush either becomes durable or leaves nothing that recovery would accept. */
export class CurrentSegment implements SyncListener {
  readonly segment: Segment;
  readonly file: FilledFile;
  readonly #buffer: FlushBuffer;
  readonly #isSynced: boolean;
  readonly #sync: FlushSync;
  readonly #tail: SegmentTail;
  /** Describes the flush that is being synced. There is one at a time, so the object is reused. */
  readonly #written: { -readonly [Field in keyof WrittenFlush]: WrittenFlush[Field] };
  /** The flush that was placed in the tail buffer instead of being written. */
  #staged: Buffer | null = null;
  /** The allocated size of the file before the flush. */
  #filledBefore = 0;
  #flushed: FlushListener | null = null;

  /** Each flush stores the contents of `buffer`. */
  constructor(
    segment: Segment,
    file: FilledFile,
    buffer: FlushBuffer,
    { isSynced, sync, onBroken }: CurrentSegmentContext,
  ) {
    this.segment = segment;
    this.file = file;
    this.#buffer = buffer;
    this.#isSynced = isSynced;
    this.#sync = sync;
    this.#tail = new SegmentTail(file.file, (error) => {
      onBroken(poisoned(segment.path, "write", error));
    });
    this.#written = {
      file: this.#tail,
      seed: segment.seed,
      segmentFirstIndex: segment.header.firstIndex,
      firstIndex: 0,
      lastIndex: 0,
      lastChain: 0,
      position: 0,
      bytes: null,
    };
  }

  /** The record bytes that fit into allocated space. */
  get filledRoomBytes(): number {
    return this.file.filledBytes - this.segment.endOffset - FRAME_BYTES;
  }

  /** Returns the parts of `[from, to)` that are not in the file yet, in order. */
  pieces(from: number, to: number): TailPiece[] {
    return this.#tail.pieces(from, to);
  }

  /**
   * Appends the frame and records in the buffer, `bytes` in total. The caller ensures that no
   * zero-fill targets that range. Preallocation affects only the speed of the write.
   */
  flush(bytes: number, flushed: FlushListener): void {
    const { segment, file } = this;
    const position = segment.endOffset;
    this.#flushed = flushed;
    this.#filledBefore = file.filledBytes;
    file.filledBytes = Math.max(file.filledBytes, position + bytes);
    segment.lastFlush++;
    if (!this.#isSynced) {
      this.#write(file.file, this.#onWritten);
    } else if (this.#sync.begin(bytes)) {
      this.#write(file.durable, this.#onDurable);
    } else {
      this.#sync.expect();
      this.#stageOrWrite(position, bytes, bytes <= MAX_STAGED_BYTES);
    }
  }

  /**
   * Makes the whole segment durable in its own file, as required before it gets a successor. Call it between flushes.
   */
  async seal(): Promise<void> {
    if (!this.#isSynced) {
      await syncFile(this.#tail);
    }
    await this.#sync.settle();
  }

  #stageOrWrite(position: number, bytes: number, isSmall: boolean): void {
    const mayStage = this.#sync.isShared && isSmall;
    this.#staged = mayStage ? this.#tail.stage(position, bytes) : null;
    if (this.#staged !== null) {
      this.#buffer.copyTo(this.#staged, this.segment.seed, this.segment.lastFlush);
      this.#makeDurable();
    } else if (this.#tail.isEmpty) {
      this.#write(this.file.file, this.#onWritten);
    } else {
      this.#tail.writeOut(this.#onTailWritten);
    }
  }

  #write(file: StoredFile, done: (error: Error | null) => void): void {
    const { endOffset, seed, lastFlush } = this.segment;
    this.#buffer.write(file, endOffset, false, seed, lastFlush, done);
  }

  /** The flush may be written only after the tail buffer that precedes it. */
  readonly #onTailWritten = (error: Error | null): void => {
    if (error === null) {
      this.#write(this.file.file, this.#onWritten);
      return;
    }
    this.#sync.forgo();
    this.file.filledBytes = this.#filledBefore;
    this.#end(writeFailure(this.segment.path, "write", error));
  };

  /** One call wrote and synced, without a round trip through the event loop. */
  readonly #onDurable = (error: Error | null): void => {
    this.#sync.ended();
    if (error === null) {
      this.#end(null);
    } else {
      this.#failed("write", error);
    }
  };

  readonly #onWritten = (error: Error | null): void => {
    if (error !== null) {
      if (this.#isSynced) {
        this.#sync.forgo();
      }
      this.#failed("write", error);
    } else if (this.#isSynced) {
      this.#makeDurable();
    } else {
      this.#end(null);
    }
  };

  #makeDurable(): void {
    const first = this.#buffer.parts[0] as EntryBatch;
    const last = this.#buffer.parts.at(-1) as EntryBatch;
    const written = this.#written;
    written.firstIndex = first.firstIndex;
    written.lastIndex = last.lastIndex;
    written.lastChain = last.chain;
    written.position = this.segment.endOffset;
    written.bytes = this.#staged ?? this.#buffer.written;
    this.#sync.sync(written, this);
  }

  onSynced(error: Error | null): void {
    if (error === null) {
      this.#end(null);
    } else if (isOutOfSpace(error) && this.#staged !== null && !this.#tail.isEmpty) {
      // The journal did not take the flush, and the segment has no space for the tail buffer.
      this.#tail.unstage(this.#staged.length);
      this.#takeBack(error);
    } else {
      this.#end(poisoned(this.segment.path, "sync", error));
    }
  }

  #failed(operation: string, error: Error): void {
    if (isOutOfSpace(error)) {
      this.#takeBack(error);
    } else {
      this.#end(poisoned(this.segment.path, operation, error));
    }
  }

  /** Ensures that recovery never accepts the remains of a failed write. */
  #takeBack(cause: Error): void {
    const { path, endOffset } = this.segment;
    this.file.filledBytes = this.#filledBefore;
    eraseFrame(this.file.file, endOffset, (error) => {
      this.#end(error === null ? noSpace(path, cause) : poisoned(path, "write", error));
    });
  }

  #end(error: LogError | null): void {
    const flushed = this.#flushed;
    this.#flushed = null;
    this.#staged = null;
    this.#written.bytes = null;
    this.#tail.endStage();
    flushed?.onFlushed(error);
  }
}
