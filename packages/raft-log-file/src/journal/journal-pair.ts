// Hot path: per wave of flushes. Bench: dt bench log --groups 100. No promises, but where files are begun.
import { join } from "node:path";
import { closeAll, removeIfThere } from "../fs/file-io.ts";
import type { Done, FileSystem } from "../fs/file-system.ts";
import { JOURNAL_NAMES, JournalFile, type JournaledFlush, removeJournal } from "./journal-file.ts";
import { writeJournalLife } from "./journal-life.ts";
import type { Participant } from "./participant.ts";

/** Segments synced at a time when a file is to be used again. */
const CHECKPOINT_WIDTH = 4;
/** Between two attempts, where a segment had no space. */
const CHECKPOINT_RETRY_MS = 1000;

/** A file, and the logs that need it: their segments were not synced since. */
interface JournalPart {
  readonly file: JournalFile;
  readonly dirty: Set<Participant>;
  /** Its segments are being synced. */
  isBusy: boolean;
}

/**
 * The two files of a journal, which take turns: while one is written, the segments whose flushes the other holds are
 * written and synced, and then that one is begun anew.
 */
export class JournalPair {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #storeId: Buffer;
  readonly #fileBytes: number;
  /** See `JournalLife`. */
  readonly #life: number;
  /** None until they are needed, then two; the first one is written to. */
  #parts: readonly JournalPart[] = [];
  #making: Promise<void> | null = null;
  #epoch = 0;
  #isBroken = false;
  /** When segments were last synced. */
  #checkpointMs = 0;
  /** Runs when the segments of the other file have been synced. */
  #onFree: (() => void) | null = null;

  constructor(
    fileSystem: FileSystem,
    directory: string,
    storeId: Buffer,
    fileBytes: number,
    life: number,
  ) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#storeId = storeId;
    this.#fileBytes = fileBytes;
    this.#life = life;
  }

  /** There is a file to write to. */
  get isMade(): boolean {
    return this.#parts.length > 0;
  }

  /** Nothing more goes there: the files could not be made, or `giveUp`. */
  get isBroken(): boolean {
    return this.#isBroken;
  }

  /** Begins to make the files, unless that was begun before. */
  make(): void {
    this.#making ??= this.#make();
  }

  /** After a failed write: what the file holds is not known. */
  giveUp(): void {
    this.#isBroken = true;
  }

  /** Whether so many flushes of so many bytes together fit, after a change to the other file where it needs one. */
  makeRoom(flushCount: number, bytes: number): boolean {
    const [current, other] = this.#parts;
    if (current === undefined || this.#isBroken) {
      return false;
    }
    if (current.file.hasRoom(flushCount, bytes)) {
      return true;
    }
    if (other === undefined || other.isBusy) {
      return false;
    }
    if (other.dirty.size > 0) {
      // A log that found no space may be idle since: nobody else brings its flushes to its segment.
      if (performance.now() - this.#checkpointMs >= CHECKPOINT_RETRY_MS) {
        this.#checkpoint(other);
      }
      return false;
    }
    other.file.begin(this.#storeId, ++this.#epoch, current.file.frameCount);
    this.#parts = [other, current];
    this.#checkpoint(current);
    return other.file.hasRoom(flushCount, bytes);
  }

  /** After `makeRoom` found none: calls `then` when the other file can perhaps be used again; false when nothing is done for that. */
  awaitRoom(then: () => void): boolean {
    const isFreeSoon = !this.#isBroken && this.#parts[1]?.isBusy === true;
    this.#onFree = isFreeSoon ? then : null;
    return isFreeSoon;
  }

  /** Makes the flushes of these logs durable with one write. After `makeRoom`, one call at a time. */
  append(wave: readonly Participant[], done: Done): void {
    const { file, dirty } = this.#parts[0] as JournalPart;
    const groupIds: number[] = [];
    const flushes: JournaledFlush[] = [];
    for (const participant of wave) {
      dirty.add(participant);
      participant.isJournaled = true;
      groupIds.push(participant.groupId);
      flushes.push(participant.flush as JournaledFlush);
    }
    file.append(groupIds, flushes, done);
  }

  /** After `giveUp`: takes the flushes of the last `append`, which failed, out of the file. */
  retract(done: Done): void {
    (this.#parts[0] as JournalPart).file.retract(done);
  }

  /** Takes a log whose segment has been synced off the lists. */
  settled(participant: Participant): void {
    participant.isJournaled = false;
    for (const { dirty } of this.#parts) {
      dirty.delete(participant);
    }
  }

  /** Takes the closed logs of a group off the lists: nobody needs their flushes. */
  forget(groupId: number): void {
    for (const { dirty } of this.#parts) {
      for (const participant of dirty) {
        if (participant.groupId === groupId) {
          dirty.delete(participant);
        }
      }
    }
  }

  /** A log of this group is on the lists. */
  keeps(groupId: number): boolean {
    return this.#parts.some(({ dirty }) => [...dirty].some((each) => each.groupId === groupId));
  }

  /** Removes the files, unless a log whose segment could not be synced needs what they hold. Nothing is being written. */
  async close(): Promise<void> {
    await this.#making;
    const parts = this.#parts;
    this.#parts = [];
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

  /** None is used before both are there: where only one finds room, it gives that back to the logs. */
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
      this.#parts = files.map((file) => ({ file, dirty: new Set<Participant>(), isBusy: false }));
    } catch {
      // Without a journal each flush is synced by itself, which is slower and not wrong.
      this.#isBroken = true;
      await this.#giveBack(files);
    }
  }

  async #makeFile(name: string): Promise<JournalFile> {
    const path = join(this.#directory, name);
    await removeIfThere(this.#fileSystem, path);
    return JournalFile.create(this.#fileSystem, path, this.#fileBytes, this.#storeId);
  }

  /** What cannot be removed now is at the next start. */
  async #giveBack(files: readonly JournalFile[]): Promise<void> {
    try {
      await closeAll(files.map((file) => () => file.close()));
      await removeJournal(this.#fileSystem, this.#directory);
    } catch {
      // The disk has said why to whoever writes.
    }
  }

  /** Syncs the segments whose flushes a file holds, so that it can be used again. */
  #checkpoint(part: JournalPart): void {
    part.isBusy = true;
    const left = [...part.dirty];
    const next = async (): Promise<void> => {
      for (let participant = left.pop(); participant !== undefined; participant = left.pop()) {
        if (part.dirty.has(participant) && (await participant.checkpoint())) {
          part.dirty.delete(participant);
        }
      }
    };
    // A log whose segment cannot be synced stays on the list: the file is kept for it, and not used again before it can.
    void Promise.all(Array.from({ length: CHECKPOINT_WIDTH }, next)).then(() => {
      part.isBusy = false;
      this.#checkpointMs = performance.now();
      const onFree = this.#onFree;
      this.#onFree = null;
      onFree?.();
    });
  }
}
