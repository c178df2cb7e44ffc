import { invariant } from "../invariant.ts";

/** From `index` on, replicas work at `level`. */
export interface LevelStart {
  readonly index: number;
  readonly level: number;
}

/**
 * The levels of a log. The first element stands for everything before the second; the last one counts for what is
 * appended, sent and stored, committed or not.
 */
export class LevelTrack {
  /** Ascending by index and by level. */
  readonly #starts: LevelStart[];
  #level = 0;

  constructor(starts: readonly LevelStart[]) {
    invariant(starts.length > 0, "a log has a level");
    this.#starts = [...starts];
    this.#noteEnd();
  }

  /** Of the log's end. */
  get level(): number {
    return this.#level;
  }

  /** The level in force at `index`; the oldest known one for what lies before. */
  at(index: number): number {
    const start = this.#starts.findLast((each) => each.index <= index) ?? this.#starts[0];
    return (start as LevelStart).level;
  }

  append(start: LevelStart): void {
    if (start.level > this.level) {
      this.#starts.push(start);
      this.#noteEnd();
    }
  }

  /** Entries at and above `index` are gone. */
  truncate(index: number): void {
    while (this.#starts.length > 1 && (this.#starts.at(-1) as LevelStart).index >= index) {
      this.#starts.pop();
    }
    this.#noteEnd();
  }

  /** The log was replaced by a snapshot that is of this level. */
  reset(base: LevelStart): void {
    this.#starts.splice(0, this.#starts.length, base);
    this.#noteEnd();
  }

  clone(): LevelTrack {
    return new LevelTrack(this.#starts);
  }

  #noteEnd(): void {
    this.#level = (this.#starts.at(-1) as LevelStart).level;
  }
}
