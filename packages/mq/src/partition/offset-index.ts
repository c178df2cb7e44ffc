/** A place in the log: an entry, and what was counted before it. */
export interface Mark {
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
const MAX_MARKS = 8192;

/**
 * A sparse table from offsets and times to entries: one mark about every so many bytes. When there are too many, every
 * second one goes, and the next ones are twice as far apart. All replicas have the same ones.
 */
export class Marks {
  #marks: Mark[] = [];
  #spacingBytes = FIRST_SPACING_BYTES;

  get all(): readonly Mark[] {
    return this.#marks;
  }

  get spacingBytes(): number {
    return this.#spacingBytes;
  }

  restore(marks: Mark[], spacingBytes: number): void {
    this.#marks = marks;
    this.#spacingBytes = spacingBytes;
  }

  /** Whether the next entry, with so many bytes before it, is to have a mark. */
  isDue(bytes: number): boolean {
    const last = this.#marks.at(-1);
    return last === undefined || bytes - last.bytes >= this.#spacingBytes;
  }

  add(mark: Mark): void {
    this.#marks.push(mark);
    if (this.#marks.length > MAX_MARKS) {
      this.#marks = this.#marks.filter((_, at) => at % 2 === 0);
      const { bytes } = this.#marks[0] ?? mark;
      // Large batches are further apart than they have to be.
      const meanBytes = Math.ceil((mark.bytes - bytes) / this.#marks.length);
      this.#spacingBytes = Math.max(2 * this.#spacingBytes, meanBytes);
    }
  }

  /** The last one at or before an offset; null when the partition begins later. */
  atOffset(offset: number): Mark | null {
    return this.#last((mark) => mark.offset <= offset);
  }

  /** The last one before which every message is older: the first message of that time or later is behind it. */
  beforeTime(timestampMs: number): Mark | null {
    return this.#last((mark) => mark.timestampMs < timestampMs) ?? this.#marks[0] ?? null;
  }

  /** The last one of which `isBefore` is true; it is for all before, too. */
  #last(isBefore: (mark: Mark) => boolean): Mark | null {
    let low = 0;
    let high = this.#marks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#marks[middle] as Mark)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return this.#marks[low - 1] ?? null;
  }

  /** Forgets what is not needed to find `offset` and later ones. */
  trim(offset: number): void {
    const first = this.#marks.findLastIndex((mark) => mark.offset <= offset);
    if (first > 0) {
      this.#marks.splice(0, first);
    }
  }

  clear(): void {
    this.#marks = [];
  }
}
