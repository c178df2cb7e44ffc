import {
  frameAt,
  JOURNAL_BLOCK_BYTES,
  journalExtentBytes,
  type JournalHeader,
  seedOfFrame,
} from "../format/journal-format.ts";

/** A journal's header, or what is known without it. */
export interface FoundHeader {
  readonly header: JournalHeader;
  readonly seed: number;
  readonly extentBytes: number;
}

/**
 * Derives what a damaged or torn header said from the first frame; null if that frame is not intact. The frames of such a file
 * are replayed first. The order of the two files does not matter for the copy, and a repeated copy changes nothing.
 */
export function guessHeader(bytes: Buffer, storeId: Buffer): FoundHeader | null {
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
