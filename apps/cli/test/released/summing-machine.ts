import type { EntryCursor, StateMachine } from "@dt/raft";

/** Adds up the numbers of a log, and in order: a missing, doubled or swapped one changes the result. */
export class SummingMachine implements StateMachine<number> {
  sum = 0;

  applyBatch(entries: EntryCursor, results: number[]): void {
    while (entries.next()) {
      results.push(this.add(entries.buf.readInt32BE(entries.start)));
    }
  }

  add(amount: number): number {
    this.sum = (this.sum * 31 + amount) % 1_000_000_007;
    return this.sum;
  }
}
