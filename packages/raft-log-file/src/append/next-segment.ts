import type { FileSystem } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { SEGMENT_HEADER_BYTES } from "../format/segment-header.ts";
import { isOutOfSpace, type LogError } from "../log-error.ts";
import { segmentBytesFor } from "../options.ts";
import { newSegment, type NewSegmentFields, type Segment } from "../segment/segment.ts";
import type { FlushListener } from "./current-segment.ts";
import type { FlushBuffer } from "./flush-buffer.ts";
import type { FilledFile, SegmentFiller } from "./segment-filler.ts";
import { noSpace, poisoned } from "./write-failure.ts";

export interface NextSegmentContext {
  readonly fileSystem: FileSystem;
  /** The directory of the segments. */
  readonly directory: string;
  readonly identity: LogIdentity;
  readonly segmentBytes: number;
  readonly isSynced: boolean;
}

/** The steps that add a new segment to the log. */
export interface Succession {
  /** Makes the previous segment durable in its own file. */
  seal(): Promise<void>;
  /** Called once the segment's final name is durable and it is part of the log. */
  takeOver(segment: Segment, file: FilledFile): Promise<void>;
}

/** Creates a segment with the next flush, from a temporary file to its final name. */
export class NextSegment {
  readonly #context: NextSegmentContext;
  readonly #buffer: FlushBuffer;
  readonly #filler: SegmentFiller;
  readonly #succession: Succession;
  #segment: Segment | null = null;
  #file: FilledFile | null = null;
  #flushed: FlushListener | null = null;

  /** The header is encoded into `buffer`, whose contents become the first flush. */
  constructor(
    context: NextSegmentContext,
    buffer: FlushBuffer,
    filler: SegmentFiller,
    succession: Succession,
  ) {
    this.#context = context;
    this.#buffer = buffer;
    this.#filler = filler;
    this.#succession = succession;
  }

  /** Null unless the next flush starts a segment. */
  get segment(): Segment | null {
    return this.#segment;
  }

  /** Prepares a segment that supersedes the log from `firstIndex` on. A base segment supersedes the whole log. */
  begin(
    sequence: number,
    firstIndex: number,
    prevTerm: number,
    prevChain: number,
    isBase: boolean,
    recordBytes: number,
  ): void {
    const { identity, isSynced } = this.#context;
    // The first record must always fit, because a leader with other limits may have accepted it.
    const segmentBytes = Math.max(this.#context.segmentBytes, segmentBytesFor(recordBytes));
    const isRecycled = this.#file?.isRecycled ?? false;
    const before = { prevTerm, prevChain };
    const kind = { segmentBytes, isSynced, isRecycled, isBase };
    this.#begin({ ...identity, sequence, firstIndex, ...before, ...kind });
  }

  /** Cancels `begin`. */
  abandon(): void {
    this.#segment = null;
  }

  /** Acquires the file to write to. Returns false while the filler is creating it. */
  takeFile(): boolean {
    if (this.#file !== null) {
      return true;
    }
    this.#file = this.#filler.takeNext();
    if (this.#file === null) {
      this.#filler.wantNext();
      return false;
    }
    if (this.#file.isRecycled) {
      this.#begin({ ...(this.#segment as Segment).header, isRecycled: true });
    }
    return true;
  }

  /** Stores the header, followed by the `bytes` of frame and records in the buffer. Call it after `takeFile`. */
  flush(bytes: number, flushed: FlushListener): void {
    const segment = this.#segment as Segment;
    const file = this.#file as FilledFile;
    this.#flushed = flushed;
    file.filledBytes = Math.max(file.filledBytes, SEGMENT_HEADER_BYTES + bytes);
    if (bytes > 0) {
      segment.lastFlush++;
    }
    this.#buffer.write(file.file, 0, true, segment.seed, segment.lastFlush, (error) => {
      if (error !== null) {
        this.#failed(segment, "write", error);
      } else {
        // Sync even with syncs disabled: a file with a segment name must have a header.
        file.file.sync((syncError) => this.#onSynced(segment, file, syncError));
      }
    });
  }

  /** Closes the file of a segment whose flush failed permanently. */
  async close(): Promise<void> {
    if (this.#file !== null) {
      await this.#filler.release(this.#file);
    }
  }

  #begin(fields: NewSegmentFields): void {
    this.#segment = newSegment(this.#context.directory, fields, this.#buffer.header);
  }

  #onSynced(segment: Segment, file: FilledFile, error: Error | null): void {
    if (error === null) {
      void this.#install(segment, file);
    } else {
      this.#end(poisoned(segment.path, "sync", error));
    }
  }

  async #install(segment: Segment, file: FilledFile): Promise<void> {
    const { fileSystem, directory } = this.#context;
    try {
      await this.#succession.seal();
      await fileSystem.rename(file.path, segment.path);
    } catch (error) {
      this.#failed(segment, "rename", error as Error);
      return;
    }
    try {
      await fileSystem.syncDirectory(directory);
      file.path = segment.path;
      this.#segment = null;
      this.#file = null;
      await this.#succession.takeOver(segment, file);
    } catch (error) {
      this.#end(poisoned(segment.path, "sync", error));
      return;
    }
    this.#end(null);
  }

  /** If the disk is full, the file is removed. */
  #failed({ path }: Segment, operation: string, cause: Error): void {
    if (!isOutOfSpace(cause)) {
      this.#end(poisoned(path, operation, cause));
      return;
    }
    const file = this.#file as FilledFile;
    this.#file = null;
    this.#filler.discard(file).then(
      () => this.#end(noSpace(path, cause)),
      (error: unknown) => this.#end(poisoned(path, "remove", error)),
    );
  }

  #end(error: LogError | null): void {
    const flushed = this.#flushed;
    this.#flushed = null;
    flushed?.onFlushed(error);
  }
}
