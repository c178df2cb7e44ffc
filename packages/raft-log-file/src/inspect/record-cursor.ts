// Hot path: per record of a comparison. Only one promise per flush.
import type { EntryBatch } from "@dt/raft";
import { RECORD_HEADER_BYTES, recordHeaderCrc, recordLength, storedBytes } from "@dt/raft/internal";
import type { FileSystem } from "../fs/file-system.ts";
import { LogError } from "../log-error.ts";
import { type ScannedBatch, scanLog } from "./scan-log.ts";

/** Iterates over the records of one replica's log. */
export class RecordCursor {
  readonly directory: string;
  /** The index of the current record, or 0 before the first. */
  index = 0;
  term = 0;
  chain = 0;
  payloadBytes = 0;
  /** The replica's first index, or 0 until a record was read. */
  firstIndex = 0;
  /** The corruption that ended the scan, or null. */
  damage: LogError | null = null;
  readonly #batches: AsyncGenerator<ScannedBatch, void>;
  #batch: EntryBatch | null = null;
  #at = 0;
  #nextIndex = 0;

  /** `onSegment` is called after the last record of each segment. */
  constructor(fileSystem: FileSystem, directory: string, onSegment?: () => void) {
    this.directory = directory;
    this.#batches = scanLog(fileSystem, directory, onSegment);
  }

  /** Advances within the loaded batch. Returns false if `load` must be called first. */
  step(): boolean {
    const batch = this.#batch;
    if (batch === null || this.#at === batch.bytes.length) {
      return false;
    }
    const length = recordLength(batch.bytes, this.#at);
    this.index = this.#nextIndex++;
    this.term = batch.term;
    this.chain = recordHeaderCrc(batch.bytes, this.#at);
    this.payloadBytes = length - RECORD_HEADER_BYTES;
    this.#at += storedBytes(length);
    return true;
  }

  /** Loads the next batch. Returns false at the end of the log. */
  async load(): Promise<boolean> {
    try {
      const next = await this.#batches.next();
      this.#batch = next.done === true ? null : next.value.batch;
    } catch (error) {
      if (!(error instanceof LogError)) {
        throw error;
      }
      this.damage = error;
      this.#batch = null;
    }
    this.#at = 0;
    this.#nextIndex = this.#batch?.firstIndex ?? 0;
    this.firstIndex ||= this.#nextIndex;
    return this.#batch !== null;
  }

  /** Closes the files. */
  async close(): Promise<void> {
    await this.#batches.return();
  }
}
