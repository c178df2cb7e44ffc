import { bisect } from "@dt/codec/internal";

/** A log entry, with the partition's counters before it. */
export interface OffsetIndexEntry {
  /** The offset of the entry's first message. */
  readonly offset: number;
  readonly index: number;
  /** The total size of all earlier batches. */
  readonly bytes: number;
  /** The highest timestamp of all earlier messages, or -1 if there are none. */
  readonly timestampMs: number;
  /** When the leader appended the entry. */
  readonly stampMs: number;
}

const FIRST_SPACING_BYTES = 64 << 10;
/** Bounds the size of the index in a snapshot, regardless of the size of the partition. */
const MAX_INDEX_ENTRIES = 8192;

/**
 * A sparse index from offsets and timestamps to log entries, with one entry per `spacingBytes`. When it is full,
 * every second entry is dropped and the spacing doubles. The index is identical on all replicas.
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

  /**
   * Whether the next log entry, which follows `bytes` bytes of batches, should be indexed. The first one after
   * `compactionIndex` is, so that readers can skip the entries of compaction.
   */
  isDue(bytes: number, compactionIndex: number = 0): boolean {
    const last = this.#entries.at(-1);
    return (
      last === undefined || bytes - last.bytes >= this.#spacingBytes || last.index < compactionIndex
    );
  }

  add(entry: OffsetIndexEntry): void {
    this.#entries.push(entry);
    if (this.#entries.length > MAX_INDEX_ENTRIES) {
      this.#entries = this.#entries.filter((_, at) => at % 2 === 0);
      const { bytes } = this.#entries[0] ?? entry;
      // Large batches can make the actual spacing wider than the nominal one.
      const meanBytes = Math.ceil((entry.bytes - bytes) / this.#entries.length);
      this.#spacingBytes = Math.max(2 * this.#spacingBytes, meanBytes);
    }
  }

  /** Returns the last entry at or before `offset`, or null if the partition starts later. */
  atOffset(offset: number): OffsetIndexEntry | null {
    return this.#last((entry) => entry.offset <= offset);
  }

  /** Returns the last entry that is preceded only by older messages. A search for the timestamp starts there. */
  beforeTime(timestampMs: number): OffsetIndexEntry | null {
    return this.#last((entry) => entry.timestampMs < timestampMs) ?? this.#entries[0] ?? null;
  }

  /** Binary search for the last entry that satisfies `isBefore`, which must hold for all earlier entries too. */
  #last(isBefore: (entry: OffsetIndexEntry) => boolean): OffsetIndexEntry | null {
    const count = bisect(0, this.#entries.length, (at) =>
      isBefore(this.#entries[at] as OffsetIndexEntry),
    );
    return this.#entries[count - 1] ?? null;
  }

  /** Drops the entries that are not needed to find `offset` or later offsets. */
  trim(offset: number): void {
    const first = this.#entries.findLastIndex((entry) => entry.offset <= offset);
    if (first > 0) {
      this.#entries.splice(0, first);
    }
  }

  /** Replaces all entries up to `first` with it, unless the index already starts later. */
  startAt(first: OffsetIndexEntry): void {
    if (this.atOffset(first.offset) !== null) {
      this.trim(first.offset);
      this.#entries[0] = first;
    }
  }

  clear(): void {
    this.#entries = [];
  }
}
