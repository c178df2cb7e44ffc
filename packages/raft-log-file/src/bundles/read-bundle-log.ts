import { join } from "node:path";
import { crc32 } from "@dt/codec";
import { errorCodeOf } from "@dt/codec/internal";
import {
  chainAfter,
  RECORD_HEADER_BYTES,
  recordHeaderCrc,
  recordLength,
  recordPayloadCrc,
  storedBytes,
} from "@dt/raft/internal";
import { listSegments, segmentsPath, statusPath } from "../directory/log-directory.ts";
import { readStatus } from "../directory/status-file.ts";
import { readSmallFile } from "../fs/file-io.ts";
import type { FileSystem } from "../fs/file-system.ts";
import { FRAME_BYTES } from "../format/flush-frame.ts";
import { SEGMENT_HEADER_BYTES } from "../format/segment-header.ts";
import type { DamageSite } from "../recover/damage.ts";
import { lostEnd } from "../recover/open-log.ts";
import { hadSuccessor, recover } from "../recover/recovery.ts";
import type { Segment } from "../segment/segment.ts";
import type { LostEnd } from "../journal/damage-mark.ts";
import type { BundledEntries } from "./bundled-entries.ts";

/** The bundle log belongs to no group. */
const GROUP_ID = 0;

export interface BundleLogLocation {
  readonly directory: string;
  readonly storeId: Buffer;
  /** False if the log was being created or removed, so that a missing file is no sign of loss. */
  readonly isComplete: boolean;
}

/** Adds all readable contents of the bundle log to `entries`. Writes nothing. */
export async function readBundleLog(
  fileSystem: FileSystem,
  { directory, storeId, isComplete }: BundleLogLocation,
  entries: BundledEntries,
): Promise<void> {
  const path = segmentsPath(directory);
  const addMissing = (position: LostEnd): void =>
    isComplete ? entries.addLoss(position) : undefined;
  const contentOf = async (file: string): Promise<Buffer> =>
    (await readSmallFile(fileSystem, file)) ?? Buffer.alloc(0);
  const listing = await unlessLost(listSegments(fileSystem, path));
  const status = (await unlessLost(readStatus(fileSystem, statusPath(directory))))?.status;
  const options = { useHints: false, headIndex: status?.headIndex ?? 1 };
  const identity = { groupId: GROUP_ID, storeId };
  const recovered =
    listing && (await unlessLost(recover(fileSystem, path, listing, identity, options)));
  const [first, last] = [recovered?.segments[0], recovered?.segments.at(-1)];
  if (recovered === null || first === undefined || last === undefined) {
    for (const name of listing?.segments ?? []) {
      const bytes = await contentOf(join(path, name));
      entries.salvage(bytes, SEGMENT_HEADER_BYTES, bytes.length);
    }
    addMissing({ file: path, offset: 0 });
    return;
  }
  if (first.header.firstIndex > options.headIndex) {
    addMissing({ file: status === undefined ? statusPath(directory) : path, offset: 0 });
  }
  const marked = status && (await unlessLost(lostEnd(fileSystem, directory, status, recovered)));
  const sites = marked ? [...recovered.damaged, marked] : recovered.damaged;
  for (const segment of recovered.segments) {
    const bytes = await contentOf(segment.path);
    readSegment(segment, bytes, sites, entries);
    const torn = segment === last ? recovered.end?.torn : null;
    if (torn) {
      // A corrupt last flush looks like a torn write, so its intact items may have been acknowledged.
      entries.salvage(bytes, torn.offset, torn.endOffset);
    }
  }
  if (await hadSuccessor(fileSystem, last)) {
    addMissing({ file: last.path, offset: last.endOffset });
  }
}

/** Follows the chain of record headers, which leads past a corrupt payload or frame. */
function readSegment(
  { path, header, nextIndex }: Segment,
  bytes: Buffer,
  sites: readonly DamageSite[],
  entries: BundledEntries,
): void {
  let at = SEGMENT_HEADER_BYTES;
  let chain = header.prevChain;
  const isNextRecord = (offset: number): boolean =>
    offset + RECORD_HEADER_BYTES <= bytes.length &&
    offset + recordLength(bytes, offset) <= bytes.length &&
    chainAfter(bytes, offset, chain) === recordHeaderCrc(bytes, offset);
  for (let index = header.firstIndex; index < nextIndex; index++) {
    const record = [at, at + FRAME_BYTES].find(isNextRecord);
    if (record !== undefined) {
      const start = record + RECORD_HEADER_BYTES;
      const end = record + recordLength(bytes, record);
      const isIntact = crc32(bytes, start, end) === recordPayloadCrc(bytes, record);
      entries.addBundle(path, bytes, start, end, isIntact);
      chain = recordHeaderCrc(bytes, record);
      at = record + storedBytes(end - record);
      continue;
    }
    const site = sites.find(({ lastIndex }) => lastIndex >= index);
    entries.salvage(bytes, at, site?.endOffset ?? bytes.length);
    entries.addLoss({ file: path, offset: at });
    if (site === undefined) {
      return;
    }
    ({ lastIndex: index, endOffset: at, chain } = site);
  }
}

/** Resolves to null if a file is missing or corrupt. */
async function unlessLost<T>(reading: Promise<T>): Promise<T | null> {
  try {
    return await reading;
  } catch (error) {
    if (["ENOENT", "DT_LOG_CORRUPT"].includes(errorCodeOf(error))) {
      return null;
    }
    throw error;
  }
}
