import { InvalidArgumentError } from "commander";
import { positiveInteger } from "./arguments.ts";

const UNITS_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

const UNITS_BYTES: Readonly<Record<string, number>> = {
  "": 1,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
  TiB: 2 ** 40,
};

/** Parses `90s`, `12h` or `7d`. Returns null for `none`. */
export function parseTime(text: string): number | null {
  return parse(text, UNITS_MS, "Expected a duration such as 90s, 12h or 7d.");
}

/** Like `parseTime`, but rejects `none`. */
export function parsePause(text: string): number {
  return given(parseTime(text), "Expected a duration such as 500ms or 10s.");
}

/** Like `parsePause`, but a number without a unit is in milliseconds. */
export function parseTimeout(text: string): number {
  return Number.isNaN(Number(text)) ? parsePause(text) : positiveInteger(text);
}

/** Parses `1000000`, `64MiB` or `10GiB`. Returns null for `none`. */
export function parseBytes(text: string): number | null {
  return parse(text, UNITS_BYTES, "Expected a size such as 1000000, 64MiB or 10GiB.");
}

/** Like `parseBytes`, but rejects `none`. */
export function parseSize(text: string): number {
  return given(parseBytes(text), "Expected a size such as 64MiB or 10GiB.");
}

export function formatTime(ms: number | null): string {
  return format(ms, UNITS_MS);
}

export function formatBytes(bytes: number | null): string {
  return format(bytes, UNITS_BYTES);
}

function given(value: number | null, problem: string): number {
  if (value === null) {
    throw new InvalidArgumentError(problem);
  }
  return value;
}

function parse(
  text: string,
  units: Readonly<Record<string, number>>,
  problem: string,
): number | null {
  if (text === "none") {
    return null;
  }
  const [, digits = "", unit = ""] = /^(\d+)([A-Za-z]*)$/u.exec(text) ?? [];
  const value = Number(digits) * (Object.hasOwn(units, unit) ? (units[unit] ?? 0) : 0);
  if (!Number.isSafeInteger(value) || value < 1) {
    throw new InvalidArgumentError(problem);
  }
  return value;
}

/** Uses the largest unit that divides the value evenly. */
function format(value: number | null, units: Readonly<Record<string, number>>): string {
  if (value === null) {
    return "none";
  }
  const [unit, size] = Object.entries(units).findLast(([, each]) => value % each === 0) ?? ["", 1];
  return `${value / size}${unit}`;
}

/** Date.parse is too lenient: it reads latest-10 as a day in 2001. */
const ISO_TIME =
  /^(\d{4}-\d\d(?:-\d\d)?)(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)?)?$/u;

/** Returns null unless the text is a time in ISO 8601 format. */
export function timestampOf(text: string): number | null {
  const [, day = ""] = ISO_TIME.exec(text) ?? [];
  const dayMs = Date.parse(day);
  // Date.parse would turn 31 February into a day in March.
  const isDay = dayMs >= 0 && new Date(dayMs).toISOString().startsWith(day);
  const timestampMs = isDay ? Date.parse(text) : -1;
  return timestampMs >= 0 ? timestampMs : null;
}
