// Hot path: per flush. Bench: bench/append.bench.ts. No promises except when a segment starts.
import { closeAll } from "../fs/file-io.ts";
import { FRAME_BYTES } from "../format/flush-frame.ts";
import { isOutOfSpace, type LogError } from "../log-error.ts";
import type { Segment } from "../segment/segment.ts";
import type { SegmentList } from "../segment/segment-list.ts";
import type { FlushSync } from "../journal/flush-sync.ts";
import {
  CurrentSegment,
  type CurrentSegmentContext,
  type FlushListener,
} from "./current-segment.ts";
import { FlushBuffer } from "./flush-buffer.ts";
import { NextSegment, type NextSegmentContext } from "./next-segment.ts";
import type { TailPiece } from "./segment-tail.ts";
import { type FilledFile, SegmentFiller } from "./segment-filler.ts";
import { poisoned, writeFailure } from "./write-failure.ts";
import { inBackground } from "../fs/background.ts";

export interface SegmentWriterContext extends CurrentSegmentContext, NextSegmentContext {
  readonly segments: SegmentList;
  /** Called when a new segment is installed. `sealed` was the active one, and `replaced` are superseded. */
  readonly onInstalled: (sealed: Segment, replaced: readonly Segment[]) => void;
  /** Called when the spare file is reused, so that `wantsSpare` may have changed. */
  readonly onSpareTaken: () => void;
}

/** Appends flushes to the log one at a time, and starts a new segment on request. */
export class SegmentWriter implements FlushListener {
  readonly buffer = new FlushBuffer();
  readonly #context: SegmentWriterContext;
  readonly #sync: FlushSync;
  readonly #isSynced: boolean;
  readonly #filler: SegmentFiller;
  readonly #next: NextSegment;
  #current: CurrentSegment;
  /** A segment that takes no more records. */
  #rolled: Segment | null = null;
  #flushed: FlushListener | null = null;
  /** Waiting for the filler to provide a file or to finish a zero-fill. */
  #isWaiting = false;

  constructor(context: SegmentWriterContext, current: FilledFile) {
    const { fileSystem, directory, segmentBytes, segments } = context;
    this.#context = context;
    this.#sync = context.sync;
    this.#isSynced = context.isSynced;
    this.#current = new CurrentSegment(segments.last, current, this.buffer, context);
    this.#filler = new SegmentFiller(fileSystem, directory, segmentBytes, {
      onStep: (error, isWritten) => this.#onRoom(error, isWritten),
      onSpareTaken: context.onSpareTaken,
    });
    this.#next = new NextSegment(context, this.buffer, this.#filler, {
      seal: () => this.#current.seal(),
      takeOver: (segment, file) => this.#takeOver(segment, file),
    });
    this.#filler.adopt(current, segments.last.endOffset);
  }

  /** The segment that receives the next flush. */
  get target(): Segment {
    return this.#next.segment ?? this.#current.segment;
  }

  get isBeginning(): boolean {
    return this.#next.segment !== null;
  }

  /**
   * The record bytes that still fit into the target. Zero if its header has a different durability,
   * because recovery relies on that flag.
   */
  get roomBytes(): number {
    const { header, endOffset } = this.target;
    const isOther = header.isSynced !== this.#isSynced;
    return isOther || this.target === this.#rolled
      ? 0
      : header.segmentBytes - endOffset - FRAME_BYTES;
  }

  /** The record bytes that fit into allocated space. */
  get filledRoomBytes(): number {
    return this.isBeginning ? 0 : Math.min(this.roomBytes, this.#current.filledRoomBytes);
  }

  /**
   * Makes the next flush start a segment that supersedes the log from `firstIndex` on. A base
   * segment supersedes the whole log.
   */
  begin(
    firstIndex: number,
    prevTerm: number,
    prevChain: number,
    isBase = false,
    recordBytes = 0,
  ): void {
    const sequence = this.#current.segment.header.sequence + 1;
    this.#next.begin(sequence, firstIndex, prevTerm, prevChain, isBase, recordBytes);
  }

  /** See `FileLog.roll`. */
  roll(): void {
    const { segment } = this.#current;
    this.#rolled = segment.isEmpty ? null : segment;
    this.#filler.stopPreparing();
  }

  /** Cancels `begin`. */
  abandon(): void {
    // On a full disk, the current segment may still have allocated space.
    this.#rolled = null;
    this.#next.abandon();
  }

  /** Stores the contents of `buffer`. If it is empty, stores only the header of the new segment. */
  flush(flushed: FlushListener): void {
    this.#flushed = flushed;
    this.#writeWhenFree();
  }

  /** Whether a deleted segment would be reused as the next one. */
  wantsSpare(segment: Segment): boolean {
    const { segmentBytes } = this.#context;
    // A segment that was rolled early has little allocated space to offer, and would keep expired entries on disk.
    const isWorthwhile = segment.endOffset >= segmentBytes / 8;
    return this.#filler.wantsSpare && isWorthwhile && segment.header.segmentBytes === segmentBytes;
  }

  /** Records that a spare file exists. */
  recycle(): void {
    this.#filler.recycle();
  }

  /** True while flushes go through the shared journal. */
  get isShared(): boolean {
    return this.#sync.isShared;
  }

  /** Returns the parts of `[from, to)` of a segment that are not in its file yet, in order. */
  tailOf(segment: Segment, from: number, to: number): TailPiece[] {
    return segment === this.#current.segment ? this.#current.pieces(from, to) : [];
  }

  async close(): Promise<void> {
    await closeAll([
      () => inBackground(this.#context.fileSystem, () => this.#sync.leave(), false),
      () => this.#filler.close(),
      () => this.#filler.release(this.#current.file),
      () => this.#next.close(),
    ]);
  }

  /** Writes once a file is available and no zero-fill targets the range of the flush. */
  #writeWhenFree(): void {
    const { recordBytes } = this.buffer;
    const bytes = recordBytes > 0 ? FRAME_BYTES + recordBytes : 0;
    this.#isWaiting = true;
    if (this.#next.segment !== null) {
      if (this.#next.takeFile()) {
        this.#isWaiting = false;
        this.#next.flush(bytes, this);
      }
      return;
    }
    const { file, segment } = this.#current;
    const isFilled = file.filledBytes >= segment.endOffset + bytes;
    if (isFilled || !this.#filler.isFilling(file)) {
      this.#isWaiting = false;
      this.#current.flush(bytes, this);
    }
  }

  #onRoom(error: Error | null, isWritten: boolean): void {
    const isWaiting = this.#isWaiting;
    if (error === null) {
      if (isWaiting) {
        this.#writeWhenFree();
      }
      return;
    }
    const { path } = this.target;
    if (isWaiting) {
      this.#isWaiting = false;
      this.#end(writeFailure(path, "fill", error));
    } else if (isWritten && !isOutOfSpace(error)) {
      this.#context.onBroken(poisoned(path, "fill", error));
    }
  }

  async #takeOver(segment: Segment, file: FilledFile): Promise<void> {
    const { fileSystem, segments, onInstalled } = this.#context;
    const sealed = this.#current;
    this.#current = new CurrentSegment(segment, file, this.buffer, this.#context);
    const replaced = segments.install(segment);
    onInstalled(sealed.segment, replaced);
    this.#filler.release(sealed.file).catch(() => {}); // All of its data is synced.
    this.#filler.adopt(file, segment.endOffset);
    for (const { path } of replaced) {
      if (path !== segment.path) {
        // A leftover is superseded by its sequence number, and the next open removes it.
        await fileSystem.remove(path).catch(() => {});
      }
    }
  }

  onFlushed(error: LogError | null): void {
    if (error === null) {
      this.#stored(this.#current.segment);
    }
    this.#end(error);
  }

  #stored(segment: Segment): void {
    let offset = segment.endOffset + FRAME_BYTES;
    for (const part of this.buffer.parts) {
      segment.extend(part, offset);
      offset += part.bytes.length;
    }
    this.#filler.advance(segment.endOffset, this.isShared ? Infinity : this.buffer.recordBytes);
  }

  #end(error: LogError | null): void {
    const flushed = this.#flushed;
    this.#flushed = null;
    flushed?.onFlushed(error);
  }
}
