import type { LogState, TermRun } from "@dt/raft";

/** The indexes and terms of a log. By Raft's log matching property, they identify its entries. */
export class LogTerms {
  lastIndex: number;
  #runs: TermRun[];

  constructor(lastIndex: number = 0, runs: readonly TermRun[] = []) {
    this.lastIndex = lastIndex;
    this.#runs = runs.filter(({ firstIndex }) => firstIndex <= lastIndex);
  }

  static of({ lastIndex, prevIndex, prevTerm, termRuns }: LogState): LogTerms {
    return new LogTerms(lastIndex, [{ firstIndex: prevIndex, term: prevTerm }, ...termRuns]);
  }

  get lastTerm(): number {
    return this.termAt(this.lastIndex) ?? 0;
  }

  /** Undefined after the end, and for an entry that was compacted before the log was opened. */
  termAt(index: number): number | undefined {
    return index > this.lastIndex
      ? undefined
      : this.#runs.findLast(({ firstIndex }) => firstIndex <= index)?.term;
  }

  /** Whether the log has the last entry of another, or has compacted it. */
  contains({ lastIndex, lastTerm }: LogTerms): boolean {
    return lastIndex <= this.lastIndex && (this.termAt(lastIndex) ?? lastTerm) === lastTerm;
  }

  upTo(index: number): LogTerms {
    return new LogTerms(Math.min(index, this.lastIndex), this.#runs);
  }

  append(term: number, lastIndex: number): void {
    if (term !== this.lastTerm) {
      this.#runs.push({ firstIndex: this.lastIndex + 1, term });
    }
    this.lastIndex = lastIndex;
  }

  toString(): string {
    return `entry ${this.lastIndex} of term ${this.lastTerm}`;
  }
}
