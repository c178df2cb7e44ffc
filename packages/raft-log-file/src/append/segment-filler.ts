// A flush that does not go to the journal is written with O_DSYNC; see docs/internals/decisions.md.
//
// Costs:
// - The active segment needs an additional descriptor (`FilledFile.durable`). Preallocation uses a third. The kernel reports
//   a write-back error once per open file, so a shared descriptor could consume an error that belongs to a flush.
// - An `O_DSYNC` write syncs only its own bytes. A log whose latest flushes are only in the journal must first sync its
//   whole segment.
// - On a full disk, the frame is zeroed and synced through the ordinary descriptor. That sync also reports any write-back
//   error of the flush.
// - The optimization applies only to Linux. macOS accepts the flag but leaves the data in the drive's cache, and Windows has
//   no such flag. On both, a durable write is a write followed by a sync.
//
// Rejected alternatives:
// - Acknowledge a flush only after the next flush's sync has started. The event loop would be free between the two calls,
//   but every acknowledgement would be delayed by one write.
// - Write the next flush while the previous one is being synced. A valid frame would no longer prove that all earlier data
//   was synced. Recovery relies on that to distinguish a torn write from corruption.
//
// The log preallocates space in synced steps of 256 KiB of zeros. A flush into that space changes no file metadata and needs
// no new space. Preallocation starts when the small flushes add up to 1/128 of a segment. The unused space is a quarter of
// their total, up to 4 MiB. A flush above 64 KiB or through the journal pauses preallocation until eight other flushes have
// followed in a row.
import { join } from "node:path";
import { closeAll, removeIfThere, syncFile, writeFrom } from "../fs/file-io.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import { SEGMENT_HEADER_BYTES } from "../format/segment-header.ts";
import { NEXT_NAME, SPARE_NAME } from "../directory/log-directory.ts";

/** The zeros written and synced per step. Small enough not to delay concurrent flushes. */
export const FILL_CHUNK_BYTES = 256 << 10;
/**
 * Filling pauses while flushes are larger than this. Such flushes are limited by disk throughput,
 * more than half of which the zeros would take, and they gain little from preallocation.
 */
const BUSY_FLUSH_BYTES = 64 << 10;
/** Filling pauses for this many flushes after a large one, because under load each burst starts with a small flush. */
const BUSY_FLUSHES = 8;
/** Filling starts when the small flushes add up to this fraction of a segment, because most logs may stay small. */
const FIRST_USED_PART = 1 / 128;
/** A log keeps this share of its small flushes' total size preallocated, up to `MAX_AHEAD_BYTES`. */
const AHEAD_SHARE = 1 / 4;
const MAX_AHEAD_BYTES = 4 << 20;
const ZEROS: Buffer = Buffer.alloc(FILL_CHUNK_BYTES);

/**
 * A segment file whose first `filledBytes` are allocated, so that a flush into them changes no
 * metadata and needs no space. Zeros are written only after that range.
 */
export interface FilledFile {
  path: string;
  /** For flushes and reads. */
  readonly file: StoredFile;
  /** For flushes that are written and synced in one call. */
  readonly durable: StoredFile;
  filledBytes: number;
  /** Old data follows the last flush instead of zeros. */
  readonly isRecycled: boolean;
}

export interface FillerEvents {
  /** A step succeeded or failed. If `isWritten` is false, the files are unchanged. */
  onStep(error: Error | null, isWritten: boolean): void;
  /** The spare file was taken, so another can be kept. */
  onSpareTaken(): void;
}

/**
 * Preallocates segments with zeros in the background while flushes are small. Small flushes are limited by disk
 * latency, which preallocation roughly halves. It fills the current segment and then the next, in chunks and in
 * proportion to the small flushes so far. This spreads the work evenly and keeps a slow log small.
 */
export class SegmentFiller {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #segmentBytes: number;
  readonly #events: FillerEvents;
  #current: FilledFile | null = null;
  #next: FilledFile | null = null;
  #filling: FilledFile | null = null;
  #usedBytes = 0;
  /** The total size of the flushes since the log was opened that preallocation would speed up. */
  #smallBytes = SEGMENT_HEADER_BYTES;
  /** The number of flushes until filling resumes. */
  #busyFlushes = 0;
  #isNextWanted = false;
  /** A spare file is available for the next segment. */
  #hasSpare = false;
  /** The caller has taken the next segment, which still has its temporary name. */
  #isTaken = false;
  /** False if each segment starts as an empty file. */
  #isPreparing = true;
  #isRunning = false;
  #isClosed = false;
  #failure: Error | null = null;
  #onIdle: (() => void)[] = [];
  #closing: Promise<void>[] = [];

  constructor(
    fileSystem: FileSystem,
    directory: string,
    segmentBytes: number,
    events: FillerEvents,
  ) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#segmentBytes = segmentBytes;
    this.#events = events;
  }

  /** Sets the active segment. Its size may differ from the configured one. */
  adopt(current: FilledFile, usedBytes: number): void {
    this.#current = current;
    this.#usedBytes = usedBytes;
    this.#isTaken = false;
    this.#pump();
  }

  /** Reports the used size of the current segment after a flush of `flushBytes`. */
  advance(usedBytes: number, flushBytes: number): void {
    this.#usedBytes = usedBytes;
    this.#busyFlushes =
      flushBytes > BUSY_FLUSH_BYTES ? BUSY_FLUSHES : Math.max(0, this.#busyFlushes - 1);
    this.#smallBytes += this.#busyFlushes === 0 ? flushBytes : 0;
    this.#failure = null;
    this.#pump();
  }

  /** Whether a zero-fill is in flight. Nothing else may write past `filledBytes` during that time. */
  isFilling(file: FilledFile): boolean {
    return this.#filling === file;
  }

  /** Requests the next segment now, retrying after a failure. */
  wantNext(): void {
    this.#isNextWanted = true;
    this.#failure = null;
    this.#pump();
  }

  /** Returns the next segment, filled or not, for the caller to use and adopt. Returns null until it is ready. */
  takeNext(): FilledFile | null {
    const next = this.#next;
    if (next === null || this.#filling !== null) {
      return null;
    }
    this.#next = null;
    if (!this.#isPreparing && (next.isRecycled || next.filledBytes > 0)) {
      this.release(next).catch(() => {}); // It holds no entries, and the new file replaces it.
      this.wantNext();
      return null;
    }
    this.#isNextWanted = false;
    this.#isTaken = true;
    return next;
  }

  stopPreparing(): void {
    this.#isPreparing = false;
    // The next segment may stay small, however much was written before it.
    this.#smallBytes = SEGMENT_HEADER_BYTES;
  }

  /** Whether a deleted segment should be passed to `recycle`. At most one is kept. */
  get wantsSpare(): boolean {
    return this.#isPreparing && !this.#hasSpare && !this.#isClosed;
  }

  /** Records that a reusable file durably exists under the spare name. */
  recycle(): void {
    this.#hasSpare = true;
  }

  /** Closes a file that is no longer used, after any zero-fill in flight. */
  release(file: FilledFile): Promise<void> {
    const closing = this.#whenIdle().then(() => closeFilled(file));
    this.#closing.push(closing);
    const forget = (): void => {
      this.#closing = this.#closing.filter((each) => each !== closing);
    };
    closing.then(forget, forget);
    return closing;
  }

  /** Closes and removes a file that never became part of the log. */
  async discard(file: FilledFile): Promise<void> {
    await this.release(file);
    await this.#fileSystem.remove(file.path);
    this.#isTaken = false;
  }

  /** Stops filling and removes the next segment. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#whenIdle();
    const next = this.#next;
    this.#next = null;
    if (next !== null) {
      await this.discard(next).catch(() => {}); // The next open removes any leftover.
    }
    if (this.#hasSpare) {
      await removeIfThere(this.#fileSystem, join(this.#directory, SPARE_NAME)).catch(() => {});
    }
    await Promise.allSettled(this.#closing); // The callers of `release` receive the errors.
  }

  #whenIdle(): Promise<void> {
    return this.#isRunning
      ? new Promise((resolve) => {
          this.#onIdle.push(resolve);
        })
      : Promise.resolve();
  }

  #pump(): void {
    if (this.#isRunning || this.#isClosed || this.#failure !== null) {
      return;
    }
    const current = this.#current;
    const isBusy = this.#busyFlushes > 0;
    // Once the next segment is taken, the current segment's name may soon refer to another file.
    const mayFillCurrent = !isBusy && !this.#isTaken && current !== null;
    if (mayFillCurrent && current.filledBytes < Math.min(this.#segmentBytes, this.#goal())) {
      void this.#fill(current);
    } else if (!this.#isTaken && this.#next === null) {
      if (this.#isNextWanted || (this.#isPreparing && this.#usedBytes > this.#segmentBytes / 8)) {
        this.#create();
      }
    } else if (!isBusy && this.#next !== null && this.#next.filledBytes < this.#nextGoal()) {
      void this.#fill(this.#next);
    }
  }

  /** The offset up to which space should be filled. It continues in the next segment. */
  #goal(): number {
    return this.#smallBytes < this.#segmentBytes * FIRST_USED_PART
      ? 0
      : this.#usedBytes +
          Math.min(MAX_AHEAD_BYTES, Math.max(FILL_CHUNK_BYTES / 2, this.#smallBytes * AHEAD_SHARE));
  }

  #nextGoal(): number {
    return this.#isPreparing ? Math.min(this.#segmentBytes, this.#goal() - this.#segmentBytes) : 0;
  }

  #create(): void {
    this.#isRunning = true;
    const path = join(this.#directory, NEXT_NAME);
    const isRecycled = this.#hasSpare;
    const opening = isRecycled ? this.#openSpare(path) : this.#openNew(path);
    opening.then(
      (next) => {
        this.#next = next;
        if (isRecycled) {
          this.#hasSpare = false;
          this.#events.onSpareTaken();
        }
        this.#ended(null, false);
      },
      (error: Error) => this.#ended(error, false),
    );
  }

  async #openNew(path: string): Promise<FilledFile> {
    await removeIfThere(this.#fileSystem, path); // Left by a failed attempt.
    const file = await this.#fileSystem.open(path, "create");
    return withDurable(this.#fileSystem, path, file, false);
  }

  async #openSpare(path: string): Promise<FilledFile> {
    try {
      await this.#fileSystem.rename(join(this.#directory, SPARE_NAME), path);
    } catch {
      return this.#openNew(path); // The next open of the log removes the spare.
    }
    const file = await this.#fileSystem.open(path, "write");
    return withDurable(this.#fileSystem, path, file, true);
  }

  async #fill(target: FilledFile): Promise<void> {
    this.#isRunning = true;
    this.#filling = target;
    let zeros: StoredFile;
    try {
      // Use a separate descriptor: a sync error is reported once per open file, and a flush must not miss it.
      zeros = await this.#fileSystem.open(target.path, "write");
    } catch {
      // Nothing was written, and flushes work without zeros. Retry after the next flush.
      this.#busyFlushes = 1;
      this.#ended(null, false);
      return;
    }
    const bytes = Math.min(FILL_CHUNK_BYTES, this.#segmentBytes - target.filledBytes);
    let failure: Error | null = null;
    try {
      await writeFrom(zeros, ZEROS, 0, bytes, target.filledBytes);
      await syncFile(zeros);
      target.filledBytes += bytes;
    } catch (error) {
      failure = error as Error;
    }
    await zeros.close().catch(() => {}); // The sync has already reported any error.
    this.#ended(failure, true);
  }

  #ended(error: Error | null, isWritten: boolean): void {
    this.#isRunning = false;
    this.#filling = null;
    this.#failure = error;
    const waiting = this.#onIdle;
    this.#onIdle = [];
    for (const resolve of waiting) {
      resolve();
    }
    if (!this.#isClosed) {
      this.#events.onStep(error, isWritten);
      this.#pump();
    }
  }
}

/** Opens an existing segment. */
export async function openFilled(fileSystem: FileSystem, path: string): Promise<FilledFile> {
  const filled = await withDurable(fileSystem, path, await fileSystem.open(path, "write"), false);
  filled.filledBytes = await filled.file.size();
  return filled;
}

async function withDurable(
  fileSystem: FileSystem,
  path: string,
  file: StoredFile,
  isRecycled: boolean,
): Promise<FilledFile> {
  try {
    const filledBytes = isRecycled ? await file.size() : 0;
    const durable = await fileSystem.open(path, "durable");
    return { path, file, durable, filledBytes, isRecycled };
  } catch (error) {
    await file.close();
    throw error;
  }
}

async function closeFilled({ file, durable }: FilledFile): Promise<void> {
  await closeAll([() => file.close(), () => durable.close()]);
}
