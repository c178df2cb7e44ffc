import { join } from "node:path";
import { type DirectoryListing, hintPath } from "../directory/log-directory.ts";
import { readInto, withFile, readToEnd } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { decodeHint, type IndexHint } from "../format/index-hint.ts";
import { checkIdentity, type LogIdentity } from "../format/log-identity.ts";
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES } from "../format/segment-header.ts";
import type { DamageSite } from "./damage.ts";
import { Segment, segmentName } from "../segment/segment.ts";
import { corrupt, type RecoveredEnd, scanLast, scanSealed, useHint } from "./recover-segment.ts";

/** The result of a read-only scan of a log's directory. */
export interface Recovered {
  /** The segments in ascending order. Empty for a new log. */
  readonly segments: readonly Segment[];
  /** Paths of segments that were superseded or compacted. */
  readonly superseded: readonly string[];
  /** The end of the last segment, or null if there is none. */
  readonly end: RecoveredEnd | null;
  /** Acknowledged entries that cannot be read, ascending. */
  readonly damaged: readonly DamageSite[];
}

/** The progress of opening a log. */
export interface RecoveryProgress {
  readonly doneSegments: number;
  readonly segments: number;
  /** How many of the completed segments were read in full. These account for most of the time. */
  readonly scannedSegments: number;
  /** The index after the last entry found so far. */
  readonly nextIndex: number;
}

export interface RecoveryOptions {
  /** Use valid index hints instead of reading every record. */
  readonly useHints: boolean;
  /** The first index that must exist. Segments that end before it are leftovers of compaction. */
  readonly headIndex: number;
  /** Called after each segment. */
  readonly onProgress?: ((progress: RecoveryProgress) => void) | null;
}

/**
 * Scans a directory for the log and its gaps. Throws DT_LOG_FORMAT, DT_LOG_FOREIGN_FILE, or
 * DT_LOG_CORRUPT for corruption of unknown extent, such as a corrupt header or a missing segment.
 */
export async function recover(
  fileSystem: FileSystem,
  path: string,
  listing: DirectoryListing,
  identity: LogIdentity,
  options: RecoveryOptions,
): Promise<Recovered> {
  const all: Segment[] = [];
  for (const name of listing.segments) {
    const segment = await readSegmentHeader(fileSystem, join(path, name));
    checkIdentity(segment.path, identity, segment.header);
    all.push(segment);
  }
  const { live, superseded } = resolve(all, options.headIndex);
  let end: RecoveredEnd | null = null;
  const damaged: DamageSite[] = [];
  let scannedSegments = 0;
  for (const [i, segment] of live.entries()) {
    const next = live[i + 1];
    const hint =
      options.useHints && next !== undefined ? await readHint(fileSystem, segment) : null;
    end = await withFile(fileSystem, segment.path, async (file) => {
      if (next === undefined) {
        const found = await scanLast(file, segment);
        damaged.push(...found.damaged);
        return found;
      }
      if (hint === null || !(await useHint(file, segment, next, hint))) {
        damaged.push(...(await scanSealed(file, segment, next)));
      }
      return null;
    });
    scannedSegments += segment.isHinted ? 0 : 1;
    const { nextIndex } = segment;
    const segments = live.length;
    options.onProgress?.({ doneSegments: i + 1, segments, scannedSegments, nextIndex });
  }
  return { segments: live, superseded, end, damaged };
}

/** Reads a segment's first block. Throws DT_LOG_CORRUPT and DT_LOG_FORMAT. */
export function readSegmentHeader(fileSystem: FileSystem, path: string): Promise<Segment> {
  return withFile(fileSystem, path, async (file) => {
    const block = Buffer.alloc(SEGMENT_HEADER_BYTES);
    const read = await readInto(file, block, 0, block.length, 0);
    const { header, crc } = decodeSegmentHeader(block.subarray(0, read), path);
    if (!path.endsWith(segmentName(header.firstIndex))) {
      const reason = `the file name does not match the segment's first index, ${header.firstIndex}`;
      throw corrupt(path, 0, header.firstIndex, reason);
    }
    return new Segment(path, header, crc);
  });
}

/**
 * Selects the segments that make up the log. Where segments overlap, the higher sequence number
 * wins. A base segment supersedes all segments with a lower one.
 */
export function resolve(
  all: readonly Segment[],
  headIndex: number,
): {
  readonly live: readonly Segment[];
  readonly superseded: readonly string[];
} {
  const live: Segment[] = [];
  const superseded: string[] = [];
  const newestFirst = all.toSorted((a, b) => b.header.sequence - a.header.sequence);
  for (const segment of newestFirst) {
    const after = live.at(-1)?.header;
    const isLive =
      after === undefined || (!after.isBase && segment.header.firstIndex < after.firstIndex);
    if (isLive) {
      live.push(segment);
    } else {
      superseded.push(segment.path);
    }
  }
  live.reverse();
  while (live.length > 1 && (live[1] as Segment).header.firstIndex <= headIndex) {
    superseded.push((live.shift() as Segment).path);
  }
  return { live, superseded };
}

/** A segment gets its index hint only after its successor is durable. A last segment with a hint has therefore lost one. */
export async function hadSuccessor(fileSystem: FileSystem, segment: Segment): Promise<boolean> {
  return (await readHint(fileSystem, segment)) !== null;
}

/** Returns null if the hint is missing, invalid or unreadable. The records hold the same information. */
async function readHint(fileSystem: FileSystem, segment: Segment): Promise<IndexHint | null> {
  try {
    return decodeHint(await withFile(fileSystem, hintPath(segment.path), readToEnd), segment.seed);
  } catch {
    return null;
  }
}
