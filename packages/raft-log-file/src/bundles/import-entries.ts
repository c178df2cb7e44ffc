import { join } from "node:path";
import { errorCodeOf } from "@dt/codec/internal";
import type { EntryBatch } from "@dt/raft";
import { sliceBatch } from "@dt/raft/internal";
import { NEXT_NAME, segmentsPath, statusPath } from "../directory/log-directory.ts";
import { readStatus } from "../directory/status-file.ts";
import { removeIfThere, syncFile, withFile } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { FRAME_BYTES } from "../format/flush-frame.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { SEGMENT_HEADER_BYTES } from "../format/segment-header.ts";
import type { Status } from "../format/status-slot.ts";
import { DEFAULT_FILE_LOG_OPTIONS } from "../options.ts";
import { openLog } from "../recover/open-log.ts";
import { FlushWriter } from "../recover/rebuild-segment.ts";
import { corrupt } from "../recover/recover-segment.ts";
import { newSegment, type Segment } from "../segment/segment.ts";
import type { BundledRun } from "./bundled-entries.ts";

/** The readable bundled entries to append, and the end of the log after them. */
interface Continuation {
  readonly batches: readonly EntryBatch[];
  readonly lastIndex: number;
  readonly chain: number;
  readonly hasGap: boolean;
}

/**
 * Durably appends the bundled entries that a closed log lacks, as one new segment. Unreadable entries become gaps,
 * which the log repairs like other corruption. Resolves to true if it left a gap. Idempotent. Rejects like
 * `FileLog.open`.
 */
export async function importEntries(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
  runs: readonly BundledRun[],
): Promise<boolean> {
  const { isRemoved, journalLife } = await requireStatus(fileSystem, directory);
  if (isRemoved) {
    return false;
  }
  const opened = await openLog(fileSystem, directory, identity, DEFAULT_FILE_LOG_OPTIONS, {
    journalLife,
  });
  const { status } = opened;
  try {
    const last = opened.segments.at(-1) as Segment;
    const { batches, lastIndex, chain, hasGap } = continuation(runs, last, status.status);
    if (lastIndex < last.nextIndex) {
      return false;
    }
    // The last flush of a corrupt log is not synced yet.
    await withFile(fileSystem, last.path, syncFile, "write");
    if (batches[0] !== undefined) {
      // A bundled entry is never the first of its term.
      const endsInGap = opened.damaged.at(-1)?.lastIndex === last.nextIndex - 1;
      const prevTerm = endsInGap ? batches[0].term : last.lastTerm;
      await writeSuccessor(fileSystem, segmentsPath(directory), last, prevTerm, batches);
    }
    await status.change((before) => ({ ...before, markIndex: lastIndex, markChain: chain }));
    return hasGap;
  } finally {
    await status.close();
  }
}

async function requireStatus(fileSystem: FileSystem, directory: string): Promise<Status> {
  const path = statusPath(directory);
  try {
    return (await readStatus(fileSystem, path)).status;
  } catch (error) {
    throw errorCodeOf(error) === "ENOENT"
      ? corrupt(path, 0, 0, "the group has bundled entries but its status file is missing")
      : error;
  }
}

/** Skips entries that the log already has, has truncated, or that belong to a removed log. */
function continuation(runs: readonly BundledRun[], last: Segment, status: Status): Continuation {
  const { removedEnd } = status;
  const batches: EntryBatch[] = [];
  let { nextIndex, lastChain: chain, lastTerm: term } = last;
  let hasGap = false;
  for (const { batch, isReadable, isVerified, incarnation } of runs) {
    if (batch.lastIndex < nextIndex) {
      continue;
    }
    // The log may have a part of the batch.
    const rest = sliceBatch(batch, Math.max(batch.firstIndex, nextIndex), batch.lastIndex);
    const isNext = rest.firstIndex === nextIndex && rest.prevChain === chain;
    const wasRemoved =
      incarnation !== status.incarnation ||
      rest.term < removedEnd.term ||
      (rest.term === removedEnd.term && rest.firstIndex <= removedEnd.index);
    const followsGap = isVerified && rest.firstIndex > nextIndex && rest.term >= term;
    // A log that was removed and recreated has no entries, and the bundles never hold the first one.
    if (isNext || (followsGap && !wasRemoved && nextIndex > 1)) {
      if (isReadable) {
        batches.push(rest);
      }
      hasGap ||= !isNext || !isReadable;
      nextIndex = rest.lastIndex + 1;
      ({ chain, term } = rest);
    }
  }
  return { batches, lastIndex: nextIndex - 1, chain, hasGap };
}

/** Creates the segment atomically. It replaces `last` if that is empty. */
async function writeSuccessor(
  fileSystem: FileSystem,
  directory: string,
  last: Segment,
  prevTerm: number,
  batches: readonly EntryBatch[],
): Promise<void> {
  const bytes = batches.reduce((sum, batch) => sum + FRAME_BYTES + batch.bytes.length, 0);
  const neededBytes = (1 + Math.ceil(bytes / SEGMENT_HEADER_BYTES)) * SEGMENT_HEADER_BYTES;
  const fields = {
    ...last.header,
    sequence: last.header.sequence + 1,
    firstIndex: last.nextIndex,
    prevTerm,
    prevChain: last.lastChain,
    segmentBytes: Math.max(last.header.segmentBytes, neededBytes),
    isSynced: true,
    isRecycled: false,
    isBase: last.isEmpty && last.header.isBase,
  };
  const temporary = join(directory, NEXT_NAME);
  await removeIfThere(fileSystem, temporary);
  const file = await fileSystem.open(temporary, "create");
  const writer = new FlushWriter(file);
  const segment = newSegment(directory, fields, writer.header);
  try {
    await writer.begin(segment);
    await writer.write(batches);
    await syncFile(file);
  } finally {
    await file.close();
  }
  await fileSystem.rename(temporary, segment.path);
  await fileSystem.syncDirectory(directory);
}
