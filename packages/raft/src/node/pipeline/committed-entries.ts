import { is } from "@dt/codec/internal";
import type { RaftCore } from "../../core/raft-core.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import {
  EntryType,
  RECORD_HEADER_BYTES,
  recordBizType,
  recordLength,
  recordTimestamp,
  recordType,
  storedBytes,
} from "../../entry/record.ts";
import { readSessionPrefix, SESSION_PREFIX_BYTES } from "../../entry/session-prefix.ts";
import { checker, RaftError } from "../../errors.ts";
import { isCompacted, isDamage, type RaftLog } from "../../log/raft-log.ts";

/** A committed state machine entry. */
export interface GroupEntry {
  readonly index: number;
  readonly term: number;
  /** The timestamp assigned by the leader. */
  readonly timestampMs: number;
  readonly bizType: number;
  /** Read-only, and valid until `release` is called. Holding it keeps its whole batch in memory. */
  readonly payload: Buffer;
  /**
   * The session call that this entry belongs to, or null. A retried call appears more than once,
   * but at most its first occurrence was applied.
   */
  readonly call: { readonly session: number; readonly sequence: number } | null;
}

/** A range of committed entries, as returned by `RaftGroup.entries`. */
export interface GroupEntries {
  /** Excludes internal entries such as configurations, so it may be empty even though more entries follow. */
  readonly entries: readonly GroupEntry[];
  /** The index to read next. It is the commit index plus one if everything was read. */
  readonly nextIndex: number;
  /** Allows the payloads' memory to be reused; see `GroupBatches.release`. */
  release(): void;
}

/** A range of committed batches in log format, including internal entries. */
export interface GroupBatches {
  readonly batches: readonly EntryBatch[];
  /** The index to read next. It is the commit index plus one if everything was read. */
  readonly nextIndex: number;
  /**
   * Allows the batches' memory to be reused for other entries, which saves allocations. Do not call
   * it if you keep a reference to any of their bytes.
   */
  release(): void;
}

export interface EntrySource {
  readonly groupId: number;
  readonly core: Pick<RaftCore, "commitIndex" | "durableIndex" | "firstIndex" | "tailBatches">;
  readonly log: Pick<RaftLog, "read">;
  /** Called when entries are corrupt or compacted. It rejects, or resolves with fewer entries. */
  readonly onUnreadable: (
    error: unknown,
    ...range: Parameters<RaftLog["read"]>
  ) => Promise<EntryBatch[]>;
}

/** Implements `RaftGroup.entries`. */
export async function readCommitted(
  source: EntrySource,
  firstIndex: number,
  maxBytes: number,
): Promise<GroupEntries> {
  const read = await readBatches(source, firstIndex, maxBytes);
  return {
    entries: entriesOf(read.batches),
    nextIndex: read.nextIndex,
    release: () => read.release(),
  };
}

/** Implements `RaftGroup.batches`. */
export async function readBatches(
  { groupId, core, log, onUnreadable }: EntrySource,
  firstIndex: number,
  maxBytes: number,
): Promise<GroupBatches> {
  checker.check({ firstIndex, maxBytes }, RANGE);
  const { commitIndex } = core;
  if (firstIndex > commitIndex) {
    return new ReadBatches([], firstIndex);
  }
  const compacted = (): RaftError =>
    new RaftError({ code: "DT_RAFT_COMPACTED", groupId, firstIndex: core.firstIndex });
  if (firstIndex < core.firstIndex) {
    return new ReadBatches(
      await onUnreadable(compacted(), firstIndex, commitIndex, maxBytes),
      firstIndex,
    );
  }
  const kept = core.tailBatches(firstIndex, commitIndex, maxBytes);
  if (kept !== null) {
    // The core still uses these batches, so take another reference.
    kept.forEach(({ memory }) => memory?.keep());
    return new ReadBatches(kept, firstIndex);
  }
  const lastIndex = Math.min(commitIndex, core.durableIndex);
  try {
    return new ReadBatches(await log.read(firstIndex, lastIndex, maxBytes), firstIndex);
  } catch (error) {
    if (isDamage(error)) {
      return new ReadBatches(
        await onUnreadable(error, firstIndex, lastIndex, maxBytes),
        firstIndex,
      );
    }
    throw isCompacted(error) ? compacted() : error;
  }
}

class ReadBatches implements GroupBatches {
  readonly batches: readonly EntryBatch[];
  readonly nextIndex: number;
  #isReleased = false;

  constructor(batches: readonly EntryBatch[], firstIndex: number) {
    this.batches = batches;
    this.nextIndex = (batches.at(-1)?.lastIndex ?? firstIndex - 1) + 1;
  }

  release(): void {
    if (!this.#isReleased) {
      this.#isReleased = true;
      this.batches.forEach(({ memory }) => memory?.release());
    }
  }
}

const RANGE = { firstIndex: is.integer(1), maxBytes: is.integer(1) };

function entriesOf(batches: readonly EntryBatch[]): GroupEntry[] {
  const entries: GroupEntry[] = [];
  for (const { bytes, firstIndex, term } of batches) {
    let index = firstIndex;
    for (let at = 0; at < bytes.length; at += storedBytes(recordLength(bytes, at))) {
      const entry = entryAt(bytes, at, index, term);
      if (entry !== null) {
        entries.push(entry);
      }
      index++;
    }
  }
  return entries;
}

/** Returns null for an entry that is not passed to the state machine. */
function entryAt(bytes: Buffer, at: number, index: number, term: number): GroupEntry | null {
  const type = recordType(bytes, at);
  const start = at + RECORD_HEADER_BYTES;
  const end = at + recordLength(bytes, at);
  const timestampMs = recordTimestamp(bytes, at);
  const bizType = recordBizType(bytes, at);
  if (type === EntryType.normal) {
    const payload = bytes.subarray(start, end);
    return { index, term, timestampMs, bizType, payload, call: null };
  }
  const prefix = type === EntryType.session ? readSessionPrefix(bytes, start, end) : null;
  if (prefix === null) {
    return null;
  }
  const call = { session: prefix.session, sequence: prefix.sequence };
  const payload = bytes.subarray(start + SESSION_PREFIX_BYTES, end);
  return { index, term, timestampMs, bizType, payload, call };
}
