import { is } from "@dt/codec/internal";
import { checker } from "./log-error.ts";
import { FRAME_BYTES } from "./format/flush-frame.ts";
import { SEGMENT_HEADER_BYTES } from "./format/segment-header.ts";
import type { RecoveryProgress } from "./recover/recovery.ts";

/**
 * `fsync`: entries are acknowledged after a sync. `os`: after the write, so a power loss may lose acknowledged entries.
 */
export type Durability = "fsync" | "os";

/** Options of a `FileLog`. */
export interface FileLogOptions {
  /**
   * The size of a segment file: a multiple of 4096, from 8 KiB to 1 GiB. Default 64 MiB. A record
   * that does not fit gets a larger segment. Existing segments keep their size.
   */
  readonly segmentBytes?: number;
  /**
   * When entries are acknowledged. The term and vote are always synced. A change applies from the next
   * segment. Default "fsync".
   */
  readonly durability?: Durability;
  /** The number of files kept open for readers, 1 to 1024. Default 4. */
  readonly readerFiles?: number;
  /** Compaction keeps at least this many bytes of segments. Default 0. */
  readonly retainBytes?: number;
  /** Compaction keeps entries younger than this. Default 0. */
  readonly retainMs?: number;
  /**
   * The delay before the file of a compacted segment is deleted or reused, for readers in other processes.
   * Up to 16 files are kept six times as long, for reuse. Default 10 s.
   */
  readonly dropDelayMs?: number;
  /** Called during `open` after each segment, for progress logging. Default null. */
  readonly onRecovery?: ((progress: RecoveryProgress) => void) | null;
  /**
   * Called after each successful flush with the duration of its write and sync and the size of its records.
   * Intended for metrics. An error that it throws becomes an uncaught exception. Default null.
   */
  readonly onFlush?: ((durationMs: number, bytes: number) => void) | null;
}

/** `FileLogOptions` with all defaults applied. */
export type ResolvedFileLogOptions = Readonly<Required<FileLogOptions>>;

/** The default log options. */
export const DEFAULT_FILE_LOG_OPTIONS: ResolvedFileLogOptions = Object.freeze({
  segmentBytes: 64 << 20,
  durability: "fsync",
  readerFiles: 4,
  retainBytes: 0,
  retainMs: 0,
  dropDelayMs: 10_000,
  onRecovery: null,
  onFlush: null,
});

export const MAX_SEGMENT_BYTES: number = 1 << 30;

const RULES = {
  segmentBytes: is.matching(
    `a multiple of 4096 from 8192 to ${MAX_SEGMENT_BYTES}`,
    (bytes: number) =>
      Number.isInteger(bytes) && bytes % 4096 === 0 && bytes >= 8192 && bytes <= MAX_SEGMENT_BYTES,
  ),
  durability: is.oneOf("fsync", "os"),
  readerFiles: is.integer(1, 1024),
  retainBytes: is.atLeast(0),
  retainMs: is.atLeast(0),
  dropDelayMs: is.atLeast(0),
};

/** Validates the options and applies the defaults. Throws DT_LOG_OPTIONS, listing every problem. */
export function resolveFileLogOptions(input: FileLogOptions = {}): ResolvedFileLogOptions {
  return checker.resolve(input, DEFAULT_FILE_LOG_OPTIONS, RULES);
}

/** Returns the size of the largest record that fits into a segment, including header and padding. */
export function maxRecordBytes(segmentBytes: number): number {
  return segmentBytes - SEGMENT_HEADER_BYTES - FRAME_BYTES;
}

/** Returns the size of the smallest segment that holds a record of this size. */
export function segmentBytesFor(recordBytes: number): number {
  return Math.ceil((SEGMENT_HEADER_BYTES + FRAME_BYTES + recordBytes) / 4096) * 4096;
}
