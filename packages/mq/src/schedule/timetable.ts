import { messageOf } from "@dt/codec/internal";
import { MAX_CLOCK_OFFSET_MS } from "@dt/raft/internal";
import { MqError } from "../errors.ts";
import { inTimeZone, isFixedTime, type NextTime } from "./local-time.ts";

/** A clock that is earlier by less than this has not been corrected. The clocks of nodes differ, too. */
const SKEW_MS = 5000;

/** How far a schedule has come. Stored schedules keep it as JSON. */
export interface Progress {
  /** The occurrences up to this time were sent or skipped. */
  readonly afterMs: number;
  /** The occurrences between these times were skipped. If a clock that was ahead returns there, they are due again. The first time is 0 for those before the schedule's creation. */
  readonly skipped: readonly [afterMs: number, beforeMs: number] | null;
  /** The occurrences from the first to the second time were sent while the clock was ahead. */
  readonly early: readonly [firstMs: number, lastMs: number] | null;
  /** The number of times that the schedule went back. Each needs a new producer, because the early occurrences fence the old one. */
  readonly rewinds: number;
}

/** The progress of a schedule that has sent nothing. */
export function startAt(afterMs: number): Progress {
  return { afterMs, skipped: [0, afterMs], early: null, rewinds: 0 };
}

/** Whether the clock has gone back since the schedule made progress. */
export function isAhead({ afterMs }: Progress, nowMs: number): boolean {
  return afterMs > nowMs + SKEW_MS;
}

/** Returns the progress after a correction of the clock, or null if no skipped occurrence is due again. */
export function rewind({ afterMs, skipped, rewinds }: Progress, nowMs: number): Progress | null {
  // Each leader's time may differ from the median. That alone must not make occurrences from before the schedule's creation due.
  const toleranceMs = skipped?.[0] === 0 ? 2 * MAX_CLOCK_OFFSET_MS : SKEW_MS;
  return skipped === null || skipped[1] <= nowMs + toleranceMs
    ? null
    : {
        afterMs: Math.max(nowMs, skipped[0]),
        skipped: null,
        early: [skipped[1], afterMs],
        rewinds: rewinds + 1,
      };
}

const INTERVAL = /^@every ([1-9]\d{0,7})s$/u;

/** The expression for an interval of whole seconds. */
export function intervalExpression(everyMs: number): string {
  return `@every ${everyMs / 1000}s`;
}

export function isInterval(cron: string): boolean {
  return INTERVAL.test(cron);
}

/** The occurrences of a cron expression, or of an interval such as `@every 90s`, which counts from the epoch. */
export class Timetable {
  readonly next: NextTime;

  private constructor(next: NextTime) {
    this.next = next;
  }

  /** Rejects with DT_MQ_OPTIONS. An expression with a year ends, and its last occurrence is due after that: pass `mayHaveEnded`. */
  static async parse(
    cron: string,
    timeZone: string,
    mayHaveEnded: boolean = false,
  ): Promise<Timetable> {
    const { Cron } = await import("croner");
    let option = "timeZone";
    try {
      const timezone = new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone;
      option = "cron";
      const everyMs = 1000 * Number(INTERVAL.exec(cron)?.[1]);
      if (everyMs > 0) {
        return new Timetable((afterMs) => (Math.floor(afterMs / everyMs) + 1) * everyMs);
      }
      const isLocal = timezone !== "UTC" && isFixedTime(cron);
      const parsed = new Cron(cron, { timezone: isLocal ? "UTC" : timezone });
      const nextRun: NextTime = (afterMs) =>
        parsed.nextRun(new Date(afterMs))?.getTime() ?? Infinity;
      const next = isLocal ? inTimeZone(nextRun, timezone) : nextRun;
      if (parsed.getOnce() !== null || (!mayHaveEnded && next(Date.now()) === Infinity)) {
        throw new RangeError("is not a cron expression with a future occurrence");
      }
      return new Timetable(next);
    } catch (cause) {
      const problems = [`${option}: ${messageOf(cause)}`];
      throw new MqError({ code: "DT_MQ_OPTIONS", problems }, { cause });
    }
  }

  /** The first occurrence that was neither sent nor skipped. */
  due({ afterMs, early }: Progress): number {
    const dueMs = this.next(afterMs);
    return early !== null && early[0] <= dueMs && dueMs <= early[1] ? this.next(early[1]) : dueMs;
  }

  /** The progress after the occurrence at `dueMs`. */
  advance(progress: Progress, dueMs: number): Progress {
    const hasSkipped = this.due(progress) < dueMs - SKEW_MS;
    const skipped = hasSkipped ? ([progress.afterMs, dueMs] as const) : progress.skipped;
    return { ...progress, afterMs: dueMs, skipped };
  }

  /** The last occurrence from `firstMs`, which is one, to `nowMs`. A binary search, because there may be millions. */
  latest(firstMs: number, nowMs: number): number {
    let latestMs = firstMs;
    for (let highMs = nowMs; highMs - latestMs >= 1000;) {
      const middleMs = Math.floor((latestMs + highMs) / 2);
      const foundMs = this.next(middleMs);
      if (foundMs <= nowMs) {
        latestMs = foundMs;
      } else {
        highMs = middleMs;
      }
    }
    return latestMs;
  }
}
