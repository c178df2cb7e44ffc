import { crc32 } from "@dt/codec";
import { basename, join } from "node:path";
import { unlessMissing } from "@dt/codec/internal";
import { segmentsPath } from "../directory/log-directory.ts";
import { readInto, readSmallFile, syncFile, writeFrom, isZero } from "../fs/file-io.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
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

/** A journal's header, or what is known without it. */
interface FoundHeader {
  readonly header: JournalHeader;
  readonly seed: number;
  readonly extentBytes: number;
}

/**
 * Derives what a damaged or torn header said from the first frame; null if that frame is not intact. The frames of such a file
 * are replayed first. The order of the two files does not matter for the copy, and a repeated copy changes nothing.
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

/** What was found in a journal and done with it. */
export interface JournalReport {
  /** Flushes that were copied to their segments. */
  readonly copied: number;
  /** Groups whose bytes are damaged both in the journal and in their segment: their logs open as damaged ones. */
  readonly damagedGroups: readonly number[];
  /** Paths of the copies of files that could not be read completely. */
  readonly brokenFiles: readonly string[];
}

/** Copies that are kept of each journal file. Every power cut can leave a torn frame. */
const KEPT_COPIES = 4;

interface StoredJournal extends FoundHeader {
  readonly path: string;
  readonly bytes: Buffer;
}

/**
 * Brings the flushes that a crash left in the journal of a data directory to their segments, durably, and
 * removes it. Null when there is none. Throws DT_LOG_CORRUPT when it cannot be told which flushes a damaged
 * journal held, and then has changed nothing; again from the start after a crash in its middle.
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
  const { copied, ends, lost, skipped } = await copy().catch(async (error: unknown) => {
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
  return { copied, damagedGroups: [...new Set([...lost.keys(), ...ended])], brokenFiles };
}

interface Copied {
  /** Flushes. */
  readonly copied: number;
  /** Of each group: the last flush that had been synced, and the first that is lost. */
  readonly ends: ReadonlyMap<number, Extent>;
  readonly lost: ReadonlyMap<number, DamagedPosition>;
  /** Journal files with a flush that is damaged, or whose segment has a damaged header. */
  readonly skipped: ReadonlySet<string>;
}

/** Brings what the frames of each journal hold to the segments, durably. */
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
          if (segment === "damaged" || (segment !== "gone" && !isIntact)) {
            skipped.add(journal.path);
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
            // The last frame may be one that a power cut tore; those before it had been synced.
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
  return { copied, ends, lost, skipped };
}

/** Gives back the space that a journal's file has behind its frames. */
async function cutFile(fileSystem: FileSystem, path: string, bytes: number): Promise<void> {
  const file = await fileSystem.open(path, "write");
  try {
    // Without effect, the copying fails again and says why.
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
  /** Those of this store, the older one first. */
  readonly journals: readonly StoredJournal[];
  readonly isThere: boolean;
  /** Paths of files that are missing, or may have lost frames. */
  readonly incomplete: readonly string[];
  /** Those of them that still have content. */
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
    // A power cut can tear the header of a file that is about to get its first frame.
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

/** Some of what a journal held had been acknowledged, and it cannot be told what. */
function damagedFrame(file: string, offset: number): LogError {
  const reason = "a frame of the journal that was acknowledged fails its checksum";
  return new LogError({ code: "DT_LOG_CORRUPT", file, offset, index: 0, reason });
}

/** The frames of a file that were synced, and maybe one more. `next` continues it. */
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
  // Earlier versions cut a file that they had no space to begin anew behind its old header: its frames were not needed.
  const isCut = bytes.length === JOURNAL_BLOCK_BYTES;
  const isContinued = next?.header.epoch === journal.header.epoch + 1;
  if (isContinued && !isCut && frames.length < next.header.framesBefore) {
    throw damagedFrame(path, frames.at(-1)?.end ?? JOURNAL_BLOCK_BYTES);
  }
  return frames;
}

/**
 * The frame with this number, found by the copy of its head. Null when no frame with it or a higher number
 * stands behind `at`; throws when only a higher one does.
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

/** A segment that was dropped or replaced is "gone". One whose header cannot be read is "damaged". */
type FoundSegment = OpenSegment | "gone" | "damaged";

async function openSegment(
  fileSystem: FileSystem,
  directory: string,
  extent: Extent,
  segments: Map<string, FoundSegment>,
): Promise<FoundSegment> {
  const group = join(directory, String(extent.groupId));
  const path = join(segmentsPath(group), segmentName(extent.segmentFirstIndex));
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
      opened = seed === null ? "damaged" : "gone";
    }
  }
  segments.set(key, opened);
  return opened;
}

/** Null for a header that is damaged: the log finds that out. */
async function seedOf(file: StoredFile, path: string): Promise<number | null> {
  const block = Buffer.alloc(SEGMENT_HEADER_BYTES);
  await readInto(file, block, 0, block.length, 0);
  try {
    return decodeSegmentHeader(block, path).crc;
  } catch (error) {
    if (error instanceof LogError && error.code === "DT_LOG_CORRUPT") {
      return null;
    }
    throw error;
  }
}

/** Whether the segment has the bytes of an extent by itself. */
async function holds(file: StoredFile, { position, length, crc }: Extent): Promise<boolean> {
  const bytes = Buffer.alloc(length);
  const read = await readInto(file, bytes, 0, length, position);
  return read === length && crc32(bytes, 0, length) === crc;
}
