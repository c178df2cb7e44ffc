import { is } from "@dt/codec/internal";
import { checker } from "./log-error.ts";
import { FRAME_BYTES } from "./format/flush-frame.ts";
import { SEGMENT_HEADER_BYTES } from "./format/segment-header.ts";
import type { RecoveryProgress } from "./recover/recovery.ts";

/** `fsync`: acknowledged after a sync. `os`: after the write; a power cut may take entries that were acknowledged. */
export type Durability = "fsync" | "os";

export interface FileLogOptions {
  /**
   * Size of a segment file; a multiple of 4096, from 8 KiB to 1 GiB. Default 64 MiB. Larger means
   * fewer files. A record that does not fit gets a segment of its own size. Segments that exist keep their size.
   */
  readonly segmentBytes?: number;
  /** Default "fsync". */
  readonly durability?: Durability;
  /** Open files kept for readers, 1 to 1024. Default 4. */
  readonly readerFiles?: number;
  /** Bytes of segments that stay when a head may go. Default 0. */
  readonly retainBytes?: number;
  /** Entries younger than this stay when a head may go. Default 0. */
  readonly retainMs?: number;
  /** From the drop of a segment to the end of its file, for readers of other processes. Default 10 s. */
  readonly dropDelayMs?: number;
  /** Runs during `open` after each segment, for the log of the program. Default null. */
  readonly onRecovery?: ((progress: RecoveryProgress) => void) | null;
  /**
   * Runs after each flush that is stored, with the time of its write and sync and with the bytes of its records. It only
   * counts: what it throws is an uncaught exception of the process. Default null.
   */
  readonly onFlush?: ((durationMs: number, bytes: number) => void) | null;
}

export type ResolvedFileLogOptions = Readonly<Required<FileLogOptions>>;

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

/** Checks and completes options. Throws DT_LOG_OPTIONS with every problem. */
export function resolveFileLogOptions(input: FileLogOptions = {}): ResolvedFileLogOptions {
  return checker.resolve(input, DEFAULT_FILE_LOG_OPTIONS, RULES);
}

/** Bytes of the largest record that a segment takes, header and padding included. */
export function maxRecordBytes(segmentBytes: number): number {
  return segmentBytes - SEGMENT_HEADER_BYTES - FRAME_BYTES;
}

/** Size of the smallest segment that takes a record of this size. */
export function segmentBytesFor(recordBytes: number): number {
  return Math.ceil((SEGMENT_HEADER_BYTES + FRAME_BYTES + recordBytes) / 4096) * 4096;
}
