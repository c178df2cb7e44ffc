// Hot path: per flush. Bench: dt bench log --groups 100.
import { syncFile } from "../fs/file-io.ts";
import { isOutOfSpace } from "../log-error.ts";
import type { FlushSync, Synced, SyncListener, WrittenFlush } from "./flush-sync.ts";

/** What a participant requires of its journal. */
export interface FlushJournal {
  readonly isHot: boolean;
  beginDirect(bytes: number): boolean;
  endDirect(): void;
  expect(): void;
  forgo(): void;
  /** Makes the participant's `flush` durable and then calls its `finish`. */
  submit(participant: Participant): void;
  /** The participant's segment was synced, so it no longer depends on the journal. */
  settled(participant: Participant): void;
}

/** One log's handle on a shared journal. */
export class Participant implements FlushSync {
  readonly groupId: number;
  readonly #journal: FlushJournal;
  readonly #onBroken: (error: Error) => void;
  flush: WrittenFlush | null = null;
  #listener: SyncListener | null = null;
  /** Some of its flushes are only in the journal. */
  isJournaled = false;
  /** A sync of its segment failed. A later successful sync does not prove that the segment has the data. */
  #isBroken = false;
  /** Its segment is about to be closed. */
  #hasLeft = false;
  /** The segment of the last flush. */
  #file: Synced | null = null;
  #syncing: Promise<unknown> = Promise.resolve();

  constructor(journal: FlushJournal, groupId: number, onBroken: (error: Error) => void) {
    this.#journal = journal;
    this.groupId = groupId;
    this.#onBroken = onBroken;
  }

  get isShared(): boolean {
    return this.#journal.isHot;
  }

  /** A direct write syncs only its own bytes, so it is not allowed while earlier flushes are only in the journal. */
  begin(bytes: number): boolean {
    return !this.isJournaled && this.#journal.beginDirect(bytes);
  }

  ended(): void {
    this.#journal.endDirect();
  }

  expect(): void {
    this.#journal.expect();
  }

  forgo(): void {
    this.#journal.forgo();
  }

  sync(flush: WrittenFlush, listener: SyncListener): void {
    this.flush = flush;
    this.#listener = listener;
    this.#file = flush.file;
    this.#journal.submit(this);
  }

  async settle(): Promise<void> {
    await this.#syncing;
    if (this.isJournaled && this.#file !== null) {
      await syncFile(this.#file);
      if (this.#isBroken) {
        throw new Error("an earlier sync of the segment failed");
      }
      this.#journal.settled(this);
    }
    this.#file = null;
  }

  async leave(): Promise<void> {
    this.#hasLeft = true;
    // If this fails, the journal keeps the data and the next open of the directory replays it.
    await this.settle().catch(() => {});
  }

  /** Records the result of a direct sync of the segment, which covers all earlier flushes. */
  synced(error: Error | null): void {
    if (error !== null) {
      this.#isBroken ||= !isOutOfSpace(error);
    } else if (this.isJournaled && !this.#isBroken) {
      this.#journal.settled(this);
    }
  }

  /** Reports the outcome of the flush. */
  finish(error: Error | null): void {
    this.flush = null;
    this.#listener?.onSynced(error);
  }

  /**
   * Syncs the segment. Returns false if that fails or is no longer possible. The log is notified of
   * a permanent failure.
   */
  async checkpoint(): Promise<boolean> {
    const file = this.#file;
    if (this.#hasLeft || this.#isBroken) {
      return false;
    }
    if (file === null) {
      return true;
    }
    const syncing = syncFile(file);
    this.#syncing = syncing.catch(() => {}); // Reported to the log below.
    try {
      await syncing;
      return true;
    } catch (error) {
      // If the disk is full, the data stays in the journal and in memory until a later flush finds space.
      if (!isOutOfSpace(error as Error)) {
        this.#isBroken = true;
        this.#onBroken(error as Error);
      }
      return false;
    }
  }
}
