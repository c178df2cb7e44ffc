// When all gaps are filled, the corrupt bytes are copied to `.broken` files. The segment is then rewritten to `next.tmp`
// with a new salt and without the recycled flag, synced and renamed.
import type { EntryBatch } from "@dt/raft";
import { sliceBatch } from "@dt/raft/internal";
import { basename, dirname, join } from "node:path";
import { BROKEN_SUFFIX, NEXT_NAME } from "../directory/log-directory.ts";
import { readInto, removeIfThere, syncFile, writeFrom, createSynced } from "../fs/file-io.ts";
import type { FileSystem, StoredFile } from "../fs/file-system.ts";
import { FRAME_BYTES, writeFrame } from "../format/flush-frame.ts";
import { SEGMENT_HEADER_BYTES } from "../format/segment-header.ts";
import { newSegment, Segment } from "../segment/segment.ts";
import { type DamageSite, scanThrough, type SegmentLimit } from "./damage.ts";
import { SalvagedFile } from "../fs/salvaged-file.ts";
import { corrupt } from "./recover-segment.ts";

const CHUNK_BYTES = 1 << 20;

/** A gap in a segment and the entries that fill it. */
export interface FilledGap {
  readonly site: DamageSite;
  /** All entries of the gap, in order. Empty for a gap that stays. */
  readonly batches: readonly EntryBatch[];
}

/**
 * Rewrites a segment with its gaps filled and replaces the corrupt one atomically and durably. The
 * corrupt bytes are kept in `.broken` files.
 */
export async function rebuildSegment(
  fileSystem: FileSystem,
  damaged: Segment,
  limit: SegmentLimit | null,
  gaps: readonly FilledGap[],
): Promise<void> {
  const { path, header } = damaged;
  const directory = dirname(path);
  const temporary = join(directory, NEXT_NAME);
  const from = await fileSystem.open(path, "read");
  try {
    for (const { site } of gaps) {
      await keepBroken(fileSystem, from, site);
    }
    await removeIfThere(fileSystem, temporary);
    const to = await fileSystem.open(temporary, "create");
    try {
      const writer = new FlushWriter(to);
      const fields = { ...header, isRecycled: false };
      await writer.begin(newSegment(directory, fields, writer.header));
      const scanned = new Segment(path, header, damaged.seed);
      for await (const { flush, gap } of scanThrough(from, scanned, limit)) {
        const filled = gap === null ? null : fillerOf(gaps, gap);
        const batches = flush?.batches ?? filled ?? [];
        if (filled?.length === 0) {
          await writer.markGap();
        }
        await writer.write(batchesUpTo(batches, limit?.index ?? Infinity));
        scanned.nextIndex = (gap ?? batches.at(-1))?.lastIndex ?? scanned.nextIndex - 1;
        scanned.nextIndex++;
        scanned.lastChain = (gap ?? batches.at(-1))?.chain ?? scanned.lastChain;
      }
      if (limit === null) {
        await writer.write(fillerAfter(gaps, scanned.nextIndex));
      }
      await syncFile(to);
    } finally {
      await to.close();
    }
  } finally {
    await from.close();
  }
  await fileSystem.rename(temporary, path);
  await fileSystem.syncDirectory(directory);
}

function fillerOf(gaps: readonly FilledGap[], gap: DamageSite): readonly EntryBatch[] | undefined {
  const known = gaps.find(({ site }) => site.firstIndex === gap.firstIndex);
  if (gap.lastIndex >= gap.firstIndex && known?.site.lastIndex !== gap.lastIndex) {
    throw corrupt(gap.file, gap.offset, gap.firstIndex, "the damage changed during its repair");
  }
  return known?.batches;
}

/** Returns the entries after the end of the file's data, which only the durable mark accounts for. */
function fillerAfter(gaps: readonly FilledGap[], nextIndex: number): readonly EntryBatch[] {
  return gaps.find(({ site }) => site.firstIndex === nextIndex)?.batches ?? [];
}

function batchesUpTo(batches: readonly EntryBatch[], limit: number): EntryBatch[] {
  return batches
    .filter((batch) => batch.firstIndex < limit)
    .map((batch) => sliceBatch(batch, batch.firstIndex, Math.min(batch.lastIndex, limit - 1)));
}

/** Copies the bytes of a gap to a `.broken` file for diagnosis. */
export async function keepBroken(
  fileSystem: FileSystem,
  from: StoredFile,
  { file, offset, endOffset }: Pick<DamageSite, "file" | "offset" | "endOffset">,
): Promise<void> {
  const name = `${basename(file)}.${String(offset).padStart(10, "0")}${BROKEN_SUFFIX}`;
  const path = join(dirname(file), name);
  await removeIfThere(fileSystem, path);
  await createSynced(fileSystem, path, async (to) => {
    const salvaged = new SalvagedFile(from);
    const chunk = Buffer.allocUnsafeSlow(CHUNK_BYTES);
    for (let at = offset; at < endOffset; at += CHUNK_BYTES) {
      const bytes = await readInto(salvaged, chunk, 0, Math.min(CHUNK_BYTES, endOffset - at), at);
      await writeFrom(to, chunk, 0, bytes, at - offset);
    }
  });
}

/** Writes consecutive flushes to a new file. */
export class FlushWriter {
  readonly header: Buffer = Buffer.alloc(SEGMENT_HEADER_BYTES);
  readonly #file: StoredFile;
  #segment: Segment | null = null;
  #offset = SEGMENT_HEADER_BYTES;
  #number = 0;

  constructor(file: StoredFile) {
    this.#file = file;
  }

  async begin(segment: Segment): Promise<void> {
    this.#segment = segment;
    await writeFrom(this.#file, this.header, 0, this.header.length, 0);
  }

  /** A gap without any data would look like a missing segment. */
  async markGap(): Promise<void> {
    await writeFrom(this.#file, Buffer.alloc(FRAME_BYTES, 0xff), 0, FRAME_BYTES, this.#offset);
    this.#offset += FRAME_BYTES;
  }

  /** Writes each batch as a separate flush. */
  async write(batches: readonly EntryBatch[]): Promise<void> {
    const frame = Buffer.alloc(FRAME_BYTES);
    const seed = this.#segment?.seed ?? 0;
    for (const { bytes, firstIndex, prevChain } of batches) {
      writeFrame(frame, 0, seed, ++this.#number, firstIndex, prevChain, bytes.length);
      await writeFrom(this.#file, frame, 0, FRAME_BYTES, this.#offset);
      await writeFrom(this.#file, bytes, 0, bytes.length, this.#offset + FRAME_BYTES);
      this.#offset += FRAME_BYTES + bytes.length;
    }
  }
}
