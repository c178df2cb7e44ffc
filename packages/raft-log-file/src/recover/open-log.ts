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

/** What `FileLog.open` found and did, for the log of the program. */
export interface RecoveryReport {
  /** Bytes of a flush that was never acknowledged, cut from the end. */
  readonly tornBytes: number;
  /** Where those bytes are kept; null when there were none, or no space for a copy. */
  readonly brokenFile: string | null;
  /** Segments that were left of an earlier truncation, removed. */
  readonly supersededFiles: readonly string[];
  /** Names in the log's directory that are not of this package; left alone. */
  readonly foreignNames: readonly string[];
  /** Segments whose every record was read, because they had no usable index hint. */
  readonly scannedSegments: number;
  readonly segments: number;
}

export interface OpenedLog {
  readonly segments: readonly Segment[];
  readonly status: StatusFile;
  readonly report: RecoveryReport;
  /** Acknowledged entries that cannot be read; with any, nothing was changed. */
  readonly damaged: readonly DamageSite[];
}

/** What a log is opened for. */
export interface LogUse {
  /** Of the process, see `Status`; 0 for none. */
  readonly journalLife: number;
  /** Of the group; undefined for whichever it is. */
  readonly incarnation?: number | undefined;
}

/**
 * Recovers the log in `directory`, or makes a new one. Throws DT_LOG_CORRUPT for damage without a known
 * end, DT_LOG_FORMAT and DT_LOG_FOREIGN_FILE, and then has changed nothing.
 */
export async function openLog(
  fileSystem: FileSystem,
  directory: string,
  identity: LogIdentity,
  options: ResolvedFileLogOptions,
  { journalLife, incarnation }: LogUse,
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
      const place = { file: last.path, offset: last.endOffset, index: 0, isEndLost: true };
      await markDamage(fileSystem, directory, place, status);
      await fileSystem.remove(hintPath(last.path));
      await fileSystem.syncDirectory(path);
    }
    const damaged = [...recovered.damaged, ...(lost === null ? [] : [lost])];
    if (status !== null && damaged.length > 0) {
      const { segments } = recovered;
      return { segments, status, report: report(listing, recovered, null), damaged };
    }
    const brokenFile = await repair(fileSystem, path, listing, recovered);
    const segments =
      recovered.segments.length > 0
        ? recovered.segments
        : [await firstSegment(fileSystem, path, identity, options)];
    if (status === null) {
      const start = { journalLife, ...(incarnation === undefined ? {} : { incarnation }) };
      status = await StatusFile.create(fileSystem, statusPath(directory), identity, start);
    } else {
      await status.restore(journalLife);
    }
    await fileSystem.syncDirectory(directory);
    await fileSystem.syncDirectory(dirname(directory));
    return { segments, status, report: report(listing, recovered, brokenFile), damaged };
  } catch (error) {
    await status?.close();
    throw error;
  }
}

/**
 * Throws DT_LOG_FOREIGN_FILE for a log of another incarnation of its group, unless that is an earlier one and was removed: then
 * nobody expects anything of this node any more.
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
    const reason = "the log is missing beside snapshots of its group";
    throw corrupt(statusPath(directory), 0, 0, reason);
  }
  if (await hasHeardCommit(fileSystem, directory)) {
    throw corrupt(statusPath(directory), 0, 0, "the status of a log that was in use is missing");
  }
}

/** Null when there is none: of a new log, or of one whose directory was being made when the process died. */
export function openStatus(
  fileSystem: FileSystem,
  path: string,
  identity: LogIdentity,
): Promise<StatusFile | null> {
  return unlessMissing(() => StatusFile.open(fileSystem, path, identity));
}

/** What the status of a group, null for none, says is missing at the end of its log. Throws DT_LOG_CORRUPT. */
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
    const reason = "the status is missing beside a log with entries";
    throw corrupt(statusPath(directory), 0, 0, reason);
  }
  await requireNoState(fileSystem, directory);
  return null;
}

/** Compares what the segments hold with what they must hold; returns what is missing at the end. */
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
  // A log that begins with its segment says so itself, before the status does.
  if (first.header.firstIndex > status.headIndex && !first.header.isBase) {
    const reason = `the segment with index ${status.headIndex} is missing`;
    throw corrupt(segments, 0, status.headIndex, reason);
  }
  const { markIndex, markChain, hardState } = status;
  if (markIndex > 0 && markIndex === last.nextIndex - 1 && markChain !== last.lastChain) {
    throw corrupt(last.path, last.endOffset, markIndex, "not the entry that was acknowledged");
  }
  if (hardState.term < last.lastTerm) {
    const reason = `term ${hardState.term}, but the log has entries of term ${last.lastTerm}`;
    throw corrupt(path, 0, last.nextIndex - 1, reason);
  }
  return markIndex < last.nextIndex ? null : lostTail(last, recovered.end, status);
}

/** Entries that had been acknowledged and that nothing in the last segment shows any more. */
function lostTail(
  segment: Segment,
  end: RecoveredEnd | null,
  { markIndex, markChain }: Status,
): DamageSite {
  const { path: file, nextIndex: firstIndex, lastTerm: prevTerm, lastChain: prevChain } = segment;
  const offset = end?.torn?.offset ?? segment.endOffset;
  const endOffset = end?.torn?.endOffset ?? offset;
  const reason = `entries up to ${markIndex} had been acknowledged`;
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
