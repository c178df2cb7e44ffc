import { join } from "node:path";
import { unlessMissing } from "@dt/codec/internal";
import { listSegments, segmentsPath, statusPath } from "../directory/log-directory.ts";
import { readStatus } from "../directory/status-file.ts";
import type { FileSystem } from "../fs/file-system.ts";
import type { StatusSlot } from "../format/status-slot.ts";
import { LogError, type LogFault } from "../log-error.ts";
import { corrupt } from "../recover/recover-segment.ts";
import { readSegmentHeader, resolve } from "../recover/recovery.ts";
import type { Segment } from "../segment/segment.ts";
import { markError, readMark } from "../journal/damage-mark.ts";

/** What a group's log must contain according to its status. Read before the log is scanned. */
export class ExpectedLog {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  /** Null if the status is missing or corrupt. */
  readonly #slot: StatusSlot | null;
  readonly #fault: LogFault | null;

  private constructor(
    fileSystem: FileSystem,
    directory: string,
    slot: StatusSlot | null,
    fault: LogFault | null,
  ) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#slot = slot;
    this.#fault = fault;
  }

  static async of(fileSystem: FileSystem, directory: string): Promise<ExpectedLog> {
    try {
      const mark = await readMark(fileSystem, directory);
      if (mark !== null) {
        throw markError(mark);
      }
      return new ExpectedLog(fileSystem, directory, await slotOf(fileSystem, directory), null);
    } catch (error) {
      if (error instanceof LogError) {
        return new ExpectedLog(fileSystem, directory, null, error.fault);
      }
      throw error;
    }
  }

  /** Only the term and the vote remain. */
  get isRemoved(): boolean {
    return this.#slot?.status.isRemoved === true;
  }

  /** A lower bound, or 0 if unknown. */
  get commitIndex(): number {
    return this.#slot?.status.hardState.commitIndex ?? 0;
  }

  /**
   * Returns the fault for missing entries, or null. The log was read without errors up to
   * `lastIndex`, which is 0 if it is empty.
   */
  async missing(
    lastIndex: number,
    mayBeInJournal: () => Promise<boolean>,
  ): Promise<LogFault | null> {
    if (this.#fault !== null) {
      return this.#fault;
    }
    const missing = await this.#missing(lastIndex, mayBeInJournal);
    // A running node may have changed its status, and with it the expected entries.
    const now = missing === null ? null : await slotOf(this.#fileSystem, this.#directory);
    return missing !== null && now?.sequence === this.#slot?.sequence ? missing.fault : null;
  }

  async #missing(
    lastRead: number,
    mayBeInJournal: () => Promise<boolean>,
  ): Promise<LogError | null> {
    const path = segmentsPath(this.#directory);
    const { status } = this.#slot ?? {};
    const live = await liveSegments(this.#fileSystem, path, status?.headIndex ?? 1);
    const [first] = live;
    const last = live.at(-1);
    if (status === undefined) {
      const reason = "the log has entries but its status file is missing";
      return lastRead > 0 ? corrupt(statusPath(this.#directory), 0, 0, reason) : null;
    }
    if (first === undefined || last === undefined) {
      return corrupt(path, 0, status.headIndex, "all segments are missing");
    }
    if (first.header.firstIndex > status.headIndex && !first.header.isBase) {
      const reason = `the segment with index ${status.headIndex} is missing`;
      return corrupt(path, 0, status.headIndex, reason);
    }
    const lastIndex = Math.max(lastRead, last.header.firstIndex - 1);
    const known = Math.max(status.markIndex, status.hardState.commitIndex);
    if (lastIndex >= known || (await mayBeInJournal())) {
      return null; // Entries in the journal are not in the segments yet.
    }
    return corrupt(
      last.path,
      0,
      lastIndex + 1,
      `the log ends early: entries up to ${known} were acknowledged`,
    );
  }
}

function slotOf(fileSystem: FileSystem, directory: string): Promise<StatusSlot | null> {
  return unlessMissing(() => readStatus(fileSystem, statusPath(directory)));
}

async function liveSegments(
  fileSystem: FileSystem,
  path: string,
  headIndex: number,
): Promise<readonly Segment[]> {
  const all: Segment[] = [];
  for (const name of (await listSegments(fileSystem, path)).segments) {
    all.push(await readSegmentHeader(fileSystem, join(path, name)));
  }
  return resolve(all, headIndex).live;
}
