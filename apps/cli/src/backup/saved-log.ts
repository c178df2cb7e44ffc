import { crc32 } from "@dt/codec";
import {
  renewEntries,
  scanRecords,
  type EntryBatch,
  type LogBase,
  type SnapshotMeta,
} from "@dt/raft";

const START: LogBase = { index: 0, term: 0, chain: 0 };

/** The log of a group as a backup has it, read from its beginning: each part has to continue the one before. */
export class SavedLog {
  /** The last entry so far; null before the first part. */
  #end: LogBase | null = null;

  /** The entries in these bytes. Throws for what does not continue the log, or is damaged. */
  add(bytes: Buffer): EntryBatch[] {
    const { index, term, chain } = this.#end ?? START;
    const { batches, fault } = scanRecords(bytes, 0, bytes.length, index, term, chain);
    const last = batches.at(-1);
    if (fault !== null || last === undefined) {
      throw new Error(`entry ${fault?.index ?? index + 1} of its log is damaged`);
    }
    this.#end = { index: last.lastIndex, term: last.term, chain: last.chain };
    return batches;
  }

  /** A snapshot stands here. Throws for one of another place, unless it is the first part. */
  meet({ index, term, chain }: Pick<SnapshotMeta, "index" | "term" | "chain">): void {
    if (this.#end !== null && (this.#end.index !== index || this.#end.chain !== chain)) {
      throw new Error(`the snapshot at entry ${index} does not belong to its log`);
    }
    this.#end = { index, term, chain };
  }
}

/** Makes the log of a new group out of it: one that no other restore has, and with other members. */
export class RenewedLog {
  readonly #saved = new SavedLog();
  readonly #membership: Buffer;
  readonly #firstChain: number;
  #chain = 0;
  /** Index of the entry with the configuration; 0 before the first part. */
  #membershipIndex = 0;

  constructor(historyId: Buffer, membership: Buffer) {
    this.#firstChain = crc32(historyId, 0, historyId.length);
    this.#membership = membership;
  }

  /** What a snapshot stands for there. */
  place(meta: SnapshotMeta): Omit<SnapshotMeta, "byteLength"> {
    const { index, term, timestampMs } = meta;
    this.#saved.meet(meta);
    if (this.#membershipIndex === 0) {
      this.#membershipIndex = index;
      this.#chain = this.#firstChain;
    }
    const chain = this.#chain;
    return {
      id: `${index}-${chain.toString(16).padStart(8, "0")}-0`,
      index,
      term,
      chain,
      timestampMs,
      membership: this.#membership,
      membershipIndex: this.#membershipIndex,
    };
  }

  /** The entries in these bytes, as they are there. */
  add(bytes: Buffer): EntryBatch[] {
    return this.#saved.add(bytes).map((batch) => {
      const isFirst = this.#membershipIndex === 0;
      const renewed = renewEntries(batch, this.#chain, isFirst ? this.#membership : null);
      this.#membershipIndex ||= batch.firstIndex;
      this.#chain = renewed.chain;
      return renewed;
    });
  }
}

export async function joined(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  const parts: Buffer[] = [];
  for await (const chunk of chunks) {
    parts.push(chunk);
  }
  return Buffer.concat(parts);
}
