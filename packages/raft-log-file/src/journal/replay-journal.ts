// Frames use at most half of a file. If the disk is full, recovery truncates the files after their frames to free space for
// the segments.
//
// The result of corruption, by its place:
// - file header: The seed is recovered from the first frame's trailer, and the frames are replayed.
// - both copies of a frame header: The file ends there. If a later frame or the other file's header proves that the frame
//   was synced, the directory is rejected.
// - a flush in a synced frame, which the segment also lacks: The durable mark is set to the group's last synced flush, so
//   the log opens with a gap. Version 1 lacks that information, so the group gets a damage marker.
// - the header of a flush's segment is unreadable: The group gets a lost end, because a later read may succeed.
// - a file is missing, ends inside a block, belongs to another store, or has lost both its header and first frame: The
//   journal id identifies the logs that get a lost end.
import { crc32 } from "@dt/codec";
import { basename, join } from "node:path";
import { unlessMissing } from "@dt/codec/internal";
import { segmentsPath } from "../directory/log-directory.ts";
import { readInto, readSmallFile, syncFile, writeFrom, isZero } from "../fs/file-io.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import { SalvagedFile } from "../fs/salvaged-file.ts";
import {
  decodeJournalHeader,
  frameAt,
  frameEndingAt,
  JOURNAL_BLOCK_BYTES,
  startsHeader,
  journalExtentBytes,
  seedOfFrame,
  type Extent,
  type JournalFrame,
  type JournalHeader,
} from "../format/journal-format.ts";
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES } from "../format/segment-header.ts";
import { isOutOfSpace, LogError } from "../log-error.ts";
import { keepBrokenFile } from "../recover/broken-file.ts";
import { segmentName } from "../segment/segment.ts";
import { keepAcknowledgedEnd } from "./acknowledged-end.ts";
import { type DamagedPosition, markDamage } from "./damage-mark.ts";
import { JOURNAL_NAMES, removeJournal } from "./journal-file.ts";
import { groupsOpenIn, readJournalLife, removeJournalLife } from "./journal-life.ts";

/** A journal file's header, either decoded or reconstructed. */
interface FoundHeader {
  readonly header: JournalHeader;
  readonly seed: number;
  readonly extentBytes: number;
}

/**
 * Reconstructs a corrupt or torn header from the first frame. Returns null if that frame is not intact. The frames of
 * such a file are replayed first, which is safe because replay is idempotent and independent of file order.
 */
function guessHeader(bytes: Buffer, storeId: Buffer): FoundHeader | null {
  const seed = seedOfFrame(bytes, JOURNAL_BLOCK_BYTES);
  if (seed === null) {
    return null;
  }
  const extentBytes = journalExtentBytes.find(
    (each) => frameAt(bytes, JOURNAL_BLOCK_BYTES, seed, each)?.number === 1,
  );
  const header = { storeId, epoch: 0, framesBefore: 0, salt: Buffer.alloc(0) };
  return extentBytes === undefined ? null : { header, seed, extentBytes };
}

/** The result of replaying a journal. */
export interface JournalReport {
  /** The number of flushes that were copied to their segments. */
  readonly copied: number;
  /** Groups that lost data in both the journal and their segment. Their logs open with a gap or a lost end. */
  readonly damagedGroups: readonly number[];
  /** Paths of the copies of files that could not be read completely. */
  readonly brokenFiles: readonly string[];
}

/** The number of copies kept of each journal file. Every power loss can leave a torn frame. */
const KEPT_COPIES = 4;

interface StoredJournal extends FoundHeader {
  readonly path: string;
  readonly bytes: Buffer;
}

/**
 * Durably copies the flushes that a crash left in the journal to their segments, and removes the
 * journal. Returns null if there is none. Throws DT_LOG_CORRUPT, without changing anything, if it
 * cannot determine which flushes a corrupt journal held. Safe to rerun after a crash.
 */
export async function replayJournal(
  fileSystem: FileSystem,
  directory: string,
  storeId: Buffer,
): Promise<JournalReport | null> {
  const { journals, isThere, incomplete, unreadable } = await readJournals(
    fileSystem,
    directory,
    storeId,
  );
  const life = await readJournalLife(fileSystem, directory);
  if (!isThere && life === null) {
    return null;
  }
  const frames = journals.map((journal, i) => framesOf(journal, journals[i + 1]));
  const copy = (): Promise<Copied> => copyFrames(fileSystem, directory, journals, frames);
  const { copied, ends, lost, unread, skipped } = await copy().catch(async (error: unknown) => {
    if (!isOutOfSpace(error)) {
      throw error;
    }
    for (const [i, { path }] of journals.entries()) {
      await cutFile(fileSystem, path, frames[i]?.at(-1)?.end ?? JOURNAL_BLOCK_BYTES);
    }
    return copy();
  });
  for (const [groupId, damagedAt] of lost) {
    const group = join(directory, String(groupId));
    const end = ends.get(groupId) as Extent;
    if (!(await keepAcknowledgedEnd(fileSystem, group, { groupId, storeId }, end))) {
      await markDamage(fileSystem, group, damagedAt);
    }
  }
  for (const [groupId, file] of unread) {
    const damagedAt = { file, offset: 0, index: 0, isEndLost: true };
    await markDamage(fileSystem, join(directory, String(groupId)), damagedAt);
  }
  const file = incomplete.find(
    (path) => JOURNAL_NAMES.indexOf(basename(path)) < (life?.files ?? 0),
  );
  const ended =
    life === null || file === undefined ? [] : await markEnds(fileSystem, directory, life.id, file);
  await removeJournalLife(fileSystem, directory);
  const brokenFiles: string[] = [];
  for (const path of new Set([...unreadable, ...skipped])) {
    brokenFiles.push(await keepBrokenFile(fileSystem, directory, basename(path), KEPT_COPIES));
    const end = frames[journals.findIndex((journal) => journal.path === path)]?.at(-1)?.end;
    if (end !== undefined && !unreadable.includes(path)) {
      await cutFile(fileSystem, brokenFiles.at(-1) as string, end);
    }
  }
  await removeJournal(fileSystem, directory);
  return {
    copied,
    damagedGroups: [...new Set([...lost.keys(), ...unread.keys(), ...ended])],
    brokenFiles,
  };
}

interface Copied {
  /** The number of flushes. */
  readonly copied: number;
  /** For each group, the last synced flush and the first lost one. */
  readonly ends: ReadonlyMap<number, Extent>;
  readonly lost: ReadonlyMap<number, DamagedPosition>;
  /** For each group, a segment whose flushes were skipped because its header is unreadable. */
  readonly unread: ReadonlyMap<number, string>;
  /** Journal files with a corrupt flush, or with a flush whose segment has a corrupt header. */
  readonly skipped: ReadonlySet<string>;
}

/** Durably copies the flushes of each journal file to their segments. */
async function copyFrames(
  fileSystem: FileSystem,
  directory: string,
  journals: readonly StoredJournal[],
  frames: readonly (readonly JournalFrame[])[],
): Promise<Copied> {
  const segments = new Map<string, FoundSegment>();
  const skipped = new Set<string>();
  const ends = new Map<number, Extent>();
  const lost = new Map<number, DamagedPosition>();
  const unread = new Map<number, string>();
  let copied = 0;
  try {
    for (const [i, journal] of journals.entries()) {
      for (const frame of frames[i] ?? []) {
        const isLast = i === journals.length - 1 && frame === frames[i]?.at(-1);
        let at = frame.contentAt;
        for (const extent of frame.extents) {
          const content = journal.bytes.subarray(at, at + extent.length);
          at += extent.length;
          const segment = await openSegment(fileSystem, directory, extent, segments);
          const isIntact = crc32(content, 0, content.length) === extent.crc;
          if (segment !== "gone" && (typeof segment === "string" || !isIntact)) {
            skipped.add(journal.path);
          }
          if (segment === "unreadable") {
            unread.set(extent.groupId, segmentPathOf(directory, extent));
          }
          if (typeof segment === "string") {
            continue;
          }
          const { groupId, position: offset, firstIndex: index } = extent;
          if (!isLast) {
            ends.set(groupId, extent);
          }
          if (isIntact) {
            await writeFrom(segment.file, content, 0, content.length, offset);
            copied++;
          } else if (!isLast && !lost.has(groupId) && !(await holds(segment.file, extent))) {
            // The last frame may be torn by a power loss. All earlier frames were synced.
            lost.set(groupId, { file: segment.path, offset, index });
          }
        }
      }
    }
    for (const segment of segments.values()) {
      if (typeof segment !== "string") {
        await syncFile(segment.file);
      }
    }
  } finally {
    for (const segment of segments.values()) {
      if (typeof segment !== "string") {
        await segment.file.close();
      }
    }
  }
  return { copied, ends, lost, unread, skipped };
}

/** Frees the space after the frames of a journal file. */
async function cutFile(fileSystem: FileSystem, path: string, bytes: number): Promise<void> {
  const file = await fileSystem.open(path, "write");
  try {
    // Ignore errors: if no space was freed, the next copy fails and reports it.
    await new Promise<unknown>((done) => {
      if (file.truncate === undefined) {
        done(null);
      } else {
        file.truncate(bytes, done);
      }
    });
    await syncFile(file);
  } finally {
    await file.close();
  }
}

/** Marks every log that may have had flushes in a lost journal file. `life` is the id of the process that wrote the file. */
async function markEnds(
  fileSystem: FileSystem,
  directory: string,
  life: number | null,
  file: string,
): Promise<number[]> {
  const groupIds = await groupsOpenIn(fileSystem, directory, life);
  for (const groupId of groupIds) {
    const damagedAt = { file, offset: 0, index: 0, isEndLost: true };
    await markDamage(fileSystem, join(directory, String(groupId)), damagedAt);
  }
  return groupIds;
}

interface JournalFiles {
  /** The files of this store, oldest first. */
  readonly journals: readonly StoredJournal[];
  readonly isThere: boolean;
  /** Paths of files that are missing or may have lost frames. */
  readonly incomplete: readonly string[];
  /** The incomplete files that still have content. */
  readonly unreadable: readonly string[];
}

async function readJournals(
  fileSystem: FileSystem,
  directory: string,
  storeId: Buffer,
): Promise<JournalFiles> {
  const journals: StoredJournal[] = [];
  const incomplete: string[] = [];
  const unreadable: string[] = [];
  let isThere = false;
  for (const path of JOURNAL_NAMES.map((name) => join(directory, name))) {
    const bytes = await readSmallFile(fileSystem, path);
    if (bytes === null) {
      incomplete.push(path);
      continue;
    }
    isThere = true;
    const found = decodeJournalHeader(bytes, path) ?? guessHeader(bytes, storeId);
    const isOwn = found?.header.storeId.equals(storeId) === true;
    if (isOwn) {
      journals.push({ path, bytes, ...found });
    }
    const isUnused = isZero(bytes.subarray(JOURNAL_BLOCK_BYTES));
    // A power loss can tear the header of a file that is about to get its first frame.
    const hasHeader = isOwn || (isUnused && startsHeader(bytes, storeId));
    if (!hasHeader || bytes.length % JOURNAL_BLOCK_BYTES !== 0) {
      incomplete.push(path);
      if (!isUnused) {
        unreadable.push(path);
      }
    }
  }
  journals.sort((a, b) => a.header.epoch - b.header.epoch);
  return { journals, isThere, incomplete, unreadable };
}

/** The error for an acknowledged frame whose flushes cannot be identified. */
function damagedFrame(file: string, offset: number): LogError {
  const reason = "checksum mismatch in an acknowledged journal frame";
  return new LogError({ code: "DT_LOG_CORRUPT", file, offset, index: 0, reason });
}

/** Returns the synced frames of a file, and possibly one unsynced frame. `next` is the file that continues it. */
function framesOf(journal: StoredJournal, next: StoredJournal | undefined): JournalFrame[] {
  const { bytes, seed, extentBytes, path } = journal;
  const frames: JournalFrame[] = [];
  for (let at = JOURNAL_BLOCK_BYTES; at + JOURNAL_BLOCK_BYTES <= bytes.length;) {
    const number = frames.length + 1;
    let frame = frameAt(bytes, at, seed, extentBytes);
    if (frame?.number !== number) {
      frame = frameByItsEnd(journal, at, number);
    }
    if (frame === null) {
      break;
    }
    frames.push(frame);
    at = frame.end;
  }
  // When the disk was too full to reuse a file, earlier versions truncated it after its old header.
  // Its frames were not needed.
  const isCut = bytes.length === JOURNAL_BLOCK_BYTES;
  const isContinued = next?.header.epoch === journal.header.epoch + 1;
  if (isContinued && !isCut && frames.length < next.header.framesBefore) {
    throw damagedFrame(path, frames.at(-1)?.end ?? JOURNAL_BLOCK_BYTES);
  }
  return frames;
}

/**
 * Finds the frame with this number through the copy of its header. Returns null if neither it nor a
 * later frame follows `at`. Throws if only a later frame does.
 */
function frameByItsEnd(
  { bytes, seed, extentBytes, path }: StoredJournal,
  at: number,
  number: number,
): JournalFrame | null {
  let isFollowed = false;
  for (let end = at + JOURNAL_BLOCK_BYTES; end <= bytes.length; end += JOURNAL_BLOCK_BYTES) {
    const frame = frameEndingAt(bytes, end, seed, extentBytes);
    if (frame?.number === number && frame.at === at) {
      return frame;
    }
    isFollowed ||= (frame?.number ?? 0) > number;
    isFollowed ||= (frameAt(bytes, end, seed, extentBytes)?.number ?? 0) > number;
  }
  if (isFollowed) {
    throw damagedFrame(path, at);
  }
  return null;
}

interface OpenSegment {
  readonly file: StoredFile;
  readonly path: string;
}

/** A segment that was deleted or replaced is "gone". The other two describe its header. */
type FoundSegment = OpenSegment | "gone" | "corrupt" | "unreadable";

function segmentPathOf(directory: string, { groupId, segmentFirstIndex }: Extent): string {
  return join(segmentsPath(join(directory, String(groupId))), segmentName(segmentFirstIndex));
}

async function openSegment(
  fileSystem: FileSystem,
  directory: string,
  extent: Extent,
  segments: Map<string, FoundSegment>,
): Promise<FoundSegment> {
  const path = segmentPathOf(directory, extent);
  const key = `${path} ${extent.seed}`;
  const known = segments.get(key);
  if (known !== undefined) {
    return known;
  }
  const file = await unlessMissing(() => fileSystem.open(path, "write"));
  let opened: FoundSegment = "gone";
  if (file !== null) {
    const seed = await seedOf(file, path);
    if (seed === extent.seed) {
      opened = { file, path };
    } else {
      await file.close();
      opened = typeof seed === "string" ? seed : "gone";
    }
  }
  segments.set(key, opened);
  return opened;
}

/** Opening the log reports a corrupt or unreadable header. */
async function seedOf(file: StoredFile, path: string): Promise<number | "corrupt" | "unreadable"> {
  const block = Buffer.alloc(SEGMENT_HEADER_BYTES);
  const salvaged = new SalvagedFile(file);
  await readInto(salvaged, block, 0, block.length, 0);
  if (salvaged.loss !== null) {
    return "unreadable";
  }
  try {
    return decodeSegmentHeader(block, path).crc;
  } catch (error) {
    if (error instanceof LogError && error.code === "DT_LOG_CORRUPT") {
      return "corrupt";
    }
    throw error;
  }
}

/** Whether the segment already contains the bytes of an extent. */
async function holds(file: StoredFile, { position, length, crc }: Extent): Promise<boolean> {
  const bytes = Buffer.alloc(length);
  const read = await readInto(new SalvagedFile(file), bytes, 0, length, position);
  return read === length && crc32(bytes, 0, length) === crc;
}
