/** The size that a note counts with, apart from its text. */
const NOTE_BYTES = 64;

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

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get all(): ReadonlyMap<number, JobNote> {
    return this.#notes;
  }

  set(offset: number, note: JobNote): void {
    this.delete(offset);
    this.#notes.set(offset, note);
    this.#bytes += NOTE_BYTES + Buffer.byteLength(note.text);
  }

  delete(offset: number): void {
    const note = this.#notes.get(offset);
    if (note !== undefined) {
      this.#notes.delete(offset);
      this.#bytes -= NOTE_BYTES + Buffer.byteLength(note.text);
    }
  }

  /** Enforces the size limit, and evicts the notes from before `oldestMs`. */
  evict(oldestMs: number): void {
    for (const [offset, { timeMs }] of this.#notes) {
      if (this.#bytes <= this.#maxBytes && timeMs >= oldestMs) {
        return;
      }
      this.delete(offset);
      this.floor = Math.max(this.floor, offset + 1);
    }
  }
}
