/** Returns the first occurrence after a time, or Infinity. */
export type NextTime = (afterMs: number) => number;

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
const OFFSET = /([+-])(\d\d):(\d\d)/u;

/** Whether an expression names times of the day. One with a wildcard in its time follows the real time instead, as in cron. */
export function isFixedTime(cron: string): boolean {
  const fields = cron.trim().toLowerCase().split(/\s+/u);
  const time = fields.slice(0, fields.length > 5 ? 3 : 2);
  return time.every((field) => field !== "@hourly" && !/[*?/]/u.test(field));
}

/**
 * Takes the occurrences of `next`, which are in UTC, as local times. A time that daylight saving repeats occurs the first time.
 * One that it skips occurs at the end of the gap.
 */
export function inTimeZone(next: NextTime, timeZone: string): NextTime {
  const format = new Intl.DateTimeFormat("en", { timeZone, timeZoneName: "longOffset" });
  const offsetAt = (ms: number): number => {
    const [, sign, hours = 0, minutes = 0] = OFFSET.exec(format.format(ms)) ?? [];
    return (sign === "-" ? -MINUTE_MS : MINUTE_MS) * (60 * Number(hours) + Number(minutes));
  };
  const instantOf = (localMs: number): number => {
    const [before, after] = [offsetAt(localMs - DAY_MS), offsetAt(localMs + DAY_MS)];
    if (offsetAt(localMs - before) === before) {
      return localMs - before;
    }
    // This takes no step unless the time is in a gap. Offsets change at whole minutes.
    let ms = localMs - after;
    while (offsetAt(ms) !== after) {
      ms = (Math.floor(ms / MINUTE_MS) + 1) * MINUTE_MS;
    }
    return ms;
  };
  return (afterMs) => {
    let localMs = next(afterMs + offsetAt(afterMs));
    while (localMs < Infinity && instantOf(localMs) <= afterMs) {
      localMs = next(localMs);
    }
    return localMs < Infinity ? instantOf(localMs) : Infinity;
  };
}
