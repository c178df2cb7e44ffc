import { join } from "node:path";
import { NEXT_NAME } from "../directory/log-directory.ts";
import { writeFrom, createSynced } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import type { LogIdentity } from "../format/log-identity.ts";
import { SEGMENT_HEADER_BYTES } from "../format/segment-header.ts";
import type { ResolvedFileLogOptions } from "../options.ts";
import { newSegment, type Segment } from "../segment/segment.ts";

/** Atomically and durably creates the first segment of a new log. */
export async function firstSegment(
  fileSystem: FileSystem,
  path: string,
  identity: LogIdentity,
  options: ResolvedFileLogOptions,
): Promise<Segment> {
  const block = Buffer.alloc(SEGMENT_HEADER_BYTES);
  const { groupId, storeId } = identity;
  const { segmentBytes, durability } = options;
  const isSynced = durability === "fsync";
  const start = { sequence: 1, firstIndex: 1, prevTerm: 0, prevChain: 0 };
  const flags = { isSynced, isRecycled: false, isBase: false };
  const segment = newSegment(path, { groupId, storeId, ...start, segmentBytes, ...flags }, block);
  const temporary = join(path, NEXT_NAME);
  await createSynced(fileSystem, temporary, (file) => writeFrom(file, block, 0, block.length, 0));
  await fileSystem.rename(temporary, segment.path);
  await fileSystem.syncDirectory(path);
  return segment;
}
