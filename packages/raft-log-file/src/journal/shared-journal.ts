// Hot path: per flush. Bench: dt bench log --groups 100. No promises.
//
// When 3 small or 16 larger flushes are being synced at once, flushes of up to 64 KiB go to the journal. Sharing ends after
// 32 smaller batches in a row. Each log writes its journaled flushes to its segment in chunks of up to 128 KiB.
//
// Costs:
// - Journaled data is written twice and buffered in memory.
// - A flush waits for the batch before its own. Overlapping batches would make a torn frame look like corruption.
// - Half of each file is a reserve for replay on a full disk.
// - Flushes wait if a file fills before the other's segments are synced.
// - Failures are shared. A failed journal sync fails the whole batch and disables the journal. If both copies of a synced
//   frame's header are corrupt, the directory is rejected.
// - If a segment's write or sync fails, the journal is kept, and that log cannot open until the directory is reopened. A
//   full disk only makes the log reject writes until space is available.
//
// Rejected alternatives:
// - More I/O threads, or `O_DSYNC` on each segment. Both still need one disk flush per group.
// - One log file for all groups. It needs its own format, recovery and garbage collection, because an idle group pins data
//   that busy groups wrote.
//
// `io_uring` or `syncfs` in Node.js would justify revisiting this decision. On disks with cheap syncs, raise `hotFlushes`.
import { randomInt } from "node:crypto";
import type { FileSystem } from "../fs/file-system.ts";
import { JOURNAL_BLOCK_BYTES, journalFrameBytes } from "../format/journal-format.ts";
import type { FlushSync, WrittenFlush } from "./flush-sync.ts";
import { isOutOfSpace } from "../log-error.ts";
import { JournalPair } from "./journal-pair.ts";
import { type FlushJournal, Participant } from "./participant.ts";

export interface SharedJournalOptions {
  /** Flushes share a sync once this many are waiting or being synced at the same time. */
  readonly hotFlushes: number;
  /**
   * Delays the creation of the files, so that a few coincidences take no disk space. Each flush that reaches
   * `hotFlushes` counts the flushes in flight, until the total is this large. Default 0.
   */
  readonly createAfter?: number;
  /**
   * Sharing n flushes also needs an average size of at most n² times this. For a few large flushes,
   * the second write costs more than their own syncs. Default: no such condition.
   */
  readonly sizeFactor?: number;
  /**
   * How many smaller batches still use the journal after a large one. Default: none. Under load, small batches occur
   * between large ones, and leaving the journal would make every log write out its tail buffer separately.
   */
  readonly smallWaves?: number;
  /** The capacity of each of the two files. Each takes twice this on disk. */
  readonly fileBytes: number;
  /** The capacity at first. It grows to `fileBytes` as the write rate requires. Default: `fileBytes`. */
  readonly initialFileBytes?: number;
}

const DEFAULT_JOURNAL_OPTIONS: SharedJournalOptions = {
  hotFlushes: 3,
  createAfter: 128,
  sizeFactor: 256,
  smallWaves: 32,
  fileBytes: 32 << 20,
  initialFileBytes: 4 << 20,
};

/** Larger flushes are limited by disk throughput, which the journal would halve. */
const MAX_FLUSH_BYTES = 64 << 10;
/** A batch of this size fits into a file of the default initial capacity. */
const MAX_WAVE_BYTES = 2 << 20;

/**
 * Makes the flushes of many logs durable with one sync. A batch of flushes (a wave) goes to the journal in one
 * durable write (`JournalPair`). Each log keeps its flushes in memory and writes them to its segment later, in
 * bulk. After a crash, `replayJournal` copies them to the segments before any log is opened. While few flushes are
 * concurrent, each is synced in its own segment and the journal is not created or used.
 */
export class SharedJournal implements FlushJournal {
  /** The random journal id of this process. See `JournalLife`. */
  readonly life: number = randomInt(1, 2 ** 47);
  readonly #options: SharedJournalOptions;
  /** Created on first use. */
  readonly #files: JournalPair;
  #isClosed = false;
  #waiting: Participant[] = [];
  /** The participants of the batch that is being written. */
  #wave: Participant[] = [];
  #directCount = 0;
  /** See `createAfter`. */
  #contention = 0;
  /** The moving average of the size of a flush, up to `MAX_FLUSH_BYTES`. */
  #averageBytes = 0;
  #isHot = false;
  #smallWavesLeft = 0;
  #isPumpDue = false;
  /** Running totals of flushes whose write has started and has completed. */
  #expectedCount = 0;
  #writtenCount = 0;
  /** The next batch waits until `#writtenCount` reaches this, so that it includes the flushes that were in flight. */
  #waveTarget = 0;
  #onIdle: (() => void) | null = null;

  constructor(
    fileSystem: FileSystem,
    directory: string,
    storeId: Buffer,
    options: SharedJournalOptions = DEFAULT_JOURNAL_OPTIONS,
  ) {
    this.#options = options;
    const { fileBytes: max, initialFileBytes: initial = max } = options;
    this.#files = new JournalPair(fileSystem, directory, storeId, { initial, max }, this.life);
  }

  /** True while flushes share syncs. */
  get isHot(): boolean {
    return this.#isHot;
  }

  /** The number of batches written. Each is one sync. */
  waves = 0;
  /** The number of flushes in those batches. */
  sharedFlushes = 0;

  /**
   * Returns the sync strategy for one log. `onBroken` is called if its segment later fails to sync,
   * and the log must then reject all writes.
   */
  participant(groupId: number, onBroken: (error: Error) => void): FlushSync {
    return new Participant(this, groupId, onBroken);
  }

  /** Waits for writes in flight and removes the files. All logs must be closed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#wave.length > 0 || this.#directCount > 0) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve;
      });
    }
    await this.#files.close();
  }

  /** Returns whether a flush may be written and synced directly, and counts it if so. */
  beginDirect(bytes: number): boolean {
    const isSmall = bytes <= MAX_FLUSH_BYTES;
    if (isSmall && !this.#files.isBroken && (this.#isHot || this.#wave.length > 0)) {
      return false;
    }
    this.#directCount++;
    this.#recordSize(bytes);
    if (isSmall && this.#isContended(this.#directCount)) {
      this.#heat();
    }
    return true;
  }

  endDirect(): void {
    this.#directCount--;
    this.#notifyIdle();
  }

  expect(): void {
    this.#expectedCount++;
  }

  forgo(): void {
    this.#writtenCount++;
    this.#pumpSoon();
  }

  /** Makes the participant's flush durable. */
  submit(participant: Participant): void {
    this.#writtenCount++;
    const { bytes } = participant.flush as WrittenFlush;
    this.#recordSize(bytes?.length ?? Infinity);
    const isSmall = bytes !== null && bytes.length <= MAX_FLUSH_BYTES;
    if (!isSmall || this.#files.isBroken) {
      this.#syncDirectly(participant);
    } else if (this.#isHot || this.#wave.length > 0) {
      this.#waiting.push(participant);
    } else {
      this.#syncDirectly(participant);
      if (this.#isContended(this.#directCount)) {
        this.#heat();
      }
    }
    this.#pumpSoon();
  }

  /** Whether a group has flushes only in the journal. */
  keeps(groupId: number): boolean {
    return this.#files.keeps(groupId);
  }

  /** Discards the flushes of a group whose log was removed. */
  forget(groupId: number): void {
    this.#files.forget(groupId);
  }

  /** Marks a log as clean after its segment was synced. */
  settled(participant: Participant): void {
    this.#files.settled(participant);
  }

  #recordSize(bytes: number): void {
    this.#averageBytes += (Math.min(bytes, MAX_FLUSH_BYTES) - this.#averageBytes) / 16;
  }

  #isContended(flushes: number): boolean {
    const { hotFlushes, sizeFactor = Infinity } = this.#options;
    return flushes >= hotFlushes && flushes ** 2 * sizeFactor >= this.#averageBytes;
  }

  #heat(): void {
    if (this.#files.isMade) {
      this.#isHot = !this.#files.isBroken;
    } else if (!this.#isClosed) {
      this.#contention += this.#directCount;
      if (this.#contention >= (this.#options.createAfter ?? 0)) {
        this.#files.make();
      }
    }
  }

  /** Schedules a batch that includes the flushes of this event loop turn and those in flight. */
  #pumpSoon(): void {
    const isDue = this.#waiting.length > 0 && this.#writtenCount >= this.#waveTarget;
    if (isDue && !this.#isPumpDue && this.#wave.length === 0) {
      this.#isPumpDue = true;
      setImmediate(this.#pump);
    }
  }

  readonly #onRoom = (): void => this.#pumpSoon();
  readonly #pump = (): void => {
    this.#isPumpDue = false;
    if (this.#wave.length > 0 || this.#waiting.length === 0) {
      return;
    }
    const { smallWaves = 0 } = this.#options;
    const isLarge = this.#isContended(this.#waiting.length + this.#directCount);
    const isMany = isLarge || this.#smallWavesLeft > 0;
    this.#smallWavesLeft = isLarge ? smallWaves : Math.max(0, this.#smallWavesLeft - 1);
    const { count, bytes } = this.#nextWave();
    // A batch that fits into neither file would make them alternate forever.
    const fits = JOURNAL_BLOCK_BYTES + journalFrameBytes(count, bytes) <= this.#files.fileBytes;
    if (isMany && fits && this.#files.makeRoom(count, bytes)) {
      this.#writeWave(count);
      return;
    }
    if (isMany && fits && this.#files.awaitRoom(this.#onRoom)) {
      // Wait, because direct syncs would delay the checkpoint that the journal is waiting for.
      return;
    }
    this.#isHot = false;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const participant of waiting) {
      this.#syncDirectly(participant);
    }
  };

  /** Returns as many waiting flushes as fit into one batch. */
  #nextWave(): { readonly count: number; readonly bytes: number } {
    let bytes = 0;
    let count = 0;
    for (const { flush } of this.#waiting) {
      const next = bytes + (flush?.bytes?.length ?? 0);
      if (count > 0 && next > MAX_WAVE_BYTES) {
        break;
      }
      bytes = next;
      count++;
    }
    return { count, bytes };
  }

  #writeWave(count: number): void {
    this.#wave = this.#waiting.slice(0, count);
    this.#waiting = this.#waiting.slice(count);
    this.#isHot = true;
    this.waves++;
    this.sharedFlushes += count;
    this.#files.append(this.#wave, this.#onWave);
  }

  readonly #onWave = (error: Error | null): void => {
    const wave = this.#wave;
    this.#wave = [];
    this.#isPumpDue = true; // Hold the next batch until all of these logs have started their next flush.
    if (error === null) {
      this.#finish(wave, null);
    } else {
      this.#files.giveUp();
      this.#isHot = false;
      if (isOutOfSpace(error)) {
        // Once retracted from the journal, the flushes can be rejected if their segments have no space either.
        this.#files.retract((doubt) => {
          for (const participant of wave) {
            this.#syncDirectly(participant, doubt);
          }
        });
      } else {
        this.#finish(wave, error);
      }
    }
    // The logs that just completed have started their next flush, which joins the waiting batch.
    this.#waveTarget = this.#expectedCount;
    this.#isPumpDue = false;
    // If most of them are waiting again, write now, while the reports produce the entries for the following batch.
    const isMost = this.#waiting.length * 2 >= wave.length;
    const isHot = this.#waiting.length >= this.#options.hotFlushes;
    if (isMost && isHot && this.#writtenCount >= this.#waveTarget) {
      this.#pump();
    } else {
      this.#pumpSoon();
    }
    this.#notifyIdle();
  };

  #finish(wave: readonly Participant[], error: Error | null): void {
    for (const participant of wave) {
      participant.finish(error);
    }
  }

  /** `journalError` means that the journal may still hold the flush, so it can no longer be rejected cleanly. */
  #syncDirectly(participant: Participant, journalError: Error | null = null): void {
    this.#directCount++;
    (participant.flush as WrittenFlush).file.sync((error) => {
      this.#directCount--;
      participant.synced(error);
      const isDoubtful = error !== null && journalError !== null;
      participant.finish(
        isDoubtful
          ? new Error("the flush failed in both the journal and the segment", { cause: error })
          : error,
      );
      this.#notifyIdle();
    });
  }

  #notifyIdle(): void {
    if (this.#wave.length === 0 && this.#directCount === 0) {
      this.#onIdle?.();
    }
  }
}
