// Hot path: per flush of a log that shares its syncs. Bench: dt bench log --groups 100. No promises.
import { BatchMemory } from "@dt/raft/internal";
import { writeAll } from "../fs/file-io.ts";
import type { Done, StoredFile } from "../fs/file-system.ts";
import { isOutOfSpace } from "../log-error.ts";

/** Chunks start small and double each time one fills, so that a quiet log uses little memory. */
const MIN_CHUNK_BYTES = 4 << 10;
const MAX_CHUNK_BYTES = 128 << 10;
/** With this many full chunks waiting to be written, a flush waits for them. */
const MAX_DUE = 2;

/** Contiguous bytes of the file, starting at `position`. */
interface Chunk {
  readonly memory: BatchMemory;
  readonly bytes: Buffer;
  readonly position: number;
  used: number;
}

/** A copy of segment bytes that are not in the file yet. */
export interface TailPiece {
  readonly position: number;
  readonly bytes: Buffer;
}

/**
 * The tail buffer: the end of a segment that is durable in the journal but not yet written to the
 * segment file. It coalesces many flushes into one write. The file always holds a prefix of the
 * segment. All tails together hold no more data than the journal files, because they are synced
 * before a journal file is reused. They may allocate up to four times that.
 */
export class SegmentTail {
  readonly #file: StoredFile;
  readonly #onBroken: (error: Error) => void;
  /** Chunks waiting to be written, oldest first. One is written at a time. */
  #due: Chunk[] = [];
  /** The chunk that receives the next flush. */
  #open: Chunk | null = null;
  /**
   * The memory of the last staged flush, held until `endStage`. The journal may read it after its chunk was written.
   */
  #staged: BatchMemory | null = null;
  #chunkBytes = MIN_CHUNK_BYTES;
  #isWriting = false;
  /** The error of the last write. Lack of space is retried on the next request. Any other error is final. */
  #failure: Error | null = null;
  #waiting: Done[] = [];

  /** `onBroken` is called when a write fails permanently and the contents of the file are unknown. */
  constructor(file: StoredFile, onBroken: (error: Error) => void) {
    this.#file = file;
    this.#onBroken = onBroken;
  }

  /** True if all data is in the file. */
  get isEmpty(): boolean {
    return this.#open === null && this.#due.length === 0;
  }

  /**
   * Reserves `length` bytes for a flush at `position`. The buffer is valid until `endStage`.
   * Returns null while too much data is waiting.
   */
  stage(position: number, length: number): Buffer | null {
    let chunk = this.#open;
    if (chunk !== null && chunk.used + length > chunk.bytes.length) {
      this.#chunkBytes = Math.min(MAX_CHUNK_BYTES, this.#chunkBytes * 2);
      this.#close();
      chunk = null;
    }
    if (chunk === null) {
      if (this.#due.length >= MAX_DUE || this.#failure !== null) {
        return null;
      }
      chunk = this.#begin(position, length);
    }
    const from = chunk.used;
    chunk.used += length;
    chunk.memory.keep();
    this.#staged = chunk.memory;
    return chunk.bytes.subarray(from, chunk.used);
  }

  /** Releases the buffer that `stage` returned. */
  endStage(): void {
    this.#staged?.release();
    this.#staged = null;
  }

  /** Discards the newest bytes after `writeOut` ran out of space. Any part already in the file stays there. */
  unstage(length: number): void {
    const chunk = this.#open ?? (this.#due.at(-1) as Chunk);
    chunk.used -= length;
    if (chunk.used === 0 && chunk === this.#due.at(-1)) {
      this.#due.pop();
    }
  }

  /** Writes all buffered data to the file. If the disk is full, the data is kept and the next call retries. */
  writeOut(done: Done): void {
    if (this.#failure !== null && !isOutOfSpace(this.#failure)) {
      done(this.#failure);
      return;
    }
    this.#failure = null;
    this.#shrink();
    this.#close();
    if (this.#due.length === 0) {
      done(null);
    } else {
      this.#waiting.push(done);
    }
  }

  /** Makes the whole segment durable in its own file. If the disk is full, the buffered data stays in memory. */
  sync(done: Done): void {
    if (this.isEmpty) {
      this.#syncFile(done);
      return;
    }
    this.writeOut((error) => {
      if (error === null) {
        this.#syncFile(done);
      } else {
        done(error);
      }
    });
  }

  /** Every sync error is final, because the kernel may have dropped the dirty pages. */
  #syncFile(done: Done): void {
    this.#file.sync((error) => {
      const isFull = error !== null && isOutOfSpace(error);
      done(isFull ? new Error("sync failed because the disk is full", { cause: error }) : error);
    });
  }

  /** Returns the parts of `[from, to)` that are not in the file yet, in order. */
  pieces(from: number, to: number): TailPiece[] {
    const pieces: TailPiece[] = [];
    for (const chunk of this.#open === null ? this.#due : [...this.#due, this.#open]) {
      const start = Math.max(from, chunk.position);
      const end = Math.min(to, chunk.position + chunk.used);
      if (start < end) {
        const bytes = chunk.bytes.subarray(start - chunk.position, end - chunk.position);
        pieces.push({ position: start, bytes: Buffer.from(bytes) });
      }
    }
    return pieces;
  }

  #begin(position: number, length: number): Chunk {
    const memory = BatchMemory.take(Math.max(length, this.#chunkBytes));
    this.#open = { memory, bytes: memory.buf, position, used: 0 };
    return this.#open;
  }

  /** Shrinks the chunk size if the open chunk is written out less than half full. */
  #shrink(): void {
    const chunk = this.#open;
    if (chunk !== null && chunk.used * 2 < chunk.bytes.length) {
      this.#chunkBytes = Math.max(MIN_CHUNK_BYTES, this.#chunkBytes >> 1);
    }
  }

  #close(): void {
    if (this.#open !== null) {
      this.#due.push(this.#open);
      this.#open = null;
    }
    this.#writeNext();
  }

  #writeNext(): void {
    const chunk = this.#due[0];
    if (chunk !== undefined && !this.#isWriting && this.#failure === null) {
      this.#isWriting = true;
      writeAll(this.#file, chunk.bytes, 0, chunk.used, chunk.position, this.#onWritten);
    }
  }

  readonly #onWritten = (error: Error | null): void => {
    this.#isWriting = false;
    if (error === null) {
      this.#due.shift()?.memory.release();
      if (this.#due.length > 0) {
        this.#writeNext();
        return;
      }
    } else {
      this.#failure = error;
      if (!isOutOfSpace(error)) {
        this.#onBroken(error);
      }
    }
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const done of waiting) {
      done(error);
    }
  };
}
