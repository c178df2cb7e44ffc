import { isUnreadable } from "@dt/raft/internal";
import type { DamagedRange } from "@dt/raft";
import type { TailPiece } from "../append/segment-tail.ts";
import {
  encodeSegmentHeader,
  hasHeaderChecksum,
  SEGMENT_HEADER_BYTES,
} from "../format/segment-header.ts";
import { readInto, syncFile, withFile, writeFrom } from "../fs/file-io.ts";
import type { FileSystem, ReadableFile, StoredFile } from "../fs/file-system.ts";
import type { LogParts } from "../log-parts.ts";
import { scanThrough } from "../recover/damage.ts";
import { Segment } from "../segment/segment.ts";
import { SalvagedFile } from "../fs/salvaged-file.ts";

/** Each report passes through several generators, which costs more than checking a small flush. */
const REPORT_BYTES = 64 << 10;

/** Scans a segment of an open log as recovery would. Yields the size of each flush, and each gap. Ends when `isLive` turns false. */
export async function* scrubSegment(
  fileSystem: FileSystem,
  { writer }: LogParts,
  segment: Segment,
  isLive: () => boolean,
  onRepaired?: (file: string) => void,
): AsyncGenerator<number | DamagedRange> {
  const { path, header, seed, nextIndex: index, lastChain: chain, endOffset } = segment;
  const pieces = writer.tailOf(segment, 0, endOffset);
  const scanned = new Segment(path, header, seed);
  let file: StoredFile | undefined;
  try {
    file = await fileSystem.open(path, "read");
    await restoreHeader(fileSystem, file, segment, isLive, onRepaired);
    const whole = withTail(file, endOffset, pieces);
    let unreported = 0;
    for await (const { flush, gap } of scanThrough(whole, scanned, { index, chain })) {
      if (!isLive() || segment.nextIndex < index) {
        return;
      }
      const last = gap ?? flush.batches.at(-1);
      scanned.nextIndex = last === undefined ? scanned.nextIndex : last.lastIndex + 1;
      scanned.lastChain = last?.chain ?? scanned.lastChain;
      scanned.lastTerm = segment.termAt(scanned.nextIndex - 1);
      if (gap === null) {
        unreported += flush.batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
        if (unreported >= REPORT_BYTES) {
          yield unreported;
          unreported = 0;
        }
      } else if (gap.lastIndex >= gap.firstIndex) {
        segment.resumeAt(gap.lastIndex + 1, gap.chain, gap.endOffset);
        yield gap;
      }
    }
    yield unreported;
  } catch (error) {
    if (!isUnreadable(error) || index === header.firstIndex) {
      throw error;
    }
    const where = { file: path, offset: 0, reason: "the file cannot be read", cause: error };
    yield { ...header, lastIndex: index - 1, chain, ...where };
  } finally {
    await file?.close();
  }
}

/** A log with a corrupt header cannot be opened again, but an open one still knows the header. */
async function restoreHeader(
  fileSystem: FileSystem,
  file: StoredFile,
  segment: Segment,
  isLive: () => boolean,
  onRepaired?: (file: string) => void,
): Promise<void> {
  const [found, wanted] = [Buffer.alloc(SEGMENT_HEADER_BYTES), Buffer.alloc(SEGMENT_HEADER_BYTES)];
  await readInto(new SalvagedFile(file), found, 0, found.length, 0);
  // The seed differs for a segment of an earlier format.
  if (encodeSegmentHeader(segment.header, wanted, 0) !== segment.seed || found.equals(wanted)) {
    return;
  }
  const restore = async (to: StoredFile): Promise<void> => {
    // A truncation gives the name to another file before the list changes. That file has an intact header.
    await readInto(new SalvagedFile(to), found, 0, found.length, 0);
    if (isLive() && !hasHeaderChecksum(found)) {
      await writeFrom(to, wanted, 0, wanted.length, 0);
      await syncFile(to);
      onRepaired?.(segment.path);
    }
  };
  segment.readers++;
  await withFile(fileSystem, segment.path, restore, "write").finally(() => segment.release());
}

/** The first `size` bytes of a file, including the `pieces` that so far are only in the journal. */
function withTail(file: StoredFile, size: number, pieces: readonly TailPiece[]): ReadableFile {
  return {
    size: () => Promise.resolve(size),
    read(into, start, end, at, done) {
      const piece = pieces.find(({ position, bytes }) => position + bytes.length > at);
      if (piece === undefined || piece.position > at) {
        file.read(into, start, Math.min(end, start + (piece?.position ?? size) - at), at, done);
      } else {
        done(null, piece.bytes.copy(into.subarray(start, end), 0, at - piece.position));
      }
    },
  };
}
