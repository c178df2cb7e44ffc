// Hot path: per journal batch. Bench: dt bench log --groups 100.
import { crc32 } from "@dt/codec";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { removeIfThere, syncFile, writeAll, writeFrom } from "../fs/file-io.ts";
import type { Done, FileSystem, StoredFile } from "../fs/file-system.ts";
import {
  encodeJournalHeader,
  JOURNAL_BLOCK_BYTES,
  journalFrameBytes,
  sealFrame,
  tableBytes,
  writeExtent,
} from "../format/journal-format.ts";
import { SALT_BYTES } from "../format/segment-header.ts";
import { removeJournalLife } from "./journal-life.ts";
import type { WrittenFlush } from "./flush-sync.ts";

export const JOURNAL_NAMES: readonly string[] = ["journal-0", "journal-1"];

/** A larger file, until it replaces one of the two. */
export const JOURNAL_TEMPORARY_NAME = "journal.tmp";

/** The zeros written per step when a file is created. */
const FILL_BYTES = 1 << 20;
/**
 * Frames use only one of this many parts of a file. The rest is a reserve: if the disk is full
 * after a crash, truncating it frees space to replay the journal into the segments.
 */
const PARTS = 2;

/** A log and its flush, whose bytes are contiguous. */
export interface JournaledFlush {
  readonly groupId: number;
  readonly flush: WrittenFlush & { readonly bytes: Buffer };
}

/**
 * One of the two journal files, which is overwritten from the start on each use. It is
 * preallocated, because a sync that commits metadata delays the writes of all segments.
 */
export class JournalFile {
  /** Writes and syncs in one call, so that the event loop can prepare the next batch in the meantime. */
  readonly #file: StoredFile;
  /** The capacity for the header and frames. */
  readonly fileBytes: number;
  #staged: Buffer = Buffer.allocUnsafeSlow(64 << 10);
  #seed = 0;
  #position = JOURNAL_BLOCK_BYTES;
  /** The start of the last frame. */
  #lastPosition = JOURNAL_BLOCK_BYTES;
  /** The size of a pending header, which is written before the next frame. */
  #headerBytes = 0;
  frameCount = 0;

  private constructor(file: StoredFile, fileBytes: number) {
    this.#file = file;
    this.fileBytes = fileBytes;
  }

  static async create(
    fileSystem: FileSystem,
    path: string,
    fileBytes: number,
    storeId: Buffer,
  ): Promise<JournalFile> {
    const file = await fileSystem.open(path, "create");
    const allBytes = PARTS * fileBytes;
    try {
      const zeros = Buffer.alloc(Math.min(FILL_BYTES, allBytes));
      for (let at = 0; at < allBytes; at += zeros.length) {
        await writeFrom(file, zeros, 0, Math.min(zeros.length, allBytes - at), at);
      }
      // From now on the file always has a header, so a missing one indicates data loss.
      const header = { storeId, epoch: 0, framesBefore: 0, salt: randomBytes(SALT_BYTES) };
      encodeJournalHeader(header, zeros, 0);
      await writeFrom(file, zeros, 0, JOURNAL_BLOCK_BYTES, 0);
      await syncFile(file);
    } catch (error) {
      await file.close();
      await removeIfThere(fileSystem, path); // The logs need the remaining space.
      throw error;
    }
    await file.close();
    return new JournalFile(await fileSystem.open(path, "durable"), fileBytes);
  }

  /** Starts the file over. Its contents must no longer be needed. */
  begin(storeId: Buffer, epoch: number, framesBefore: number): void {
    const header = { storeId, epoch, framesBefore, salt: randomBytes(SALT_BYTES) };
    this.#seed = encodeJournalHeader(header, this.#staged, 0);
    this.#headerBytes = JOURNAL_BLOCK_BYTES;
    this.#position = JOURNAL_BLOCK_BYTES;
    this.frameCount = 0;
  }

  /** Whether a frame with these flushes fits after the last one. */
  hasRoom(flushCount: number, bytes: number): boolean {
    return this.#position + journalFrameBytes(flushCount, bytes) <= this.fileBytes;
  }

  /** Writes flushes as one frame and syncs it. The previous append must have completed. */
  append(flushes: readonly JournaledFlush[], done: Done): void {
    const at = this.#headerBytes;
    let contentBytes = 0;
    for (const { flush } of flushes) {
      contentBytes += flush.bytes.length;
    }
    const end = at + journalFrameBytes(flushes.length, contentBytes);
    this.#reserve(end);
    const staged = this.#staged;
    let contentAt = at + tableBytes(flushes.length);
    for (let i = 0; i < flushes.length; i++) {
      const { groupId, flush } = flushes[i] as JournaledFlush;
      const length = flush.bytes.length;
      staged.set(flush.bytes, contentAt);
      const crc = crc32(flush.bytes, 0, length);
      writeExtent(staged, at, i, groupId, flush, length, crc);
      contentAt += length;
    }
    this.frameCount++;
    sealFrame(staged, at, this.#seed, this.frameCount, flushes.length, contentBytes);
    const position = this.#position;
    this.#lastPosition = position;
    this.#position += end - at;
    this.#headerBytes = 0;
    if (at === 0) {
      this.#writeSynced(0, end, position, done);
      return;
    }
    // Sync the header separately. A torn combined write could leave the old header before overwritten frames.
    this.#writeSynced(0, at, 0, (error) => {
      if (error === null) {
        this.#writeSynced(at, end, position, done);
      } else {
        // Keep the old frames, because the other file records how many there must be.
        this.#lastPosition = PARTS * this.fileBytes;
        done(error);
      }
    });
  }

  /**
   * Durably truncates the last frame after its write failed, so that its flushes are not stored.
   * The file cannot be used afterwards.
   */
  retract(done: Done): void {
    const file = this.#file;
    if (file.truncate === undefined) {
      done(new Error("the file system does not support truncation"));
      return;
    }
    file.truncate(this.#lastPosition, (error) => {
      if (error === null) {
        file.sync(done);
      } else {
        done(error);
      }
    });
  }

  #writeSynced(start: number, end: number, position: number, done: Done): void {
    writeAll(this.#file, this.#staged, start, end, position, done);
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  #reserve(bytes: number): void {
    if (this.#staged.length < bytes) {
      const larger = Buffer.allocUnsafeSlow(bytes * 2);
      this.#staged.copy(larger, 0, 0, this.#headerBytes);
      this.#staged = larger;
    }
  }
}

/** Removes a journal that is no longer needed. */
export async function removeJournal(fileSystem: FileSystem, directory: string): Promise<void> {
  await removeJournalLife(fileSystem, directory);
  for (const name of [JOURNAL_TEMPORARY_NAME, ...JOURNAL_NAMES]) {
    await removeIfThere(fileSystem, join(directory, name));
  }
  await fileSystem.syncDirectory(directory);
}
