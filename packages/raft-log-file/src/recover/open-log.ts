// Before `open` resolves, it rewrites the last flush and syncs the segment and the directory. A crashed process or a failed
// sync may have left data in the page cache that is not on disk.
import { dirname } from "node:path";
import { unlessMissing } from "@dt/codec/internal";
import { hasHeardCommit } from "../directory/heard-commit-file.ts";
import {
  type DirectoryListing,
  ensureDirectory,
  hintPath,
  listSegments,
  segmentsPath,
  statusPath,
} from "../directory/log-directory.ts";
import { StatusFile } from "../directory/status-file.ts";
import type { FileSystem } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { INITIAL_STATUS, type Status } from "../format/status-slot.ts";
import { LogError } from "../log-error.ts";
import type { ResolvedFileLogOptions } from "../options.ts";
import type { Segment } from "../segment/segment.ts";
import { hasSnapshots } from "../snapshot/snapshot-directory.ts";
import { markDamage, requireUnmarked } from "../journal/damage-mark.ts";
import type { DamageSite } from "./damage.ts";
import { eraseLog } from "./erase-log.ts";
import { firstSegment } from "./first-segment.ts";
import { corrupt, type RecoveredEnd } from "./recover-segment.ts";
import { hadSuccessor, type Recovered, recover } from "./recovery.ts";
import { repair } from "./repair.ts";

/** What `FileLog.open` found and repaired, for logging. */
export interface RecoveryReport {
  /** The size of an unacknowledged torn flush that was truncated. */
  readonly tornBytes: number;
  /** The path of a copy of those bytes, or null if there were none or the disk was full. */
  readonly brokenFile: string | null;
  /** Segments left by an earlier truncation, which were removed. */
  readonly supersededFiles: readonly string[];
  /** Unknown names in the log's directory, which were left unchanged. */
  readonly foreignNames: readonly string[];
  /** The number of segments that were read in full because they had no usable index hint. */
  readonly scannedSegments: number;
  readonly segments: number;
}

export interface OpenedLog {
  readonly segments: readonly Segment[];
  readonly status: StatusFile;
  readonly report: RecoveryReport;
  /** Acknowledged entries that cannot be read. If there are any, the files were not changed. */
  readonly damaged: readonly DamageSite[];
  /** The gaps that `LogUse.skippedIndex` accepts. */
  readonly skipped: readonly DamageSite[];
}

/** The process and incarnation for which a log is opened. */
export interface LogUse {
  /** The journal id of the process, or 0. See `Status`. */
  readonly journalLife: number;
  /** The group's incarnation. Undefined accepts the stored one. */
  readonly incarnation?: number | undefined;
  /** See `RaftLog.setInitialVoters`. */
  readonly initialVoters?: readonly number[] | null;
  /** The log opens although it has gaps, if none is after this index. */
  readonly skippedIndex?: number;
}

/**
 * Recovers or creates the log in `directory`. Throws DT_LOG_FORMAT, DT_LOG_FOREIGN_FILE, or
 * DT_LOG_CORRUPT for corruption of unknown extent, without changing anything.
 */
export async function openLog(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
  options: ResolvedFileLogOptions,
  { journalLife, incarnation, initialVoters = null, skippedIndex = 0 }: LogUse,
): Promise<OpenedLog> {
  const path = segmentsPath(directory);
  await ensureDirectory(fileSystem, path);
  let status = await openStatus(fileSystem, statusPath(directory), identity);
  try {
    if (status !== null && incarnation !== undefined) {
      await takeIncarnation(status, identity, incarnation, statusPath(directory));
    }
    if (status?.status.isRemoved === true) {
      await eraseLog(fileSystem, directory, identity, options, status);
    }
    await requireUnmarked(fileSystem, directory);
    const listing = await listSegments(fileSystem, path);
    const headIndex = status?.status.headIndex ?? 1;
    const recovering = { useHints: true, headIndex, onProgress: options.onRecovery };
    const recovered = await recover(fileSystem, path, listing, identity, recovering);
    const lost = await lostEnd(fileSystem, directory, status?.status ?? null, recovered);
    const last = recovered.segments.at(-1);
    if (status !== null && last !== undefined && (await hadSuccessor(fileSystem, last))) {
      const position = { file: last.path, offset: last.endOffset, index: 0, isEndLost: true };
      await markDamage(fileSystem, directory, position, status);
      await fileSystem.remove(hintPath(last.path));
      await fileSystem.syncDirectory(path);
    }
    const damaged = [...recovered.damaged, ...(lost === null ? [] : [lost])];
    if (status !== null && damaged.some(({ lastIndex }) => lastIndex > skippedIndex)) {
      const { segments } = recovered;
      return { segments, status, report: report(listing, recovered, null), damaged, skipped: [] };
    }
    const brokenFile = await repair(fileSystem, path, listing, recovered);
    const segments =
      recovered.segments.length > 0
        ? recovered.segments
        : [await firstSegment(fileSystem, path, identity, options)];
    if (status === null) {
      const start = {
        journalLife,
        initialVoters,
        ...(incarnation === undefined ? {} : { incarnation }),
      };
      status = await StatusFile.create(fileSystem, statusPath(directory), identity, start);
    } else {
      await status.restore(journalLife, initialVoters);
    }
    await fileSystem.syncDirectory(directory);
    await fileSystem.syncDirectory(dirname(directory));
    const gaps = { damaged: [], skipped: damaged };
    return { segments, status, report: report(listing, recovered, brokenFile), ...gaps };
  } catch (error) {
    await status?.close();
    throw error;
  }
}

/**
 * Throws DT_LOG_FOREIGN_FILE for a log of another incarnation. A removed log of an earlier
 * incarnation is accepted, because no member relies on its entries.
 */
async function takeIncarnation(
  status: StatusFile,
  { groupId }: LogIdentity,
  incarnation: number,
  file: string,
): Promise<void> {
  const { incarnation: known, isRemoved } = status.status;
  if (incarnation === known) {
    return;
  }
  if (!isRemoved || incarnation < known) {
    const nameOf = (one: number): string => `incarnation ${one} of group ${groupId}`;
    const names = { expected: nameOf(incarnation), found: nameOf(known) };
    throw new LogError({ code: "DT_LOG_FOREIGN_FILE", file, ...names });
  }
  const { removedEnd } = INITIAL_STATUS;
  await status.change((before) => ({ ...before, removedEnd, incarnation }));
}

/**
 * For a group without entries and status. The status is created before snapshots and `heard-commit`. If one of those exists, term
 * and vote are lost, and a new log could vote twice in a term. Throws DT_LOG_CORRUPT then.
 */
async function requireNoState(fileSystem: FileSystem, directory: string): Promise<void> {
  if (await hasSnapshots(fileSystem, directory)) {
    const reason = "the group has snapshots but its log is missing";
    throw corrupt(statusPath(directory), 0, 0, reason);
  }
  if (await hasHeardCommit(fileSystem, directory)) {
    throw corrupt(statusPath(directory), 0, 0, "the log was in use but its status file is missing");
  }
}

/** Returns null if the status is missing, as for a new log or one whose creation was interrupted. */
export function openStatus(
  fileSystem: FileSystem,
  path: string,
  identity: LogIdentity,
): Promise<StatusFile | null> {
  return unlessMissing(() => StatusFile.open(fileSystem, path, identity));
}

/** Returns the entries that the status shows to be missing at the end of the log, or null. Throws DT_LOG_CORRUPT. */
export async function lostEnd(
  fileSystem: FileSystem,
  directory: string,
  status: Status | null,
  recovered: Recovered,
): Promise<DamageSite | null> {
  if (status !== null) {
    return checkStatus(status, recovered, statusPath(directory), segmentsPath(directory));
  }
  if (!recovered.segments.every((segment) => segment.isEmpty)) {
    const reason = "the log has entries but its status file is missing";
    throw corrupt(statusPath(directory), 0, 0, reason);
  }
  await requireNoState(fileSystem, directory);
  return null;
}

/** Checks the segments against the status and returns the entries missing at the end. */
function checkStatus(
  status: Status,
  recovered: Recovered,
  path: string,
  segments: string,
): DamageSite | null {
  const first = recovered.segments[0];
  const last = recovered.segments.at(-1);
  if (first === undefined || last === undefined) {
    throw corrupt(segments, 0, status.headIndex, "all segments are missing");
  }
  // A base segment marks the start of the log before the status is updated.
  if (first.header.firstIndex > status.headIndex && !first.header.isBase) {
    const reason = `the segment with index ${status.headIndex} is missing`;
    throw corrupt(segments, 0, status.headIndex, reason);
  }
  const { markIndex, markChain, hardState } = status;
  if (markIndex > 0 && markIndex === last.nextIndex - 1 && markChain !== last.lastChain) {
    throw corrupt(
      last.path,
      last.endOffset,
      markIndex,
      "the entry differs from the one that was acknowledged",
    );
  }
  if (hardState.term < last.lastTerm) {
    const reason = `the stored term is ${hardState.term}, but the log has entries of term ${last.lastTerm}`;
    throw corrupt(path, 0, last.nextIndex - 1, reason);
  }
  return markIndex < last.nextIndex ? null : lostTail(last, recovered.end, status);
}

/** Returns the gap for acknowledged entries that are missing from the last segment. */
function lostTail(
  segment: Segment,
  end: RecoveredEnd | null,
  { markIndex, markChain }: Status,
): DamageSite {
  const { path: file, nextIndex: firstIndex, lastTerm: prevTerm, lastChain: prevChain } = segment;
  const offset = end?.torn?.offset ?? segment.endOffset;
  const endOffset = end?.torn?.endOffset ?? offset;
  const reason = `the log ends early: entries up to ${markIndex} were acknowledged`;
  const range = { firstIndex, lastIndex: markIndex, prevTerm, prevChain, chain: markChain };
  segment.skipTo(markIndex + 1, markChain, endOffset);
  return { segment, ...range, file, offset, endOffset, isEmpty: false, reason };
}

function report(
  listing: DirectoryListing,
  recovered: Recovered,
  brokenFile: string | null,
): RecoveryReport {
  const torn = recovered.end?.torn ?? null;
  return {
    tornBytes: torn === null ? 0 : torn.endOffset - torn.offset,
    brokenFile,
    supersededFiles: recovered.superseded,
    foreignNames: listing.foreign,
    segments: recovered.segments.length,
    scannedSegments: recovered.segments.filter((segment) => !segment.isHinted).length,
  };
}
