import type { HardState, LogState, RaftLog, Write } from "@dt/raft";
import assert from "node:assert/strict";
import { readRecords, recordsOf, store } from "./entry-maker.ts";

/** The contents of a log. The record of index i is at position i - 1, from `firstIndex` on. */
export interface LogContent {
  readonly hardState: HardState;
  readonly firstIndex: number;
  readonly records: readonly Buffer[];
}

const EMPTY: LogContent = {
  hardState: { term: 0, vote: 0, commitIndex: 0 },
  firstIndex: 1,
  records: [],
};

/** A model of what a log must hold: its acknowledged writes and those still pending. */
export class LogModel {
  #acked: LogContent = EMPTY;
  /** The log may start at or before this index. */
  #headIndex = 1;
  #pending: Write[] = [];

  get acked(): LogContent {
    return this.#acked;
  }

  /** Submits a write and resolves when it is acknowledged. Never settles if the power is cut first. */
  async write(log: RaftLog, write: Write): Promise<void> {
    this.#pending.push(write);
    await store(log, write);
    assert.equal(this.#pending.shift(), write, "writes must be acknowledged in call order");
    for (const content of steps(this.#acked, write)) {
      this.#acked = content;
    }
  }

  /** Returns an independent copy, for testing several crash outcomes. */
  copy(): LogModel {
    const copy = new LogModel();
    copy.#acked = this.#acked;
    copy.#headIndex = this.#headIndex;
    copy.#pending = [...this.#pending];
    return copy;
  }

  /** Allows the log to compact entries. */
  dropHead(log: RaftLog, beforeIndex: number): void {
    this.#headIndex = beforeIndex;
    log.dropHead(beforeIndex);
  }

  /** Adopts the contents that `check` has verified after a crash. */
  adopt(content: LogContent): void {
    this.#acked = content;
    this.#pending = [];
  }

  /**
   * Checks that a reopened log holds all acknowledged writes and at most a prefix of the pending
   * ones. Within a write, the order is hard state, truncation, then each entry.
   */
  async check(log: RaftLog, state: LogState): Promise<LogContent> {
    const records = await readRecords(log, state.lastIndex);
    const { hardState, firstIndex } = state;
    const found: LogContent = { hardState, firstIndex, records };
    let content = this.#acked;
    if (this.#isSame(content, found)) {
      return found;
    }
    for (const write of this.#pending) {
      for (content of steps(content, write)) {
        if (this.#isSame(content, found)) {
          return found;
        }
      }
    }
    assert.fail(
      `the log holds ${describe(found)}; ${describe(this.#acked)} was acknowledged, ` +
        `and writes up to ${describe(content)} were in flight`,
    );
  }

  #isSame(expected: LogContent, found: LogContent): boolean {
    const { firstIndex } = found;
    return (
      firstIndex >= expected.firstIndex &&
      firstIndex <= Math.max(expected.firstIndex, this.#headIndex) &&
      isSame(expected, found)
    );
  }
}

/** Yields the intermediate states of a write. */
function* steps(before: LogContent, write: Write): Generator<LogContent> {
  let { hardState, firstIndex, records } = before;
  if (write.hardState !== null) {
    hardState = write.hardState;
    yield { hardState, firstIndex, records };
  }
  if (write.reset !== null) {
    firstIndex = write.reset.index + 1;
    records = Array.from({ length: write.reset.index }, () => NOTHING);
    yield { hardState, firstIndex, records };
  }
  if (write.truncateFrom > 0) {
    records = records.slice(0, write.truncateFrom - 1);
    yield { hardState, firstIndex, records };
  }
  for (const record of write.batches.flatMap(recordsOf)) {
    records = [...records, record];
    yield { hardState, firstIndex, records };
  }
}

const NOTHING: Buffer = Buffer.alloc(0);

/** True if the hard states match, and the entries from the first index of `b` on. */
function isSame(a: LogContent, b: LogContent): boolean {
  return (
    a.records.length === b.records.length &&
    a.hardState.term === b.hardState.term &&
    a.hardState.vote === b.hardState.vote &&
    a.records.every((record, i) => i < b.firstIndex - 1 || record.equals(b.records[i] as Buffer))
  );
}

function describe(content: LogContent): string {
  const { hardState, records } = content;
  return `${content.firstIndex} to ${records.length} in term ${hardState.term} with vote ${hardState.vote}`;
}
