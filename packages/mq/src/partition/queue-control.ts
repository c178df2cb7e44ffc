import type { ByteReader, ByteWriter } from "@dt/codec";
import { DEFAULT_SETTINGS, type StoredSettings } from "../command/queue.ts";
import { FailedJobs, type Failure } from "./failed-jobs.ts";
import { JobNotes, type JobNote } from "./job-notes.ts";
import { OffsetSet, readWords, writeWords, type OffsetWords } from "./offset-set.ts";

/** Their positions are stored. */
const KEPT_KINDS = [
  "error",
  "progress",
  "result",
  "duplicate",
  "next",
  "cancel",
  "finished",
  "retried",
] as const;
/**
 * `retried` and the later kinds require `FAILED_JOBS_LEVEL`. A `failed` note has the `FailureDetails` of a job, or no text if the
 * job is no longer failed. It stays in the log, and a snapshot has one `failedBlock` note for each block of `FailedJobs` instead.
 */
const NOTE_KINDS = [...KEPT_KINDS, "failed", "failedBlock"] as const;
/** The number of kinds at feature level 3. The others store no floor. */
const FIRST_KINDS = 4;
export type NoteKind = (typeof NOTE_KINDS)[number];
type KeptKind = (typeof KEPT_KINDS)[number];

/** How long a sender can ask whether its job was a duplicate. */
const DUPLICATE_MS = 600_000;
/** How long a worker may still name a lease that it had before the job failed. */
const RETRIED_MS = 24 * 3_600_000;

/** The current period of a rate limit. */
export interface RateWindow {
  readonly startMs: number;
  /** The number of attempts that have started in it. */
  readonly count: number;
}

export const NO_WINDOW: RateWindow = { startMs: 0, count: 0 };

export interface NoteChange extends JobNote {
  readonly kind: NoteKind;
  readonly offset: number;
}

/** The part of a change that requires feature level 3. */
export interface ControlChange {
  /** The leader's time, which expires notes. It is 0 in a snapshot. */
  readonly nowMs: number;
  /** Null if they are unchanged. */
  readonly settings: StoredSettings | null;
  readonly window: RateWindow;
  readonly waiting: OffsetWords;
  readonly notes: readonly NoteChange[];
  /** The `floor` of each kind of note. Empty except in a snapshot. */
  readonly floors: readonly number[];
}

/** The settings of a queue, its waiting jobs if it is indexed, its failed jobs, and its notes about jobs. The limits are part of the feature level. */
export class QueueControl {
  settings: StoredSettings = DEFAULT_SETTINGS;
  window: RateWindow = NO_WINDOW;
  /** The due jobs before `nextOffset` that were never delivered. Only an indexed queue has any. */
  readonly waiting: OffsetSet = new OffsetSet();
  readonly failed: FailedJobs = new FailedJobs();
  readonly notes: Readonly<Record<KeptKind, JobNotes>> = {
    /** The last error of an unfinished job. */
    error: new JobNotes(8 << 20),
    /** The last progress of an unfinished job, as JSON. */
    progress: new JobNotes(4 << 20),
    /** The `{ value }` or `{ error }` of a finished job, as JSON. */
    result: new JobNotes(16 << 20),
    /** For a message with the id of an unfinished job: the offset of that job if the message was ignored, or "" if it has replaced it. For a repeated id without `unique`: its own offset. */
    duplicate: new JobNotes(4 << 20),
    /** For an open job of `runNow`: its number of deliveries at that time. For a leased job: see `setFinal` and `LostTakes`. */
    next: new JobNotes(8 << 20),
    /** Marks a job that was canceled while it ran. */
    cancel: new JobNotes(8 << 20),
    /** The `[state, tries, error]` of a finished job, as JSON. */
    finished: new JobNotes(16 << 20, true),
    /** For a failed job that was retried: its number of deliveries until then, so that its next leases differ from those. */
    retried: new JobNotes(4 << 20),
  };

  /** `index` is that of the change's log entry. */
  apply(change: ControlChange, startOffset: number, index: number): void {
    const { nowMs, settings, window, waiting, notes, floors } = change;
    this.settings = settings ?? this.settings;
    this.window = window;
    this.waiting.assign(waiting, startOffset);
    let failures: Map<number, Failure | null> | undefined;
    for (const { kind, offset, timeMs, text } of notes) {
      if (kind === "failed") {
        const isFailed = text !== "" && offset >= startOffset;
        (failures ??= new Map()).set(offset, isFailed ? { offset, timeMs, index } : null);
      } else if (kind === "failedBlock") {
        this.failed.restore(offset, text);
      } else {
        this.notes[kind].set(offset, { timeMs, text });
      }
    }
    if (failures !== undefined) {
      this.failed.assign(failures);
    }
    floors.forEach((floor, at) => (this.notes[KEPT_KINDS[at] as KeptKind].floor = floor));
    this.notes.error.evict(0);
    this.notes.progress.evict(0);
    this.notes.next.evict(0);
    this.notes.cancel.evict(0);
    this.notes.result.evict(nowMs - resultRetentionOf(this.settings));
    this.notes.finished.evict(nowMs - (this.settings.keepFinishedMs ?? -1));
    this.notes.duplicate.evict(nowMs - DUPLICATE_MS);
    this.notes.retried.evict(nowMs - RETRIED_MS);
  }

  /** Call when an open job is finished or trimmed. */
  forget(offset: number): void {
    this.notes.error.delete(offset);
    this.notes.progress.delete(offset);
    this.notes.next.delete(offset);
    this.notes.cancel.delete(offset);
  }

  /** The change that creates this state. */
  toChange(): ControlChange {
    const notes: NoteChange[] = KEPT_KINDS.flatMap((kind) =>
      Array.from(this.notes[kind].all, ([offset, note]) => ({ kind, offset, ...note })),
    );
    for (const [offset, { text }] of this.failed.blocks) {
      notes.push({ kind: "failedBlock", offset, timeMs: 0, text });
    }
    const floors = KEPT_KINDS.slice(0, FIRST_KINDS).map((kind) => this.notes[kind].floor);
    const { settings, window } = this;
    return { nowMs: 0, settings, window, waiting: this.waiting.words, notes, floors };
  }
}

/** A result lasts at least as long as its job is in the history. */
export function resultRetentionOf({ resultRetentionMs, keepFinishedMs }: StoredSettings): number {
  return Math.max(resultRetentionMs, keepFinishedMs ?? 0);
}

/** `time · settings as JSON · window start · window count · waiting`, then `kind · offset · time · text` for each note, then the floors. */
export function writeControl(out: ByteWriter, change: ControlChange): void {
  out.varint(change.nowMs);
  out.lenUtf8(change.settings === null ? "" : JSON.stringify(change.settings));
  out.varint(change.window.startMs);
  out.varint(change.window.count);
  writeWords(out, change.waiting);
  out.varint(change.notes.length);
  for (const { kind, offset, timeMs, text } of change.notes) {
    out.varint(NOTE_KINDS.indexOf(kind));
    out.varint(offset);
    out.varint(timeMs);
    out.lenUtf8(text);
  }
  out.varint(change.floors.length);
  change.floors.forEach((floor) => out.varint(floor));
}

export function readControl(input: ByteReader): ControlChange {
  const nowMs = input.varint();
  const json = input.utf8(input.varint());
  const settings = json === "" ? null : (JSON.parse(json) as StoredSettings);
  const window = { startMs: input.varint(), count: input.varint() };
  const waiting = readWords(input);
  const notes: NoteChange[] = [];
  for (let left = input.varint(); left > 0; left--) {
    notes.push({
      kind: NOTE_KINDS[input.varint()] as NoteKind,
      offset: input.varint(),
      timeMs: input.varint(),
      text: input.utf8(input.varint()),
    });
  }
  const floors: number[] = [];
  for (let left = input.varint(); left > 0; left--) {
    floors.push(input.varint());
  }
  return { nowMs, settings, window, waiting, notes, floors };
}
