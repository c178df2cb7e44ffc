import { readInto } from "../fs/file-io.ts";
import type { ReadableFile } from "../fs/file-system.ts";
import {
  FRAME_BYTES,
  frameFirstIndex,
  frameFlush,
  framePrevChain,
  isFrame,
} from "../format/flush-frame.ts";
import type { Segment } from "../segment/segment.ts";

const CHUNK_BYTES = 1 << 20;
const ZEROS: Buffer = Buffer.alloc(CHUNK_BYTES);

/** The data after the last valid record of a segment. */
export interface Tail {
  readonly offset: number;
  /** The offset after the last nonzero byte in the examined range, or `offset` if there is none. */
  readonly endOffset: number;
  /** The first frame with a higher number than the last valid one, or null. */
  readonly laterFrame: LaterFrame | null;
}

/** A valid frame after unreadable data. */
export interface LaterFrame {
  readonly offset: number;
  readonly number: number;
  readonly firstIndex: number;
  readonly prevChain: number;
}

/**
 * Searches for later frames from `offset` to the end of the file, and for the remains of a torn
 * flush up to `until`. After `until`, a recycled file holds stale data.
 */
export async function examineTail(
  file: ReadableFile,
  fileBytes: number,
  segment: Segment,
  offset: number,
  until: number = fileBytes,
): Promise<Tail> {
  const chunk = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  let endOffset = offset;
  let laterFrame: LaterFrame | null = null;
  // Chunks overlap, so that no frame is missed at a boundary.
  for (let at = offset; at < fileBytes; at += CHUNK_BYTES - FRAME_BYTES) {
    const bytes = await readInto(file, chunk, 0, Math.min(CHUNK_BYTES, fileBytes - at), at);
    if (chunk.compare(ZEROS, 0, bytes, 0, bytes) === 0) {
      continue;
    }
    laterFrame ??= findLaterFrame(chunk, bytes, at, segment);
    let end = Math.min(bytes, until - at);
    while (end > 0 && chunk[end - 1] === 0) {
      end--;
    }
    endOffset = end > 0 ? at + end : endOffset;
  }
  return { offset, endOffset, laterFrame };
}

function findLaterFrame(
  chunk: Buffer,
  end: number,
  chunkOffset: number,
  segment: Segment,
): LaterFrame | null {
  for (let at = 0; at < end; at += 8) {
    const isLater =
      isFrame(chunk, at, end, segment.seed) &&
      frameFlush(chunk, at) > segment.lastFlush &&
      frameFirstIndex(chunk, at) >= segment.nextIndex;
    if (isLater) {
      return {
        offset: chunkOffset + at,
        number: frameFlush(chunk, at),
        firstIndex: frameFirstIndex(chunk, at),
        prevChain: framePrevChain(chunk, at),
      };
    }
  }
  return null;
}
