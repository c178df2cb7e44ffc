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
import { isCompacted, type RaftLog } from "../../log/raft-log.ts";

/** A committed entry of the state machine. */
export interface GroupEntry {
  readonly index: number;
  readonly term: number;
  /** The leader's time timestamp. */
  readonly timestampMs: number;
  readonly bizType: number;
  /** May be kept unless `release` is called; nobody may change it. It keeps the batch that it came with in memory. */
  readonly payload: Buffer;
  /**
   * Of a call in a session, else null. A call that its client repeated is there more than once: it was applied the first
   * time, if at all.
   */
  readonly call: { readonly session: number; readonly sequence: number } | null;
}

/** Consecutive entries, as far as they were asked for. */
export interface GroupEntries {
  /** Without those of the group itself, such as configurations: there may be none although there are more behind. */
  readonly entries: readonly GroupEntry[];
  /** Where to go on; one above the commit index when that was all. */
  readonly nextIndex: number;
  /** Says that nobody looks at the payloads any more: see `GroupBatches`. */
  release(): void;
}

/** Consecutive batches as the log has them, with the entries of the group itself. */
export interface GroupBatches {
  readonly batches: readonly EntryBatch[];
  /** Where to go on; one above the commit index when that was all. */
  readonly nextIndex: number;
  /**
   * Says that nobody looks at the batches any more. Their memory holds other entries then, which saves making it anew; who
   * keeps anything of them does not say it.
   */
  release(): void;
}

export interface EntrySource {
  readonly groupId: number;
  readonly core: Pick<RaftCore, "commitIndex" | "durableIndex" | "firstIndex" | "tailBatches">;
  readonly log: Pick<RaftLog, "read">;
}

/** As `RaftGroup.entries`. */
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

/** As `RaftGroup.batches`. */
export async function readBatches(
  { groupId, core, log }: EntrySource,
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
    throw compacted();
  }
  const kept = core.tailBatches(firstIndex, commitIndex, maxBytes);
  if (kept !== null) {
    // The core has its own use of them.
    kept.forEach(({ memory }) => memory?.keep());
    return new ReadBatches(kept, firstIndex);
  }
  const lastIndex = Math.min(commitIndex, core.durableIndex);
  try {
    return new ReadBatches(await log.read(firstIndex, lastIndex, maxBytes), firstIndex);
  } catch (error) {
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

/** Null for an entry that the state machine does not get. */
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
