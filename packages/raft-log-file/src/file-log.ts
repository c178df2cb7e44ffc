import { bisect } from "@dt/codec/internal";
import type { DamagedRange, EntryBatch, LogState, RaftLog, RemovedEnd, Write } from "@dt/raft";
import type { LogCounters } from "./append/log-counters.ts";
import { importBundledFile, readBundled, removeBundled } from "./bundles/bundled-file.ts";
import type { StatusFile } from "./directory/status-file.ts";
import { closeAll } from "./fs/file-io.ts";
import type { FileSystem } from "./fs/file-system.ts";
import type { LogIdentity } from "./format/log-identity.ts";
import { LogError } from "./log-error.ts";
import { type LogParts, openParts } from "./log-parts.ts";
import { nodeFileSystem } from "./fs/node-file-system.ts";
import {
  type FileLogOptions,
  resolveFileLogOptions,
  type ResolvedFileLogOptions,
} from "./options.ts";
import { firstIndexAtOrAfter } from "./read/log-reader.ts";
import { scrubSegment } from "./read/scrub-segment.ts";
import { DamagedLog } from "./recover/damaged-log.ts";
import { openLog, type RecoveryReport } from "./recover/open-log.ts";
import { removeLog } from "./recover/remove-log.ts";
import type { LogClock } from "./segment/head-dropper.ts";
import type { Segment } from "./segment/segment.ts";
import { SegmentList } from "./segment/segment-list.ts";
import { type LostEnd, readMark, removeMark } from "./journal/damage-mark.ts";
import type { SharedJournal } from "./journal/shared-journal.ts";
import { backgroundOf } from "./fs/background.ts";

/** The directory and identity of a log. */
export interface FileLogLocation extends LogIdentity {
  /** The group's own directory, `<data>/<group id>`. */
  readonly directory: string;
}

const SYSTEM_CLOCK: LogClock = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
};

/**
 * A raft group's log, stored in segment files. docs/internals/log-format.md describes the layout
 * and the order of writes.
 */
export class FileLog implements RaftLog {
  readonly keepsNoBatches = true;
  readonly #location: FileLogLocation;
  readonly #options: ResolvedFileLogOptions;
  readonly #fileSystem: FileSystem;
  readonly #clock: LogClock;
  readonly #journal: SharedJournal | null;
  #opening: Promise<LogState> | null = null;
  #closing: Promise<void> | null = null;
  #removing: Promise<void> | null = null;
  #isClosed = false;
  #parts: LogParts | null = null;
  #recovery: RecoveryReport | null = null;
  /** Set while entries are missing. */
  #damaged: DamagedLog | null = null;
  #repairing: Promise<LogState> | null = null;
  #lostEnd: LostEnd | null = null;
  #skippedIndex = 0;
  /** See `RaftLog.skippedDamage`. @internal */
  skippedDamage: readonly DamagedRange[] = [];
  /** The group's incarnation. Undefined accepts the stored one. */
  #incarnation: number | undefined;
  #givenVoters: readonly number[] | null = null;

  constructor(
    location: FileLogLocation,
    options: FileLogOptions = {},
    fileSystem: FileSystem = nodeFileSystem,
    clock: LogClock = SYSTEM_CLOCK,
    journal: SharedJournal | null = null,
  ) {
    this.#location = location;
    this.#options = resolveFileLogOptions(options);
    this.#fileSystem = fileSystem;
    this.#clock = clock;
    this.#journal = journal;
  }

  /** The result of recovery, or null before `open`. */
  get recovery(): RecoveryReport | null {
    return this.#recovery;
  }

  /** The log's counters, or null before it is open. */
  get counters(): Readonly<LogCounters> | null {
    return this.#parts?.counters ?? null;
  }

  /** True once `close` has finished; false while the log is being removed. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Recovers the stored entries and makes them durable. Call it once per instance.
   *
   * Acknowledged entries that cannot be read are reported in `LogState.damaged`. The files are then
   * unchanged, the log can be read and repaired, and writes fail with DT_LOG_CORRUPT.
   *
   * Rejects without changing anything with DT_LOG_FORMAT, DT_LOG_FOREIGN_FILE, or DT_LOG_CORRUPT for corruption of
   * unknown extent. Rejects with DT_LOG_POISONED if an earlier instance left flushes in the journal, until the
   * data directory is reopened. Rejects with the system error if the directory is unusable.
   */
  open(): Promise<LogState> {
    if (this.#opening !== null || this.#closing !== null) {
      return Promise.reject(this.#closed());
    }
    this.#opening = this.#open();
    return this.#opening;
  }

  /** See `RaftLog.setIncarnation`. */
  setIncarnation(incarnation: number): void {
    this.#incarnation = incarnation;
  }

  /** See `RaftLog.setInitialVoters`. @internal */
  setInitialVoters(voters: readonly number[]): void {
    this.#givenVoters = voters;
  }

  /** See `RaftLog.initialVoters`. @internal */
  get initialVoters(): readonly number[] | null {
    const { status } = this.#parts ?? this.#damaged ?? {};
    return this.#givenVoters && (status?.status.initialVoters ?? null);
  }

  /** See `RaftLog.repair`. Calls must not overlap. Also rejects with the errors of `open`. */
  repair(batches: readonly EntryBatch[]): Promise<LogState> {
    if (this.#damaged === null || this.#closing !== null) {
      return Promise.reject(this.#closed());
    }
    this.#repairing = this.#repair(this.#damaged, batches);
    return this.#repairing;
  }

  /** See `RaftLog.skipDamage`. @internal */
  skipDamage(range: DamagedRange): Promise<LogState> {
    this.#damaged?.skip(range);
    this.#skippedIndex = Math.max(this.#skippedIndex, range.lastIndex);
    return this.repair([]);
  }

  /** See `RaftLog.scrub`. @internal */
  async *scrub(
    firstIndex: number,
    lastIndex: number,
    onRepaired?: (file: string) => void,
  ): AsyncGenerator<number | DamagedRange> {
    const parts = this.#parts;
    for (const segment of parts?.segments.all ?? []) {
      const isLive = (): boolean =>
        this.#closing === null && parts?.segments.all.includes(segment) === true;
      const isWanted = segment.nextIndex > firstIndex && segment.header.firstIndex <= lastIndex;
      if (parts !== null && isWanted && isLive()) {
        const scan = scrubSegment(
          backgroundOf(this.#fileSystem),
          parts,
          segment,
          isLive,
          onRepaired,
        );
        for await (const found of scan) {
          yield typeof found === "number" ? found : { ...rangeOf(found), cause: found.cause };
        }
      }
    }
  }

  /** See `RaftLog.reportAtOpen`. @internal */
  reportAtOpen({ firstIndex }: DamagedRange): void {
    const segment = this.#parts?.segments.holding(firstIndex);
    if (segment?.isCorrupt === false && this.#closing === null) {
      segment.isCorrupt = true;
      segment.isHinted = false;
      this.#parts?.hints.remove(segment);
    }
  }

  /** See `RaftLog.cutDamage`. Also rejects with the errors of `open`. */
  cutDamage(): Promise<LogState> {
    if (this.#damaged === null || this.#closing !== null) {
      return Promise.reject(this.#closed());
    }
    this.#repairing = this.#cut(this.#damaged);
    return this.#repairing;
  }

  /**
   * The location at which an unknown number of possibly acknowledged entries were lost after the last entry, or null
   * if the log is complete. The member must consult its peers before it votes or acknowledges entries.
   */
  get lostEnd(): LostEnd | null {
    return this.#lostEnd;
  }

  /** Durably clears `lostEnd`, once the log is complete again or the missing entries have been given up. */
  async confirmEnd(): Promise<void> {
    const { status } = this.#parts ?? this.#damaged ?? {};
    await removeMark(this.#fileSystem, this.#location.directory, status);
    this.#lostEnd = null;
  }

  write(write: Write, done: (error: Error | null) => void): void {
    if (this.#parts === null || this.#closing !== null) {
      const rejection = this.#damaged?.error ?? this.#closed();
      queueMicrotask(() => done(rejection));
    } else {
      this.#parts.appender.write(write, done);
    }
  }

  read(firstIndex: number, lastIndex: number, maxBytes: number): Promise<EntryBatch[]> {
    const { reader } = this.#parts ?? this.#damaged ?? {};
    return reader === undefined || this.#closing !== null
      ? Promise.reject(this.#closed())
      : reader.read(firstIndex, lastIndex, maxBytes);
  }

  get firstIndex(): number {
    return (this.#parts ?? this.#damaged)?.segments.firstIndex ?? 1;
  }

  termAt(index: number): number | null {
    return (this.#parts ?? this.#damaged)?.segments.termAt(index) ?? null;
  }

  firstIndexAtOrAfter(timestampMs: number): Promise<number> {
    return this.#parts === null || this.#closing !== null
      ? Promise.reject(this.#closed())
      : firstIndexAtOrAfter(this.#parts.segments, this.#parts.reader, timestampMs);
  }

  dropHead(beforeIndex: number): void {
    this.#parts?.head.allow(beforeIndex);
  }

  /** See `RaftLog.segmentStart`. */
  segmentStart(index: number): number {
    const all = this.#parts?.segments.all ?? [];
    const count = bisect(0, all.length, (at) => (all[at] as Segment).header.firstIndex <= index);
    return all[Math.max(0, count - 1)]?.header.firstIndex ?? index;
  }

  /**
   * Starts a new segment with the next write, so that `dropHead` can drop all entries before it. From then on the log keeps
   * no files for later segments, because it may never fill them. @internal
   */
  roll(): void {
    this.#parts?.writer.roll();
    this.#parts?.head.stopReuse();
  }

  /** Closes the log. Also waits for a removal in progress. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#removing?.catch(() => {}) ?? this.#closing;
  }

  /**
   * See `RaftLog.remove`. Also removes the group's snapshots, and works for a log that cannot be opened.
   * Rejects with DT_LOG_IN_USE unless the log is closed, and with DT_LOG_CORRUPT, without changing
   * anything, if term and vote are lost. After a system error, the log may have been removed.
   */
  remove(isOnly = false, leaderEnd?: RemovedEnd): Promise<void> {
    if (!this.#isClosed && this.#removing === null) {
      return Promise.reject(this.inUse());
    }
    this.#removing ??= this.#remove(isOnly, leaderEnd);
    return this.#removing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * True if an earlier instance was closed with acknowledged entries only in the journal. Reopening
   * the directory recovers them.
   */
  protected isIncomplete(): boolean {
    return this.#journal?.keeps(this.#location.groupId) === true;
  }

  protected inUse(): LogError {
    const { directory } = this.#location;
    return new LogError({ code: "DT_LOG_IN_USE", directory, pid: process.pid });
  }

  async #remove(isOnly: boolean, leaderEnd?: RemovedEnd): Promise<void> {
    const { directory, groupId, storeId } = this.#location;
    this.#isClosed = false;
    try {
      const identity = { groupId, storeId };
      const isBundled = (await readBundled(this.#fileSystem, directory)) !== null;
      const last = this.#lostEnd === null ? this.#parts?.segments.last : undefined;
      const end = last && { index: last.nextIndex - 1, term: last.lastTerm };
      const known = { isOnly, end, leaderEnd, isComplete: !isBundled && !this.isIncomplete() };
      await removeLog(backgroundOf(this.#fileSystem), directory, identity, this.#options, known);
      this.#journal?.forget(groupId);
      if (isBundled) {
        await removeBundled(this.#fileSystem, directory);
      }
    } finally {
      this.#isClosed = true;
      this.#removing = null;
    }
  }

  async #open(): Promise<LogState> {
    const { directory, groupId, storeId } = this.#location;
    if (this.isIncomplete()) {
      throw new LogError({ code: "DT_LOG_POISONED", file: directory, operation: "sync" });
    }
    const identity: LogIdentity = { groupId, storeId };
    const fileSystem = this.#fileSystem;
    const use = {
      journalLife: this.#journal?.life ?? 0,
      incarnation: this.#incarnation,
      initialVoters: this.#givenVoters,
      skippedIndex: this.#skippedIndex,
    };
    await importBundledFile(fileSystem, directory, identity);
    const opened = await openLog(backgroundOf(fileSystem), directory, identity, this.#options, use);
    const mark = await readMark(fileSystem, directory);
    this.#lostEnd = mark === null ? null : { file: mark.file, offset: mark.offset };
    this.#recovery = opened.report;
    this.skippedDamage = opened.skipped.map(rangeOf);
    if (opened.damaged.length > 0) {
      this.#damaged = new DamagedLog(fileSystem, opened, this.#options.readerFiles);
      return this.#stateOf(opened.status, this.#damaged.segments, opened.damaged);
    }
    const { status } = opened;
    // Elections and flushes wait for the status of an open log.
    status.fileSystem = fileSystem;
    const segments = new SegmentList(opened.segments);
    const shared = { clock: this.#clock, journal: this.#journal };
    const context = { ...this.#location, fileSystem, ...shared };
    try {
      this.#parts = await openParts(context, this.#options, segments, status);
    } catch (error) {
      await status.close();
      throw error;
    }
    for (const segment of segments.all) {
      if (segment !== segments.last && !segment.isHinted) {
        this.#parts.hints.write(segment);
      }
    }
    return this.#stateOf(status, segments);
  }

  async #cut(damaged: DamagedLog): Promise<LogState> {
    await damaged.cut();
    this.#damaged = null;
    return this.#open();
  }

  async #repair(damaged: DamagedLog, batches: readonly EntryBatch[]): Promise<LogState> {
    if (await damaged.fill(batches)) {
      this.#damaged = null;
      return this.#open();
    }
    return this.#stateOf(damaged.status, damaged.segments, damaged.ranges);
  }

  async #close(): Promise<void> {
    await this.#opening?.catch(() => {}); // The caller of `open` received the error.
    await this.#repairing?.catch(() => {}); // So did the caller of `repair`.
    const { head, appender, writer, hints, files, status } = this.#parts ?? {};
    if (status !== undefined) {
      status.fileSystem = backgroundOf(this.#fileSystem);
    }
    await closeAll([
      async () => this.#damaged?.close(),
      async () => head?.close(),
      async () => appender?.drain(),
      async () => writer?.close(),
      async () => hints?.close(),
      async () => files?.close(),
      async () => status?.close(),
    ]).finally(() => {
      this.#isClosed = true;
    });
  }

  #stateOf(
    { status: { hardState, removedEnd } }: StatusFile,
    segments: SegmentList,
    damaged: readonly DamagedRange[] = [],
  ): LogState {
    const first = (segments.all[0] as Segment).header;
    // A log without syncs may lose committed entries, so the end of a removed log must not block the group.
    const isBound = removedEnd.term > 0 && this.#options.durability !== "os";
    return {
      hardState,
      firstIndex: first.firstIndex,
      lastIndex: segments.nextIndex - 1,
      lastChain: segments.last.lastChain,
      termRuns: segments.termRuns(),
      prevIndex: first.firstIndex - 1,
      prevTerm: first.prevTerm,
      prevChain: first.prevChain,
      configs: segments.configs(),
      ...(damaged.length > 0 ? { damaged: damaged.map(rangeOf) } : {}),
      ...(isBound ? { removedEnd } : {}),
    };
  }

  #closed(): LogError {
    return new LogError({ code: "DT_LOG_CLOSED", directory: this.#location.directory });
  }
}

function rangeOf(damage: DamagedRange): DamagedRange {
  const { firstIndex, lastIndex, prevTerm, prevChain, chain, file, offset, reason } = damage;
  return { firstIndex, lastIndex, prevTerm, prevChain, chain, file, offset, reason };
}
