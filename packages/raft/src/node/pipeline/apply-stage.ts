import { EntryType, recordLength, storedBytes } from "../../entry/record.ts";
import type { EntryBatch } from "../../entry/entry-batch.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { RaftLog } from "../../log/raft-log.ts";
import { EntryCursor } from "./entry-cursor.ts";
import { KindCheck } from "./kind-check.ts";
import type { ProposalQueue } from "./proposal-queue.ts";
import type { SessionStage } from "../sessions/session-stage.ts";
import type { StateMachine } from "../state-machine.ts";

/**
 * What is committed at once is applied in up to four turns, within these limits for each. Meanwhile the first answers leave and the
 * next writes reach the disk; else the calls of a busy client go round as one lump, for which client, disk and server wait in turn.
 * The last of these turns takes all that is committed by then: freshness and reads by a lease need a state that has caught up.
 */
const TURNS = 4;
const MIN_TURN_BYTES = 256 << 10;
const MAX_TURN_BYTES = 8 << 20;
/** Entries fetched from the log at once when memory does not hold them. */
const READ_BYTES = 1 << 20;

export interface ApplyStageEvents {
  /** Entries were read from the log: `run` has something to do again. */
  onFetched(): void;
  /** The state machine or the log failed at `index`; nothing beyond it will be applied. Called once. */
  onFailed(index: number, error: Error): void;
}

/** An entry that the state machine stands at. */
export interface AppliedPosition {
  readonly index: number;
  readonly term: number;
  readonly chain: number;
  readonly timestampMs: number;
  /** Of the group; default 0. */
  readonly level?: number;
}

const START: AppliedPosition = { index: 0, term: 0, chain: 0, timestampMs: 0 };

/** Hands committed entries to the state machine in index order and answers who waits for them. */
export class ApplyStage<R> {
  readonly #core: RaftCore;
  readonly #log: RaftLog;
  readonly #stateMachine: StateMachine<R>;
  readonly #proposals: ProposalQueue<R>;
  readonly #events: ApplyStageEvents;
  readonly #cursor: EntryCursor;
  readonly #sessions: SessionStage<R> | null;
  /** Which entries the state machine takes. */
  readonly kinds: KindCheck<R>;
  #appliedIndex: number;
  /** Of the entry at the applied index. */
  appliedTerm: number;
  appliedChain = 0;
  /** Leader's wall clock of the last normal entry applied; 0 before any. */
  timestampMs = 0;
  /** The entries applied since the start, and their bytes. */
  appliedEntries = 0;
  appliedBytes = 0;
  /** Size of an entry, as of the last batch that was applied. */
  #entryBytes = 0;
  /** Until everything is applied that is committed. */
  #turnsLeft = TURNS;
  #isFetching = false;
  #fetched: readonly EntryBatch[] | null = null;
  #failed = false;

  constructor(
    core: RaftCore,
    log: RaftLog,
    stateMachine: StateMachine<R>,
    proposals: ProposalQueue<R>,
    events: ApplyStageEvents,
    position: AppliedPosition = START,
    sessions: SessionStage<R> | null = null,
    groupId = 0,
  ) {
    this.#sessions = sessions;
    this.kinds = new KindCheck(groupId, stateMachine, sessions);
    this.#cursor = new EntryCursor(sessions, this.kinds);
    this.#cursor.startAt(position.level ?? 0);
    this.#core = core;
    this.#log = log;
    this.#stateMachine = stateMachine;
    this.#proposals = proposals;
    this.#events = events;
    this.#appliedIndex = core.appliedIndex;
    this.appliedTerm = position.term;
    this.appliedChain = position.chain;
    this.timestampMs = position.timestampMs;
  }

  /** The state machine was restored from a snapshot: applying goes on behind it. */
  restored({ index, term, chain, timestampMs, level = 0 }: AppliedPosition): void {
    this.#cursor.startAt(level);
    this.#appliedIndex = index;
    this.appliedTerm = term;
    this.appliedChain = chain;
    this.timestampMs = timestampMs;
    this.#fetched = null;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** What all replicas do alike at the applied index. */
  get level(): number {
    return this.#cursor.level;
  }

  /** Applies what is committed and at hand, or unless it `isHurried` a part of it; returns true when it stopped only to let others run. */
  run(isHurried: boolean = false): boolean {
    const core = this.#core;
    if (this.#failed || this.#isFetching || core.isStateMissing) {
      return false;
    }
    const fetched = this.#takeFetched();
    if (fetched !== null) {
      if (!this.#applyAll(fetched)) {
        return false;
      }
      fetched.forEach(releaseBatch);
    }
    const count = core.commitIndex - this.#appliedIndex;
    if (count <= 0) {
      return false;
    }
    const partBytes = Math.max(MIN_TURN_BYTES, (count * this.#entryBytes) / this.#turnsLeft);
    const isLast = isHurried || this.#turnsLeft === 1;
    const maxBytes = isLast ? MAX_TURN_BYTES : Math.min(partBytes, MAX_TURN_BYTES);
    const batches = core.tailBatches(this.#appliedIndex + 1, core.commitIndex, maxBytes);
    if (batches === null) {
      this.#fetch();
      return false;
    }
    const hasMore = this.#applyAll(batches) && this.#appliedIndex < core.commitIndex;
    this.#turnsLeft = hasMore ? Math.max(1, this.#turnsLeft - 1) : TURNS;
    return hasMore;
  }

  /** What was read from the log for now; null for none. */
  #takeFetched(): readonly EntryBatch[] | null {
    const fetched = this.#fetched;
    this.#fetched = null;
    return fetched?.[0]?.firstIndex === this.#appliedIndex + 1 ? fetched : null;
  }

  /** What memory has dropped is on this disk; the commit index may be ahead of it. */
  #fetch(): void {
    const firstIndex = this.#appliedIndex + 1;
    const lastIndex = Math.min(this.#core.commitIndex, this.#core.durableIndex);
    this.#isFetching = true;
    this.#log.read(firstIndex, lastIndex, READ_BYTES).then(
      (batches) => {
        this.#isFetching = false;
        this.#fetched = batches;
        this.#events.onFetched();
      },
      (error: unknown) => {
        this.#isFetching = false;
        if (firstIndex === this.#appliedIndex + 1 && !this.#core.isStateMissing) {
          this.#fail(firstIndex, error);
        }
      },
    );
  }

  #applyAll(batches: readonly EntryBatch[]): boolean {
    for (const batch of batches) {
      if (!this.#apply(batch)) {
        return false;
      }
    }
    return true;
  }

  #apply(batch: EntryBatch): boolean {
    const cursor = this.#cursor;
    const results: R[] = [];
    cursor.reset(batch);
    try {
      this.#stateMachine.applyBatch(cursor, results);
      while (cursor.isHeld && results.length === cursor.count) {
        this.#sessions?.keep(results[results.length - 1] as R);
        if (!cursor.resume()) {
          break;
        }
        this.#stateMachine.applyBatch(cursor, results);
      }
      if (cursor.next() || results.length !== cursor.count) {
        throw new Error(
          `the state machine answered ${results.length} of the entries ${batch.firstIndex} to ${batch.lastIndex}`,
        );
      }
    } catch (error) {
      this.#sessions?.abandon();
      this.#fail(Math.max(cursor.index, batch.firstIndex), error);
      return false;
    } finally {
      cursor.release();
    }
    this.#appliedIndex = batch.lastIndex;
    this.appliedTerm = batch.term;
    this.appliedChain = batch.chain;
    this.appliedBytes += batch.bytes.length;
    const entries = batch.lastIndex - batch.firstIndex + 1;
    this.appliedEntries += entries;
    this.#entryBytes = Math.trunc(batch.bytes.length / entries);
    if (cursor.count > 0) {
      this.timestampMs = cursor.timestampMs;
    }
    if (cursor.sessionCount > 0) {
      this.#sessions?.settle(batch, results, this.#proposals);
    } else if (this.#proposals.count > 0) {
      this.#answer(batch, cursor.denseFirstIndex, results);
    }
    return true;
  }

  #answer(batch: EntryBatch, denseFirstIndex: number, results: readonly R[]): void {
    let index = denseFirstIndex;
    let at = 0;
    let recordIndex = batch.firstIndex;
    for (const result of results) {
      if (denseFirstIndex === 0) {
        // No-ops or configurations stand between the entries: find this one's index in the bytes.
        while (batch.bytes[at + 8] !== EntryType.normal) {
          at += storedBytes(recordLength(batch.bytes, at));
          recordIndex++;
        }
        at += storedBytes(recordLength(batch.bytes, at));
        index = recordIndex++;
      }
      this.#proposals.answer(index, batch.term, result);
      index++;
    }
  }

  #fail(index: number, error: unknown): void {
    if (!this.#failed) {
      this.#failed = true;
      this.#events.onFailed(index, error instanceof Error ? error : new Error(String(error)));
    }
  }
}

function releaseBatch({ memory }: EntryBatch): void {
  memory?.release();
}
