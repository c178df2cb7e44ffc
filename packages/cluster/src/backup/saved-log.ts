import { crc32 } from "@dt/codec";
import type { EntryBatch, LogBase, SnapshotMeta } from "@dt/raft";
import { scanRecords, renewEntries } from "@dt/raft/internal";

const START: LogBase = { index: 0, term: 0, chain: 0 };

/** Validates a group's log in a backup from the start: each part must follow the previous one. */
export class SavedLog {
  /** The last entry so far, or null before the first part. */
  #end: LogBase | null = null;

  get term(): number {
    return (this.#end ?? START).term;
  }

  /** Decodes the entries. Throws if they are corrupt or do not follow the previous part. */
  add(bytes: Buffer): EntryBatch[] {
    const { index, term, chain } = this.#end ?? START;
    const { batches, fault } = scanRecords(bytes, 0, bytes.length, index, term, chain);
    const last = batches.at(-1);
    if (fault !== null || last === undefined) {
      throw new Error(`log entry ${fault?.index ?? index + 1} is corrupt`);
    }
    this.#end = { index: last.lastIndex, term: last.term, chain: last.chain };
    return batches;
  }

  /** Accepts a snapshot. Throws if it is not at the end of the log, unless it is the first part. */
  meet({ index, term, chain }: Pick<SnapshotMeta, "index" | "term" | "chain">): void {
    if (this.#end !== null && (this.#end.index !== index || this.#end.chain !== chain)) {
      throw new Error(`the snapshot at entry ${index} does not match the log`);
    }
    this.#end = { index, term, chain };
  }
}

/** Rewrites a saved log for a restored group, with new members and a checksum chain unique to this restore. */
export class RenewedLog {
  readonly #saved = new SavedLog();
  /** For a log that starts with a snapshot. Null leaves the configuration to the initial members. */
  readonly #membership: Buffer | null;
  readonly #firstChain: number;
  readonly #minTerm: number;
  #chain = 0;
  /** Index of the configuration entry, or 0 before the first part. */
  #membershipIndex = 0;

  constructor(historyId: Buffer, membership: Buffer | null, minTerm: number = 0) {
    this.#minTerm = minTerm;
    this.#firstChain = crc32(historyId, 0, historyId.length);
    this.#membership = membership;
  }

  /** Returns the metadata of a snapshot in the rewritten log. */
  renewMeta(meta: SnapshotMeta): Omit<SnapshotMeta, "byteLength"> {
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
      term: Math.max(term, this.#minTerm),
      chain,
      timestampMs,
      membership: this.#membership ?? Buffer.alloc(0),
      membershipIndex: this.#membership === null ? 0 : this.#membershipIndex,
    };
  }

  /** Decodes the entries and rewrites them. */
  add(bytes: Buffer): EntryBatch[] {
    return this.#saved.add(bytes).map((batch) => {
      const renewed = renewEntries(batch, this.#chain);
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
