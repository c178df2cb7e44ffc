// The settings, the current rate period and the leases are replicated, and the leader checks them for each delivery. An
// expired lease keeps its slot until the job is settled or removed.
//
// Last errors, progress and results are notes that travel with a worker's `settle` request. Each kind has a size limit, at
// which all replicas evict the same notes. A postponed delivery still increments the delivery count, which identifies the
// lease. The job has a second count, which the worker subtracts.
import {
  DEFAULT_SETTINGS,
  type FinishedState,
  type StoredSettings,
} from "../../../command/queue.ts";
import { formatDetails } from "../../../partition/failed-jobs.ts";
import { bitOf, wordOf } from "../../../partition/offset-set.ts";
import {
  NO_WINDOW,
  type ControlChange,
  type NoteChange,
  type NoteKind,
  type QueueControl,
  type RateWindow,
} from "../../../partition/queue-control.ts";

/** A note counts as one change for each time that it has this many characters. */
const CHANGE_CHARS = 16;

/** When this node delivered each running job of the queues that keep finished jobs. A failover loses these times. */
const STARTS = new WeakMap<QueueControl, Map<number, readonly [tries: number, startMs: number]>>();
/** Jobs that have ended under another leader stay in `STARTS`, so it is cleared at this size. */
const MAX_STARTS = 100_000;

/** The pending changes to a queue's `QueueControl`. */
export class ControlPlan {
  /** The running jobs that this plan has canceled. */
  readonly #canceled = new Set<number>();
  /** The jobs of `setFinal` in this plan. */
  readonly #final = new Set<number>();
  /** The jobs that have failed in this plan, or have left that state. */
  readonly #failed = new Map<number, boolean>();
  readonly #stored: QueueControl | null;
  readonly #nowMs: number;
  readonly #waiting = new Map<number, number>();
  readonly #notes: NoteChange[] = [];
  #settings: StoredSettings;
  #window: RateWindow;
  #isConfigured = false;
  #noteChanges = 0;

  constructor(stored: QueueControl | null, nowMs: number) {
    this.#stored = stored;
    this.#nowMs = nowMs;
    this.#settings = stored?.settings ?? DEFAULT_SETTINGS;
    this.#window = stored?.window ?? NO_WINDOW;
  }

  get settings(): StoredSettings {
    return this.#settings;
  }

  /** The number of changes, weighted by their size. */
  get size(): number {
    return this.#waiting.size + this.#noteChanges + Number(this.#isConfigured);
  }

  /** Creates the control if there is none. */
  configure(change: Partial<StoredSettings>): void {
    const settings = { ...this.#settings, ...change };
    this.#isConfigured ||=
      this.#stored === null || JSON.stringify(settings) !== JSON.stringify(this.#settings);
    this.#settings = settings;
  }

  isWaiting(offset: number): boolean {
    return (this.#wordAt(offset) & bitOf(offset)) !== 0;
  }

  setWaiting(offset: number, isWaiting: boolean): void {
    const word = this.#wordAt(offset);
    this.#waiting.set(wordOf(offset), isWaiting ? word | bitOf(offset) : word & ~bitOf(offset));
  }

  /** Does nothing without a text. */
  note(kind: NoteKind, offset: number, text: string | undefined): void {
    if (text !== undefined) {
      this.#notes.push({ kind, offset, timeMs: this.#nowMs, text });
      this.#noteChanges += 1 + Math.floor(text.length / CHANGE_CHARS);
    }
  }

  noteNext(offset: number, text: string): void {
    this.note("next", offset, text);
  }

  /** The stored and pending `next` notes that start with `prefix`. */
  nextNotes(prefix: string): (readonly [offset: number, text: string])[] {
    const pending = this.#notes.filter(({ kind }) => kind === "next");
    return [
      ...Array.from(this.#stored?.notes.next.all ?? [], ([at, { text }]) => [at, text] as const),
      ...pending.map(({ offset, text }) => [offset, text] as const),
    ].filter(([, text]) => text.startsWith(prefix));
  }

  /** Records `runNow`. The note is obsolete once the job has another number of deliveries. */
  setNext(offset: number, tries: number): void {
    this.noteNext(offset, String(tries));
  }

  isNext(offset: number, tries: number): boolean {
    return this.#stored?.notes.next.all.get(offset)?.text === String(tries);
  }

  /** Records that the worker of this delivery is writing a dead letter. */
  setFinal(offset: number, tries: number): void {
    this.#final.add(offset);
    this.noteNext(offset, `final ${tries}`);
  }

  isFinal(offset: number, tries: number): boolean {
    const stored = this.#stored?.notes.next.all.get(offset);
    return stored?.text === `final ${tries}` || this.#final.has(offset);
  }

  /** Marks a running job. */
  cancel(offset: number): void {
    this.#canceled.add(offset);
    this.note("cancel", offset, "");
  }

  isCanceled(offset: number): boolean {
    return this.#stored?.notes.cancel.all.has(offset) === true || this.#canceled.has(offset);
  }

  /** Adds a job to the history, if the queue keeps one. */
  finished(offset: number, state: FinishedState, tries: number, error?: string): void {
    if (typeof this.#settings.keepFinishedMs === "number") {
      const lastError =
        state === "failed" ? (error ?? this.#stored?.notes.error.all.get(offset)?.text) : undefined;
      const durationMs = this.#endAttempt(offset, tries);
      // A canceled job may have been waiting for a retry.
      const duration = durationMs === undefined || state === "canceled" ? [] : [durationMs];
      this.note("finished", offset, JSON.stringify([state, tries, lastError ?? null, ...duration]));
    }
  }

  /** Keeps a job that has failed for good. */
  fail(offset: number, tries: number, deliveries: number, error: string): void {
    const durationMs = this.#endAttempt(offset, tries);
    this.#failed.set(offset, true);
    this.note("failed", offset, formatDetails({ tries, deliveries, durationMs, error }));
  }

  isFailed(offset: number): boolean {
    return this.#failed.get(offset) ?? this.#stored?.failed.get(offset) !== undefined;
  }

  removeFailed(offset: number): void {
    this.#failed.set(offset, false);
    this.note("failed", offset, "");
  }

  /** The number of deliveries that a job had before it failed and was retried, or 0. */
  earlierDeliveries(offset: number): number {
    const isPending = this.#failed.size > 0 && this.#failed.has(offset);
    const note = isPending
      ? this.#notes.findLast((each) => each.kind === "retried" && each.offset === offset)
      : this.#stored?.notes.retried.all.get(offset);
    return note === undefined ? 0 : Number(note.text);
  }

  /** Returns the duration of the attempt, if this node has seen its start. */
  #endAttempt(offset: number, tries: number): number | undefined {
    const starts = this.#stored && STARTS.get(this.#stored);
    const start = starts?.get(offset);
    starts?.delete(offset);
    return start?.[0] === tries ? Math.max(0, this.#nowMs - start[1]) : undefined;
  }

  /** Whether the queue's concurrency allows another lease beside `leased`. */
  hasSlot(leased: number): boolean {
    const { concurrency } = this.#settings;
    return concurrency === null || leased < this.#shareOf(concurrency);
  }

  /** The time until the pause and the rate limit allow another attempt. It is 0 if they allow one now. */
  get msUntilStart(): number {
    const { isPaused, rate } = this.#settings;
    if (isPaused || rate === null) {
      return isPaused ? Infinity : 0;
    }
    return this.#window.count < this.#shareOf(rate.max) ? 0 : this.#msLeft(rate.perMs);
  }

  /** Records the start of an attempt, and counts it against the rate limit. The first attempt after a period starts the next one. */
  started(offset: number, tries: number): void {
    const { rate, keepFinishedMs } = this.#settings;
    if (typeof keepFinishedMs === "number" && this.#stored !== null) {
      const known = STARTS.get(this.#stored);
      const starts = known !== undefined && known.size < MAX_STARTS ? known : new Map();
      STARTS.set(this.#stored, starts.set(offset, [tries, this.#nowMs]));
    }
    if (rate !== null) {
      const { startMs, count } = this.#window;
      this.#window =
        this.#msLeft(rate.perMs) === 0
          ? { startMs: this.#nowMs, count: 1 }
          : { startMs, count: count + 1 };
    }
  }

  /** Undefined for a queue that needs no control. */
  change(): ControlChange | undefined {
    if (this.#stored === null && this.size === 0) {
      return undefined;
    }
    return {
      nowMs: this.#nowMs,
      settings: this.#isConfigured ? this.#settings : null,
      window: this.#window,
      waiting: this.#waiting,
      notes: this.#notes,
      floors: [],
    };
  }

  /** A period that starts more than its length ahead is over, because the clock was set back. */
  #msLeft(perMs: number): number {
    const elapsedMs = this.#nowMs - this.#window.startMs;
    return Math.abs(elapsedMs) < perMs ? perMs - elapsedMs : 0;
  }

  /** The shares of all partitions add up to the limit, unless the topic has more partitions than that. */
  #shareOf(limit: number): number {
    const { partition, partitions } = this.#settings;
    return Math.max(1, Math.floor(limit / partitions) + Number(partition < limit % partitions));
  }

  #wordAt(offset: number): number {
    const index = wordOf(offset);
    return this.#waiting.get(index) ?? this.#stored?.waiting.words.get(index) ?? 0;
  }
}
