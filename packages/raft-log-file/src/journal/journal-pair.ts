// Hot path: per journal batch. Bench: dt bench log --groups 100. No promises except when a file is started.
//
// The files start at 8 MiB each. They double, up to 64 MiB, while the segment syncs before a reuse exceed 1,000 per second
// or flushes have to wait for them. An empty `journal.tmp` of the new size is then synced and renamed over the file that is
// no longer needed.
import { join } from "node:path";
import { messageOf } from "@dt/codec/internal";
import { closeAll, removeIfThere } from "../fs/file-io.ts";
import type { Done, FileSystem } from "../fs/file-system.ts";
import {
  JOURNAL_NAMES,
  JOURNAL_TEMPORARY_NAME,
  JournalFile,
  type JournaledFlush,
  removeJournal,
} from "./journal-file.ts";
import { writeJournalLife } from "./journal-life.ts";
import type { Participant } from "./participant.ts";
import { inBackground } from "../fs/background.ts";
import { nodeFileSystem } from "../fs/node-file-system.ts";

/** The number of segments that a checkpoint syncs concurrently. */
const CHECKPOINT_WIDTH = 4;
/** The delay before a checkpoint that ran out of space is retried. */
const CHECKPOINT_RETRY_MS = 1000;
/** The files double in size while checkpoints need more syncs than this. Each checkpoint syncs a log once. */
const MAX_SYNCS_PER_SECOND = 1000;

/** A new file needs free space for this many, so that it never takes the space that deletes need on a nearly full disk. */
const FREE_FILES = 4;
/** The delay before a file that could not be created is tried again. */
const CREATE_RETRY_MS = 60_000;

/** A journal file and the logs whose segments have not been synced since they wrote to it. */
interface JournalPart {
  readonly name: string;
  file: JournalFile;
  readonly dirty: Set<Participant>;
  /** A checkpoint is in progress. */
  isBusy: boolean;
}

/**
 * The two alternating files of a journal. While one is written, the other is checkpointed: the
 * segments of its flushes are written and synced, so that it can be reused.
 */
export class JournalPair {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #storeId: Buffer;
  readonly #maxFileBytes: number;
  /** The capacity that both files should have. */
  #fileBytes: number;
  /** See `JournalLife`. */
  readonly #life: number;
  /** Empty until the files are needed. The first one is active. */
  #parts: readonly JournalPart[] = [];
  #making: Promise<void> | null = null;
  /** No file is created before this time. */
  #createMs = 0;
  #hasWarned = false;
  #epoch = 0;
  #isBroken = false;
  /** The time at which the active file was started. */
  #begunMs = 0;
  #growing: Promise<void> | null = null;
  /** The time of the last checkpoint. */
  #checkpointMs = 0;
  /** Called when the checkpoint of the other file completes. */
  #onFree: (() => void) | null = null;

  constructor(
    fileSystem: FileSystem,
    directory: string,
    storeId: Buffer,
    fileBytes: { readonly initial: number; readonly max: number },
    life: number,
  ) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#storeId = storeId;
    this.#fileBytes = fileBytes.initial;
    this.#maxFileBytes = fileBytes.max;
    this.#life = life;
  }

  /** True once the files exist. */
  get isMade(): boolean {
    return this.#parts.length > 0;
  }

  /** True after `giveUp`. */
  get isBroken(): boolean {
    return this.#isBroken;
  }

  /** The capacity of the smaller file. */
  get fileBytes(): number {
    return Math.min(this.#parts[0]?.file.fileBytes ?? 0, this.#parts[1]?.file.fileBytes ?? 0);
  }

  /** Starts creating the files, unless an attempt is running or has just failed. */
  make(): void {
    if (performance.now() >= this.#createMs) {
      this.#making ??= this.#make();
    }
  }

  /** Disables the journal after a failed write, which leaves the file's contents unknown. */
  giveUp(): void {
    this.#isBroken = true;
  }

  /** Returns whether the flushes fit, switching to the other file if necessary. */
  makeRoom(flushCount: number, bytes: number): boolean {
    const [current, other] = this.#parts;
    if (current === undefined || this.#isBroken) {
      return false;
    }
    if (current.file.hasRoom(flushCount, bytes)) {
      return true;
    }
    if (other === undefined || other.isBusy) {
      // Checkpoints are too slow for files of this size. A slow disk gets here below `MAX_SYNCS_PER_SECOND`.
      const doubled = Math.min(this.#maxFileBytes, 2 * this.fileBytes);
      this.#fileBytes = Math.max(this.#fileBytes, doubled);
      return false;
    }
    if (other.dirty.size > 0) {
      // A log that ran out of space may be idle now, so only a new checkpoint can write out its flushes.
      if (performance.now() - this.#checkpointMs >= CHECKPOINT_RETRY_MS) {
        void this.#checkpoint(other);
      }
      return false;
    }
    other.file.begin(this.#storeId, ++this.#epoch, current.file.frameCount);
    this.#parts = [other, current];
    const nowMs = performance.now();
    if (1000 * current.dirty.size > MAX_SYNCS_PER_SECOND * (nowMs - this.#begunMs)) {
      this.#fileBytes = Math.min(this.#maxFileBytes, 2 * this.#fileBytes);
    }
    this.#begunMs = nowMs;
    void this.#checkpoint(current);
    return other.file.hasRoom(flushCount, bytes);
  }

  /** After `makeRoom` failed, calls `then` when the running checkpoint ends. Returns false if none is running. */
  awaitRoom(then: () => void): boolean {
    const isFreeSoon = !this.#isBroken && this.#parts[1]?.isBusy === true;
    this.#onFree = isFreeSoon ? then : null;
    return isFreeSoon;
  }

  /** Makes the flushes of these logs durable with one write. Call it after `makeRoom`, one call at a time. */
  append(wave: readonly Participant[], done: Done): void {
    const { file, dirty } = this.#parts[0] as JournalPart;
    for (const participant of wave) {
      dirty.add(participant);
      participant.isJournaled = true;
    }
    file.append(wave as readonly JournaledFlush[], done);
  }

  /** After `giveUp`, removes the flushes of the failed `append` from the file. */
  retract(done: Done): void {
    (this.#parts[0] as JournalPart).file.retract(done);
  }

  /** Marks a log as clean after its segment was synced. */
  settled(participant: Participant): void {
    participant.isJournaled = false;
    for (const { dirty } of this.#parts) {
      dirty.delete(participant);
    }
  }

  /** Drops the closed logs of a group whose flushes are no longer needed. */
  forget(groupId: number): void {
    for (const { dirty } of this.#parts) {
      for (const participant of dirty) {
        if (participant.groupId === groupId) {
          dirty.delete(participant);
        }
      }
    }
  }

  /** Whether a log of this group has flushes only in the journal. */
  keeps(groupId: number): boolean {
    return this.#parts.some(({ dirty }) => [...dirty].some((each) => each.groupId === groupId));
  }

  /** Removes the files, unless a log whose segment could not be synced still needs them. No write may be in flight. */
  async close(): Promise<void> {
    await this.#making;
    const parts = this.#parts;
    this.#parts = [];
    await this.#growing;
    await closeAll(
      parts.map(
        ({ file }) =>
          () =>
            file.close(),
      ),
    );
    if (this.#making !== null && parts.every(({ dirty }) => dirty.size === 0)) {
      await removeJournal(this.#fileSystem, this.#directory);
    }
  }

  /** Both files must exist before either is used. If only one fits, it is removed to free the space. */
  async #make(): Promise<void> {
    const making = await Promise.allSettled(JOURNAL_NAMES.map((name) => this.#makeFile(name)));
    const files = making.flatMap((made) => (made.status === "fulfilled" ? made.value : []));
    try {
      const failed = making.find((made) => made.status === "rejected");
      if (failed !== undefined) {
        throw failed.reason;
      }
      await this.#fileSystem.syncDirectory(this.#directory);
      const life = { id: this.#life, files: files.length };
      await writeJournalLife(this.#fileSystem, this.#directory, life);
      files[0]?.begin(this.#storeId, ++this.#epoch, 0);
      this.#begunMs = performance.now();
      this.#parts = files.map((file, i) => ({
        name: JOURNAL_NAMES[i] as string,
        file,
        dirty: new Set<Participant>(),
        isBusy: false,
      }));
    } catch (error) {
      // Without a journal each flush is synced separately, which is slower but correct.
      this.#retryLater(error);
      await this.#giveBack(files);
    }
  }

  async #makeFile(name: string): Promise<JournalFile> {
    const path = join(this.#directory, name);
    await removeIfThere(this.#fileSystem, path);
    const isLocal = this.#fileSystem === nodeFileSystem;
    const freeBytes = isLocal ? await nodeFileSystem.freeBytes?.(this.#directory) : undefined;
    // `fileBytes` is a capacity. The file is twice as large.
    if ((freeBytes ?? Infinity) < FREE_FILES * 2 * this.#fileBytes) {
      throw new Error("too little free space");
    }
    return JournalFile.create(this.#fileSystem, path, this.#fileBytes, this.#storeId);
  }

  #retryLater(error: unknown): void {
    this.#createMs = performance.now() + CREATE_RETRY_MS;
    if (!this.#hasWarned) {
      this.#hasWarned = true;
      process.emitWarning(
        `dt cannot create a journal file in ${this.#directory}: ${messageOf(error)}. ` +
          "Writes are durable, but need more syncs. It tries again every minute.",
        "StorageWarning",
      );
    }
  }

  /** Files that cannot be removed now are removed at the next start. */
  async #giveBack(files: readonly JournalFile[]): Promise<void> {
    try {
      await closeAll(files.map((file) => () => file.close()));
      await removeJournal(this.#fileSystem, this.#directory);
      this.#making = null;
    } catch {
      // The logs report disk errors on their own writes.
      this.giveUp();
    }
  }

  /** Syncs the segments whose flushes a file holds, so that it can be reused. */
  async #checkpoint(part: JournalPart): Promise<void> {
    part.isBusy = true;
    const left = [...part.dirty];
    const next = async (): Promise<void> => {
      while (left.length > 0) {
        const participant = left.pop() as Participant;
        const sync = async (): Promise<boolean> =>
          part.dirty.has(participant) && participant.checkpoint();
        if (await inBackground(this.#fileSystem, sync, part.dirty.has(participant))) {
          part.dirty.delete(participant);
        }
      }
    };
    // A log whose segment cannot be synced stays dirty, which prevents the file from being reused.
    await Promise.all(Array.from({ length: CHECKPOINT_WIDTH }, next));
    this.#checkpointMs = performance.now();
    const mayCreate = this.isMade && this.#checkpointMs >= this.#createMs;
    if (mayCreate && part.dirty.size === 0 && part.file.fileBytes < this.#fileBytes) {
      this.#growing = this.#grow(part);
      await this.#growing;
    }
    part.isBusy = false;
    const onFree = this.#onFree;
    this.#onFree = null;
    onFree?.();
  }

  /** Replaces a checkpointed file with a larger, empty one. A crash leaves either, and recovery needs neither's frames. */
  async #grow(part: JournalPart): Promise<void> {
    const smaller = part.file;
    try {
      part.file = await this.#makeFile(JOURNAL_TEMPORARY_NAME);
    } catch (error) {
      // The smaller file still works.
      this.#retryLater(error);
      return;
    }
    try {
      await smaller.close();
      const temporary = join(this.#directory, JOURNAL_TEMPORARY_NAME);
      await this.#fileSystem.rename(temporary, join(this.#directory, part.name));
      await this.#fileSystem.syncDirectory(this.#directory);
    } catch {
      // Recovery might not find the new file, so each flush is synced separately from now on.
      this.giveUp();
    }
  }
}
