// Hot path: per flush. Bench: bench/append.bench.ts.
import type { EntryBatch } from "@dt/raft";
import { writeAll, writevAll } from "../fs/file-io.ts";
import type { Done, StoredFile } from "../fs/file-system.ts";
import { FRAME_BYTES, writeFrame } from "../format/flush-frame.ts";
import { SEGMENT_HEADER_BYTES } from "../format/segment-header.ts";

/** Up to this size, records are copied into one buffer after their frame. Larger flushes use a vectored write. */
const COPY_LIMIT_BYTES = 64 << 10;
/** Start small, because most logs of a process may be nearly idle. */
const FIRST_BYTES = 512;
/** Shared and never modified. */
const NO_PARTS: EntryBatch[] = [];

/** Assembles the bytes of one flush: the header of a new segment, the frame and the records. */
export class FlushBuffer {
  #kept: Buffer = Buffer.allocUnsafeSlow(FIRST_BYTES);
  #parts: EntryBatch[] = NO_PARTS;
  #recordBytes = 0;
  #headBytes = 0;
  #writtenBytes = 0;

  /** Consecutive batches of entries. */
  get parts(): readonly EntryBatch[] {
    return this.#parts;
  }

  get recordBytes(): number {
    return this.#recordBytes;
  }

  /** The bytes of the last `write`, valid until the next. Null if it was a vectored write. */
  get written(): Buffer | null {
    return this.#writtenBytes === 0 ? null : this.#kept.subarray(0, this.#writtenBytes);
  }

  add(part: EntryBatch): void {
    if (this.#parts === NO_PARTS) {
      this.#parts = [part];
    } else {
      this.#parts.push(part);
    }
    this.#recordBytes += part.bytes.length;
  }

  clear(): void {
    this.#parts = NO_PARTS;
    this.#recordBytes = 0;
  }

  /** The buffer in which to encode the header of a new segment before `write`. */
  get header(): Buffer {
    if (this.#kept.length < SEGMENT_HEADER_BYTES + FRAME_BYTES) {
      this.#kept = Buffer.allocUnsafeSlow(SEGMENT_HEADER_BYTES + FRAME_BYTES);
    }
    return this.#kept;
  }

  /** Starts the write. With `withHeader`, the contents of `header` come first. */
  write(
    file: StoredFile,
    position: number,
    withHeader: boolean,
    seed: number,
    flush: number,
    done: Done,
  ): void {
    this.#headBytes = withHeader ? SEGMENT_HEADER_BYTES : 0;
    const first = this.#parts[0];
    if (first !== undefined) {
      const { firstIndex, prevChain } = first;
      const bytes = this.#recordBytes;
      writeFrame(this.#kept, this.#headBytes, seed, flush, firstIndex, prevChain, bytes);
      this.#headBytes += FRAME_BYTES;
    }
    const total = this.#headBytes + this.#recordBytes;
    if (total <= COPY_LIMIT_BYTES) {
      this.#copyParts(total);
      this.#writtenBytes = total;
      writeAll(file, this.#kept, 0, total, position, done);
    } else {
      this.#writtenBytes = 0;
      const buffers = [this.#kept.subarray(0, this.#headBytes)];
      for (const part of this.#parts) {
        buffers.push(part.bytes);
      }
      writevAll(file, buffers, position, done);
    }
  }

  /** Copies the frame and records into `into`, which has exactly their size, instead of writing them. */
  copyTo(into: Buffer, seed: number, flush: number): void {
    const { firstIndex, prevChain } = this.#parts[0] as EntryBatch;
    writeFrame(into, 0, seed, flush, firstIndex, prevChain, this.#recordBytes);
    this.#copyRecords(into, FRAME_BYTES);
  }

  #copyParts(total: number): void {
    if (this.#kept.length < total) {
      const larger = Buffer.allocUnsafeSlow(Math.min(COPY_LIMIT_BYTES, total * 2));
      this.#kept.copy(larger, 0, 0, this.#headBytes);
      this.#kept = larger;
    }
    this.#copyRecords(this.#kept, this.#headBytes);
  }

  #copyRecords(into: Buffer, start: number): void {
    let at = start;
    for (const part of this.#parts) {
      into.set(part.bytes, at);
      at += part.bytes.length;
    }
  }
}
