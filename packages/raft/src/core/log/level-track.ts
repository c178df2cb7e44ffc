import { invariant } from "../invariant.ts";

/** The feature level that applies from `index` on. */
export interface LevelStart {
  readonly index: number;
  readonly level: number;
}

/**
 * Tracks the feature levels in a log. The first element covers everything before the second. The last
 * one applies to everything that is appended, sent or stored, even before it is committed.
 */
export class LevelTrack {
  /** Ascending by index and by level. */
  readonly #starts: LevelStart[];
  #level = 0;

  constructor(starts: readonly LevelStart[]) {
    invariant(starts.length > 0, "a log has a feature level");
    this.#starts = [...starts];
    this.#noteEnd();
  }

  /** The level at the end of the log. */
  get level(): number {
    return this.#level;
  }

  /** Returns the level at `index`, or the oldest known level for an earlier index. */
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

  /** Removes the levels that start at or after `index`. */
  truncate(index: number): void {
    while (this.#starts.length > 1 && (this.#starts.at(-1) as LevelStart).index >= index) {
      this.#starts.pop();
    }
    this.#noteEnd();
  }

  /** Resets to the level of a snapshot that replaced the log. */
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
