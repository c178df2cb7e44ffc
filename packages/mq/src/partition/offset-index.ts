/** A place in the log: an entry, and what was counted before it. */
export interface OffsetIndexEntry {
  /** Of the entry's first message. */
  readonly offset: number;
  readonly index: number;
  /** Bytes of all batches before it. */
  readonly bytes: number;
  /** The highest time that a message before it has; -1 when there is none. */
  readonly timestampMs: number;
  /** When the leader appended the entry. */
  readonly stampMs: number;
}

const FIRST_SPACING_BYTES = 64 << 10;
/** So that they take little in a snapshot, however large the partition is. */
const MAX_INDEX_ENTRIES = 8192;

/**
 * A sparse table from offsets and times to entries: one mark about every so many bytes. When there are too many, every
 * second one goes, and the next ones are twice as far apart. All replicas have the same ones.
 */
export class OffsetIndex {
  #entries: OffsetIndexEntry[] = [];
  #spacingBytes = FIRST_SPACING_BYTES;

  get all(): readonly OffsetIndexEntry[] {
    return this.#entries;
  }

  get spacingBytes(): number {
    return this.#spacingBytes;
  }

  restore(entries: OffsetIndexEntry[], spacingBytes: number): void {
    this.#entries = entries;
    this.#spacingBytes = spacingBytes;
  }

  /** Whether the next entry, with so many bytes before it, is to have a mark. */
  isDue(bytes: number): boolean {
    const last = this.#entries.at(-1);
    return last === undefined || bytes - last.bytes >= this.#spacingBytes;
  }

  add(entry: OffsetIndexEntry): void {
    this.#entries.push(entry);
    if (this.#entries.length > MAX_INDEX_ENTRIES) {
      this.#entries = this.#entries.filter((_, at) => at % 2 === 0);
      const { bytes } = this.#entries[0] ?? entry;
      // Large batches are further apart than they have to be.
      const meanBytes = Math.ceil((entry.bytes - bytes) / this.#entries.length);
      this.#spacingBytes = Math.max(2 * this.#spacingBytes, meanBytes);
    }
  }

  /** The last one at or before an offset; null when the partition begins later. */
  atOffset(offset: number): OffsetIndexEntry | null {
    return this.#last((entry) => entry.offset <= offset);
  }

  /** The last one before which every message is older: the first message of that time or later is behind it. */
  beforeTime(timestampMs: number): OffsetIndexEntry | null {
    return this.#last((entry) => entry.timestampMs < timestampMs) ?? this.#entries[0] ?? null;
  }

  /** The last one of which `isBefore` is true; it is for all before, too. */
  #last(isBefore: (entry: OffsetIndexEntry) => boolean): OffsetIndexEntry | null {
    let low = 0;
    let high = this.#entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#entries[middle] as OffsetIndexEntry)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return this.#entries[low - 1] ?? null;
  }

  /** Forgets what is not needed to find `offset` and later ones. */
  trim(offset: number): void {
    const first = this.#entries.findLastIndex((entry) => entry.offset <= offset);
    if (first > 0) {
      this.#entries.splice(0, first);
    }
  }

  clear(): void {
    this.#entries = [];
  }
}
