import type { DamagedRange } from "@dt/raft";
import type { ReadableFile } from "../fs/file-system.ts";
import type { Segment } from "../segment/segment.ts";
import { type ScannedFlush, SegmentScanner } from "./segment-scanner.ts";
import { examineTail, type Tail } from "./tail.ts";
import { SalvagedFile } from "../fs/salvaged-file.ts";

/** Unreadable entries of one segment, between two points at which the chain is known. */
export interface DamageSite extends DamagedRange {
  readonly segment: Segment;
  /** The file offset at which valid data resumes. */
  readonly endOffset: number;
  /** The range contains no data at all. */
  readonly isEmpty: boolean;
}

/** A part of a segment: the valid part of a flush, or a gap up to the next valid flush. */
export type Stretch =
  | { readonly flush: ScannedFlush; readonly gap: null }
  | { readonly flush: null; readonly gap: DamageSite };

/** The result of scanning a whole segment. */
export interface ScanEnd {
  readonly fileBytes: number;
  /** The data after the last valid record, or null if there is none. */
  readonly tail: Tail | null;
}

/** The index at which a segment must end, and the chain at that point. */
export interface SegmentLimit {
  readonly index: number;
  readonly chain: number;
}

/**
 * Scans a segment from its first flush, skipping gaps. A valid frame proves that all earlier data was synced,
 * and gives the index and chain at that point. With a limit, the segment holds all entries up to it, readable
 * or not. The caller must apply each stretch to `segment` before requesting the next.
 */
export async function* scanThrough(
  stored: ReadableFile,
  segment: Segment,
  limit: SegmentLimit | null,
): AsyncGenerator<Stretch, ScanEnd> {
  const file = new SalvagedFile(stored);
  const fileBytes = await file.size();
  const scanner = new SegmentScanner(file, fileBytes, segment);
  const end = limit?.index ?? Infinity;
  while (segment.nextIndex < end) {
    const flush = await scanner.next();
    if (flush !== null) {
      yield { flush, gap: null };
      segment.lastFlush = flush.number;
      continue;
    }
    const { stop } = scanner;
    if (stop === null && limit === null) {
      return { fileBytes, tail: null };
    }
    const offset = stop?.offset ?? fileBytes;
    const until = segment.header.isRecycled ? (stop?.flushEnd ?? fileBytes) : fileBytes;
    const tail = await examineTail(file, fileBytes, segment, offset, until);
    const later = segment.header.isSynced || limit !== null ? tail.laterFrame : null;
    const cause = file.loss?.error;
    if (later !== null && later.firstIndex < end) {
      scanner.seek(later);
      const missing = stop?.missing ?? "length";
      const reason = `invalid ${missing} before a later flush at offset ${later.offset}`;
      const resumed = { offset, endOffset: later.offset, isEmpty: false, reason, cause };
      yield gapTo(segment, later.firstIndex, later.prevChain, resumed);
    } else if (limit !== null) {
      const reason = `invalid ${stop?.missing ?? "length"}, although the log continues at index ${end}`;
      const isEmpty = tail.endOffset === offset;
      yield gapTo(segment, end, limit.chain, {
        offset,
        endOffset: fileBytes,
        isEmpty,
        reason,
        cause,
      });
    } else if (file.loss !== null && file.loss.end > offset) {
      // A bad sector may hide acknowledged flushes, so it must not pass for a torn one.
      throw file.loss.error;
    } else {
      return { fileBytes, tail };
    }
  }
  return { fileBytes, tail: null };
}

function gapTo(
  segment: Segment,
  nextIndex: number,
  chain: number,
  where: Pick<DamageSite, "offset" | "endOffset" | "isEmpty" | "reason" | "cause">,
): Stretch {
  const { path: file, nextIndex: firstIndex, lastTerm: prevTerm, lastChain: prevChain } = segment;
  const range = { firstIndex, lastIndex: nextIndex - 1, prevTerm, prevChain, chain, file };
  return { flush: null, gap: { segment, ...range, ...where } };
}
