import type { EntryBatch } from "../../entry/entry-batch.ts";
import { isCompacted, isCorrupt, type RaftLog } from "../../log/raft-log.ts";

/** Bytes per fetch request. */
export const FETCH_BYTES: number = 1 << 20;

/** A request to another member for entries that this node has lost. */
export interface EntryRequest {
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The chain checksum of the entry before `firstIndex`. */
  readonly prevChain: number;
  /** An approximate limit. At least one entry is returned. */
  readonly maxBytes: number;
  /** The incarnation of the requesting group. Default 1. */
  readonly incarnation?: number | undefined;
}

export const FetchResult = {
  /** `batches` continue from `prevChain`. More entries may follow. */
  entries: 1,
  /** The member definitely has no entry at that index that continues from `prevChain`. */
  absent: 2,
  /** The member has compacted the entries. */
  compacted: 3,
  /** The member's copy is corrupt too. */
  damaged: 4,
  /** The member cannot tell yet. A retry may succeed. */
  unknown: 5,
} as const;
export type FetchResult = (typeof FetchResult)[keyof typeof FetchResult];

export interface EntryResponse {
  readonly result: FetchResult;
  /** Empty unless `result` is `entries`. */
  readonly batches: readonly EntryBatch[];
  /** Set if the entry is still being written to the member's disk: the last index of those pending entries. */
  readonly endIndex?: number | undefined;
}

/** Serves a fetch from the log. `lastIndex` includes entries that are not durable yet. */
export async function serveFetch(
  log: RaftLog,
  lastIndex: number,
  request: EntryRequest,
  onCorrupt?: (error: unknown) => void,
): Promise<EntryResponse> {
  const { firstIndex, prevChain, maxBytes } = request;
  if (firstIndex > lastIndex) {
    return { result: FetchResult.absent, batches: [] };
  }
  const last = lastHeld(log, firstIndex, Math.min(lastIndex, request.lastIndex));
  try {
    const batches = await readGood(log, firstIndex, last, maxBytes);
    return batches[0]?.prevChain === prevChain
      ? { result: FetchResult.entries, batches }
      : { result: FetchResult.absent, batches: [] };
  } catch (error) {
    const result = resultOf(error);
    if (result === FetchResult.damaged) {
      onCorrupt?.(error);
    }
    return {
      result,
      batches: [],
      endIndex: result === FetchResult.unknown ? lastIndex : undefined,
    };
  }
}

/** Falls back to the first entry alone if a later one is corrupt. */
async function readGood(
  log: RaftLog,
  firstIndex: number,
  lastIndex: number,
  maxBytes: number,
): Promise<EntryBatch[]> {
  try {
    return await log.read(firstIndex, lastIndex, maxBytes);
  } catch (error) {
    if (lastIndex > firstIndex && isCorrupt(error)) {
      return log.read(firstIndex, firstIndex, maxBytes);
    }
    throw error;
  }
}

/** Returns the last readable index up to `lastIndex`, or `firstIndex` if there is none. */
function lastHeld(log: RaftLog, firstIndex: number, lastIndex: number): number {
  let low = firstIndex;
  let high = lastIndex;
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (log.termAt(middle) === null) {
      high = middle - 1;
    } else {
      low = middle;
    }
  }
  return low;
}

function resultOf(error: unknown): FetchResult {
  if (isCompacted(error)) {
    return FetchResult.compacted;
  }
  return isCorrupt(error) ? FetchResult.damaged : FetchResult.unknown;
}
