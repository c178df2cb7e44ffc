/** The size that a note counts with, apart from its text. */
const NOTE_BYTES = 64;
/** The number of consecutive offsets in a block. */
export const BLOCK_MESSAGES = 1024;

/** A text about one job. */
export interface JobNote {
  readonly timeMs: number;
  readonly text: string;
}

/** Texts about jobs, by offset. At the size limit the oldest ones are evicted, identically on all replicas. */
export class JobNotes {
  /** No note from this offset on was evicted. */
  floor = 0;
  /** In the order of their last change. */
  readonly #notes = new Map<number, JobNote>();
  readonly #maxBytes: number;
  #bytes = 0;

  /** The number of notes in each block, or null if they are not counted. */
  readonly #blocks: Map<number, number> | null;

  constructor(maxBytes: number, countsBlocks: boolean = false) {
    this.#blocks = countsBlocks ? new Map() : null;
    this.#maxBytes = maxBytes;
  }

  get all(): ReadonlyMap<number, JobNote> {
    return this.#notes;
  }

  /** The numbers of the blocks that have notes. Requires `countsBlocks`. */
  get blocks(): number[] {
    return [...(this.#blocks?.keys() ?? [])];
  }

  set(offset: number, note: JobNote): void {
    this.delete(offset);
    this.#notes.set(offset, note);
    this.#count(offset, 1);
    this.#bytes += NOTE_BYTES + Buffer.byteLength(note.text);
  }

  delete(offset: number): void {
    const note = this.#notes.get(offset);
    if (note !== undefined) {
      this.#notes.delete(offset);
      this.#count(offset, -1);
      this.#bytes -= NOTE_BYTES + Buffer.byteLength(note.text);
    }
  }

  #count(offset: number, change: number): void {
    const block = Math.floor(offset / BLOCK_MESSAGES);
    const count = (this.#blocks?.get(block) ?? 0) + change;
    if (count === 0) {
      this.#blocks?.delete(block);
    } else {
      this.#blocks?.set(block, count);
    }
  }

  /** Enforces the size limit, and evicts the notes from before `oldestMs`. */
  evict(oldestMs: number): void {
    if (this.#notes.size === 0) {
      return;
    }
    for (const [offset, { timeMs }] of this.#notes) {
      if (this.#bytes <= this.#maxBytes && timeMs >= oldestMs) {
        return;
      }
      this.delete(offset);
      this.floor = Math.max(this.floor, offset + 1);
    }
  }
}
