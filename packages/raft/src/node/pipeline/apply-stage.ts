import { asError } from "@dt/codec/internal";
import {
  EntryType,
  recordBizType,
  recordLength,
  recordTimestamp,
  recordType,
  storedBytes,
} from "../../entry/record.ts";
import { recordOffset, sliceBatch, type EntryBatch } from "../../entry/entry-batch.ts";
import { roomForOne } from "../../entry/short-lists.ts";
import type { Configuration } from "../../core/membership/membership.ts";
import type { RaftCore } from "../../core/raft-core.ts";
import type { RaftLog } from "../../log/raft-log.ts";
import { EntryCursor } from "./entry-cursor.ts";
import { KindCheck } from "./kind-check.ts";
import type { ProposalQueue } from "./proposal-queue.ts";
import type { SessionStage } from "../sessions/session-stage.ts";
import { membershipOf } from "../recovery/recover-state.ts";
import type { AsyncStateMachine, StateMachine } from "../state-machine.ts";
import type { MachineTasks } from "../store/machine-tasks.ts";

/**
 * A large commit is applied over up to four turns, within these per-turn limits. In between, the first
 * responses go out and the next writes reach the disk. Otherwise a busy client's calls would move as one
 * batch, and client, disk and server would wait for each other. The last turn applies everything
 * committed by then, because freshness and lease reads need an up-to-date state.
 */
const TURNS = 4;
const MIN_TURN_BYTES = 256 << 10;
const MAX_TURN_BYTES = 8 << 20;
/** Bytes per log read for entries that are no longer in memory. */
const READ_BYTES = 1 << 20;
/** The size of an asynchronous batch. Reads wait for one, and a synchronous database blocks the event loop for it. */
const TASK_BYTES = 128 << 10;

export interface ApplyStageEvents {
  /** Entries were read from the log, so `run` can make progress. */
  onFetched(): void;
  /** The state machine or the log failed at `index`, and no later entry will be applied. Called once. */
  onFailed(index: number, error: Error): void;
}

/** The last entry applied to the state machine. */
export interface AppliedPosition {
  readonly index: number;
  readonly term: number;
  readonly chain: number;
  readonly timestampMs: number;
  /** The group's feature level. Default 0. */
  readonly level?: number;
}

const START: AppliedPosition = { index: 0, term: 0, chain: 0, timestampMs: 0 };

/** Applies committed entries to the state machine in index order and completes their proposals. */
export class ApplyStage<R> {
  readonly #core: RaftCore;
  readonly #log: RaftLog;
  readonly #stateMachine: Pick<
    AsyncStateMachine<R>,
    "applyBatch" | "isolatedBizType" | "postponeBatchMs"
  >;
  /** Null for a synchronous state machine. */
  readonly #tasks: MachineTasks | null;
  readonly #proposals: ProposalQueue<R>;
  readonly #events: ApplyStageEvents;
  readonly #cursor: EntryCursor;
  readonly #sessions: SessionStage<R> | null;
  /** Checks which entry kinds the state machine accepts. */
  readonly kinds: KindCheck<R>;
  #appliedIndex: number;
  /** The term of the entry at the applied index. */
  appliedTerm: number;
  appliedChain = 0;
  /** Timestamp of the last applied normal entry, by the leader's clock; 0 before the first. */
  timestampMs = 0;
  /** The number and total size of the entries applied since startup. */
  appliedEntries = 0;
  appliedBytes = 0;
  /** Mean entry size of the last applied batch. */
  #entryBytes = 0;
  /** Turns left until all committed entries must be applied. */
  #turnsLeft = TURNS;
  #isFetching = false;
  #fetched: readonly EntryBatch[] | null = null;
  #failed = false;
  /** See `AsyncStateMachine.postponeBatchMs`. */
  #isPostponed = false;
  /** The batch that spans turns, because its last entry is long or a task applies it, and its results so far. */
  #suspended: { readonly batch: EntryBatch; readonly results: R[] } | null = null;
  /** Called once, before the next entry is applied. */
  beforeNextEntry: (() => void) | null = null;
  /** A batch ends at this entry, unless it was postponed or later entries have already been read from the log. */
  holdIndex = Infinity;

  constructor(
    core: RaftCore,
    log: RaftLog,
    stateMachine: StateMachine<R>,
    proposals: ProposalQueue<R>,
    events: ApplyStageEvents,
    position: AppliedPosition = START,
    sessions: SessionStage<R> | null = null,
    groupId = 0,
    tasks: MachineTasks | null = null,
  ) {
    this.#tasks = tasks;
    this.#sessions = sessions;
    this.kinds = new KindCheck(groupId, stateMachine, sessions);
    this.#cursor = new EntryCursor(sessions, this.kinds);
    this.#cursor.startAt(position.level ?? 0);
    this.#cursor.canYield = stateMachine.yieldsTurns === true && tasks === null;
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

  /** Resumes applying after the snapshot from which the state machine was restored. */
  restored({ index, term, chain, timestampMs, level = 0 }: AppliedPosition): void {
    this.#cursor.startAt(level);
    this.#appliedIndex = index;
    this.appliedTerm = term;
    this.appliedChain = chain;
    this.timestampMs = timestampMs;
    this.#fetched = null;
    this.#suspended = null;
    this.#sessions?.abandon();
  }

  /** A batch is partly applied, so the state machine is not at the applied index. */
  get isSuspended(): boolean {
    return this.#suspended !== null;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** The state machine may hold part of a snapshot. */
  get isIncomplete(): boolean {
    return this.#tasks !== null && this.#core.isStateMissing;
  }

  /** The applied index, or -1 while a reader could see part of an entry or of a snapshot. */
  get readableIndex(): number {
    return this.#tasks !== null && (this.isSuspended || this.isIncomplete)
      ? -1
      : this.#appliedIndex;
  }

  /** The feature level at the applied index. */
  get level(): number {
    return this.#cursor.level;
  }

  /**
   * Applies the available committed entries, or only part of them unless `isHurried`. Returns true
   * if it stopped early to yield.
   */
  run(isHurried: boolean = false): boolean {
    const core = this.#core;
    const tasks = this.#tasks;
    if (this.#failed || this.#isFetching || core.isStateMissing || tasks?.isBusy === true) {
      return false;
    }
    if (this.#suspended !== null) {
      const { batch, results } = this.#suspended;
      if (tasks === null) {
        this.#apply(batch, results);
      } else {
        this.#suspended = null;
        this.#advance(batch, results);
      }
      return !this.#failed && this.#appliedIndex < core.commitIndex;
    }
    const { beforeNextEntry } = this;
    this.beforeNextEntry = null;
    beforeNextEntry?.();
    if (tasks !== null) {
      this.#startTask(tasks);
      return false;
    }
    const fetched = this.#takeFetched();
    if (fetched !== null) {
      if (!this.#applyAll(fetched)) {
        return false;
      }
      if (this.#cursor.hasYielded) {
        this.#keepRest(fetched, this.#cursor.index + 1);
        return this.#appliedIndex < core.commitIndex;
      }
      fetched.forEach(releaseBatch);
    }
    const lastIndex = Math.min(core.commitIndex, this.holdIndex);
    const count = lastIndex - this.#appliedIndex;
    if (count <= 0) {
      return this.#appliedIndex < core.commitIndex;
    }
    const partBytes = Math.max(MIN_TURN_BYTES, (count * this.#entryBytes) / this.#turnsLeft);
    const isLast = isHurried || this.#turnsLeft === 1;
    const maxBytes = isLast ? MAX_TURN_BYTES : Math.min(partBytes, MAX_TURN_BYTES);
    const batches = core.tailBatches(this.#appliedIndex + 1, lastIndex, maxBytes);
    if (batches === null) {
      this.#fetch(READ_BYTES);
      return false;
    }
    const hasMore = this.#applyAll(batches) && this.#appliedIndex < core.commitIndex;
    this.#turnsLeft = hasMore ? Math.max(1, this.#turnsLeft - 1) : TURNS;
    return hasMore;
  }

  /** Suspends the next entries as one batch, so that a slow store gets larger transactions. A later turn completes them. */
  #startTask(tasks: MachineTasks): void {
    const core = this.#core;
    // A store that got ahead of the durable log would force a reset of the log after a crash.
    const lastIndex = Math.min(
      core.commitIndex,
      this.#isPostponed ? Infinity : this.holdIndex,
      tasks.durable === null ? Infinity : core.durableIndex,
    );
    if (lastIndex <= this.#appliedIndex) {
      return;
    }
    const fetched = this.#takeFetched();
    const batches = fetched ?? core.tailBatches(this.#appliedIndex + 1, lastIndex, TASK_BYTES);
    if (batches === null) {
      this.#fetch(TASK_BYTES);
      return;
    }
    const batch = isolate(copyFirstTerm(batches), this.#stateMachine.isolatedBizType);
    if (fetched !== null) {
      this.#keepRest(fetched, batch.lastIndex + 1);
    }
    const results: R[] = [];
    this.#suspended = { batch, results };
    // A snapshot may replace the core's configurations while the task runs.
    const configuration = core.configurationAt(batch.lastIndex);
    const canGrow = batch.lastIndex === lastIndex;
    tasks
      .run("batch", () => this.#applyInTask(tasks, batch, results, configuration, canGrow))
      .catch((error: unknown) => this.#fail(batch.firstIndex, error));
  }

  async #applyInTask(
    tasks: MachineTasks,
    batch: EntryBatch,
    results: R[],
    configuration: Configuration,
    canGrow: boolean,
  ): Promise<void> {
    const cursor = this.#cursor;
    const { lastIndex: index, term, chain, bytes } = batch;
    const { level } = cursor;
    try {
      await tasks.untilSpace(async () => {
        this.#sessions?.abandon();
        results.length = 0;
        cursor.startAt(level);
        cursor.reset(batch);
        await tasks.durable?.begin();
        do {
          await tasks.awaitable(this.#stateMachine.applyBatch(cursor, results));
        } while (this.#resumes(results));
        this.#checkResults(batch, results);
        const waitMs = this.#stateMachine.postponeBatchMs?.(canGrow) ?? 0;
        this.#isPostponed = waitMs > 0;
        if (this.#isPostponed) {
          await tasks.durable?.rollBack();
          cursor.startAt(level);
          await tasks.pause("later entries", waitMs);
          this.#suspended = null;
          return;
        }
        await tasks.durable?.commit({
          index,
          term,
          chain,
          timestampMs: recordTimestamp(bytes, recordOffset(batch, index)),
          level: cursor.level,
          ...membershipOf(configuration),
        });
      });
    } catch (error) {
      // The group must stop before the next task, which could commit the open transaction.
      this.#fail(Math.max(cursor.index, batch.firstIndex), error);
    } finally {
      cursor.release();
    }
  }

  /** Keeps the fetched entries from `index` on for a later turn, and releases the others. */
  #keepRest(fetched: readonly EntryBatch[], index: number): void {
    fetched.filter(({ lastIndex }) => lastIndex < index).forEach(releaseBatch);
    this.#fetched = fetched
      .filter(({ lastIndex }) => lastIndex >= index)
      .map((batch) => sliceBatch(batch, Math.max(index, batch.firstIndex), batch.lastIndex));
  }

  /** Returns the batches read from the log, or null if there are none or they are stale. */
  #takeFetched(): readonly EntryBatch[] | null {
    const fetched = this.#fetched;
    this.#fetched = null;
    return fetched?.[0]?.firstIndex === this.#appliedIndex + 1 ? fetched : null;
  }

  /**
   * Reads entries that were evicted from memory. They are on disk, but the commit index may exceed the durable index.
   */
  #fetch(maxBytes: number): void {
    const firstIndex = this.#appliedIndex + 1;
    const lastIndex = Math.min(this.#core.commitIndex, this.#core.durableIndex, this.holdIndex);
    this.#isFetching = true;
    this.#log.read(firstIndex, lastIndex, maxBytes).then(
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
      this.#cursor.reset(batch);
      if (!this.#apply(batch, roomForOne())) {
        return false;
      }
      if (this.#cursor.hasYielded) {
        break;
      }
    }
    return true;
  }

  #apply(whole: EntryBatch, results: R[]): boolean {
    const cursor = this.#cursor;
    let batch = whole;
    try {
      if (this.#suspended === null) {
        this.kinds.onBatch(whole, this.appliedTerm, cursor.level);
      }
      do {
        void this.#stateMachine.applyBatch(cursor, results);
      } while (this.#resumes(results));
      if (cursor.hasYielded) {
        batch = sliceBatch(whole, whole.firstIndex, cursor.index);
        if (results.length === cursor.count - 1) {
          this.#suspended ??= { batch: copyFirstTerm([batch]), results };
          return true;
        }
        this.#suspended = null;
      }
      this.#checkResults(batch, results);
    } catch (error) {
      this.#sessions?.abandon();
      this.#fail(Math.max(cursor.index, batch.firstIndex), error);
      return false;
    } finally {
      cursor.release();
    }
    this.#advance(batch, results);
    return true;
  }

  /** Stores the result of the session call at which the cursor is held. Returns true if the batch continues after it. */
  #resumes(results: readonly R[]): boolean {
    const cursor = this.#cursor;
    if (!cursor.isHeld || results.length !== cursor.count) {
      return false;
    }
    this.#sessions?.keep(results[results.length - 1] as R);
    return cursor.resume();
  }

  #checkResults(batch: EntryBatch, results: readonly R[]): void {
    const cursor = this.#cursor;
    if (cursor.next() || results.length !== cursor.count) {
      throw new Error(
        `the state machine returned ${results.length} results for entries ${batch.firstIndex} to ${batch.lastIndex}; it must consume every entry and return one result for each, and set appliesAsync if it waits`,
      );
    }
  }

  /** Moves the applied position to the end of the batch, and completes its proposals. */
  #advance(batch: EntryBatch, results: readonly R[]): void {
    const cursor = this.#cursor;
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
      this.#complete(batch, cursor.denseFirstIndex, results);
    }
  }

  #complete(batch: EntryBatch, denseFirstIndex: number, results: readonly R[]): void {
    let index = denseFirstIndex;
    let at = 0;
    let recordIndex = batch.firstIndex;
    for (const result of results) {
      if (denseFirstIndex === 0) {
        // No-op or configuration entries are interleaved, so scan the records for this entry's index.
        while (batch.bytes[at + 8] !== EntryType.normal) {
          at += storedBytes(recordLength(batch.bytes, at));
          recordIndex++;
        }
        at += storedBytes(recordLength(batch.bytes, at));
        index = recordIndex++;
      }
      this.#proposals.complete(index, batch.term, result);
      index++;
    }
  }

  #fail(index: number, error: unknown): void {
    if (!this.#failed) {
      this.#failed = true;
      this.#events.onFailed(index, asError(error));
    }
  }
}

function releaseBatch({ memory }: EntryBatch): void {
  memory?.release();
}

/** Cuts the batch before its first entry of this type, or after that entry if the batch starts with it. */
function isolate(batch: EntryBatch, bizType: number | undefined): EntryBatch {
  const { bytes, firstIndex, lastIndex } = batch;
  if (bizType === undefined) {
    return batch;
  }
  for (let at = 0, index = firstIndex; index <= lastIndex; index++) {
    if (recordType(bytes, at) === EntryType.normal && recordBizType(bytes, at) === bizType) {
      return sliceBatch(batch, firstIndex, Math.max(firstIndex, index - 1));
    }
    at += storedBytes(recordLength(bytes, at));
  }
  return batch;
}

/** Joins the batches of the first term in new memory, because theirs may be reused before the next turn. */
function copyFirstTerm(batches: readonly EntryBatch[]): EntryBatch {
  const first = batches[0] as EntryBatch;
  const joined = batches.filter(({ term }) => term === first.term);
  const { lastIndex, chain } = joined.at(-1) as EntryBatch;
  const bytes = Buffer.concat(joined.map((batch) => batch.bytes));
  return { ...first, lastIndex, chain, bytes, memory: undefined };
}
