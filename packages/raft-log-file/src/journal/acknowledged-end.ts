import { join } from "node:path";
import { errorCodeOf } from "@dt/codec/internal";
import { listSegments, segmentsPath, statusPath } from "../directory/log-directory.ts";
import { StatusFile } from "../directory/status-file.ts";
import type { FileSystem } from "../fs/file-system.ts";
import type { Extent } from "../format/journal-format.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { LogError } from "../log-error.ts";
import { readSegmentHeader, resolve } from "../recover/recovery.ts";
import type { Segment } from "../segment/segment.ts";

/**
 * Stores the end of a group's last synced journal flush as its durable mark, before the journal is
 * removed. Without the mark, lost bytes at the end would look like an unacknowledged torn flush. With it,
 * the log opens with a gap that its peers repair. Only the last segment needs this, because a successor
 * records the end of the others. Returns false if the mark cannot be stored.
 */
export async function keepAcknowledgedEnd(
  fileSystem: FileSystem,
  groupDirectory: string,
  identity: LogIdentity,
  { seed, lastIndex, lastChain }: Extent,
): Promise<boolean> {
  if (lastIndex === 0) {
    return false;
  }
  let file: StatusFile;
  try {
    file = await StatusFile.open(fileSystem, statusPath(groupDirectory), identity);
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT" || error instanceof LogError) {
      return false; // Opening the log reports the error.
    }
    throw error;
  }
  try {
    const last = await lastSegment(fileSystem, groupDirectory, file.status.headIndex);
    if (last?.seed === seed && file.status.markIndex < lastIndex) {
      await file.change((status) => ({ ...status, markIndex: lastIndex, markChain: lastChain }));
    }
    return last !== null;
  } finally {
    await file.close();
  }
}

/** Returns null if a segment header is corrupt. */
async function lastSegment(
  fileSystem: FileSystem,
  groupDirectory: string,
  headIndex: number,
): Promise<Segment | null> {
  const path = segmentsPath(groupDirectory);
  const all: Segment[] = [];
  try {
    for (const name of (await listSegments(fileSystem, path)).segments) {
      all.push(await readSegmentHeader(fileSystem, join(path, name)));
    }
  } catch (error) {
    if (error instanceof LogError) {
      return null;
    }
    throw error;
  }
  return resolve(all, headIndex).live.at(-1) ?? null;
}
