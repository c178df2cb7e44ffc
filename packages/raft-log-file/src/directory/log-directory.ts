import { dirname, join } from "node:path";
import { unlessMissing } from "@dt/codec/internal";
import type { FileSystem } from "../fs/file-system.ts";
import { isSegmentName } from "../segment/segment.ts";

/** The preallocated file that becomes the next segment. */
export const NEXT_NAME = "next.tmp";

/** A compacted segment that is kept for reuse. */
export const SPARE_NAME = "spare.tmp";

const HINT_SUFFIX = ".idx";
export const BROKEN_SUFFIX = ".broken";

/** The files in a log's segment directory by kind, with names in ascending order. */
export interface DirectoryListing {
  readonly segments: readonly string[];
  readonly hints: readonly string[];
  /** Copies of data that recovery truncated. */
  readonly broken: readonly string[];
  readonly hasNext: boolean;
  readonly hasSpare: boolean;
  /** Unknown names, which are reported and left unchanged. */
  readonly foreign: readonly string[];
}

/** Returns the segment directory of the group in `directory`. */
export function segmentsPath(directory: string): string {
  return join(directory, "log");
}

export function statusPath(directory: string): string {
  return join(directory, "status");
}

/** Returns the path of a segment's index hint. */
export function hintPath(segmentPath: string): string {
  return segmentPath.replace(/\.log$/, HINT_SUFFIX);
}

export async function listSegments(
  fileSystem: FileSystem,
  path: string,
): Promise<DirectoryListing> {
  const segments: string[] = [];
  const hints: string[] = [];
  const broken: string[] = [];
  const foreign: string[] = [];
  let hasNext = false;
  let hasSpare = false;
  for (const name of (await fileSystem.list(path)).sort()) {
    if (isSegmentName(name)) {
      segments.push(name);
    } else if (name.endsWith(HINT_SUFFIX)) {
      hints.push(name);
    } else if (name.endsWith(BROKEN_SUFFIX)) {
      broken.push(name);
    } else if (name === NEXT_NAME) {
      hasNext = true;
    } else if (name === SPARE_NAME) {
      hasSpare = true;
    } else {
      foreign.push(name);
    }
  }
  return { segments, hints, broken, hasNext, hasSpare, foreign };
}

/** Creates a directory and its missing parents, and syncs the parent of each. */
export async function ensureDirectory(fileSystem: FileSystem, path: string): Promise<void> {
  let wasMade = await unlessMissing(() => fileSystem.makeDirectory(path));
  if (wasMade === null) {
    await ensureDirectory(fileSystem, dirname(path));
    wasMade = await fileSystem.makeDirectory(path);
  }
  if (wasMade) {
    await fileSystem.syncDirectory(dirname(path));
  }
}
