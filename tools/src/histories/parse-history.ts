import type { Operation } from "./operation.ts";

const OUTCOMES: readonly unknown[] = ["ok", "failed", "unknown"];

/** A line of a history file is invalid. */
export class HistoryError extends Error {
  override readonly name = "HistoryError";
  /** 1-based. */
  readonly line: number;

  constructor(line: number, problem: string, options?: ErrorOptions) {
    super(`line ${line}: ${problem}`, options);
    this.line = line;
  }
}

/** Parses one JSON operation per line and skips empty lines. Throws a `HistoryError` for an invalid line. */
export function parseHistory(text: string): Operation[] {
  return parseLines(text, problemOf) as Operation[];
}

/** Returns what is wrong with the object of a line, or null. */
type Check = (fields: Record<string, unknown>) => string | null;

/** Like `parseHistory`, for any objects that pass `check`. */
export function parseLines(text: string, check: Check): object[] {
  return text
    .split("\n")
    .flatMap((line, at) => (line.trim() === "" ? [] : [parseLine(line, at + 1, check)]));
}

function parseLine(text: string, line: number, check: Check): object {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw new HistoryError(line, "invalid JSON", { cause });
  }
  if (typeof value !== "object" || value === null) {
    throw new HistoryError(line, "not an object");
  }
  const problem = check(value as Record<string, unknown>);
  if (problem !== null) {
    throw new HistoryError(line, problem);
  }
  return value;
}

function problemOf(fields: Record<string, unknown>): string | null {
  const { op, key, client, start, end, outcome, value, expected, found, swapped } = fields;
  if (typeof key !== "string") {
    return "key must be a string";
  }
  if (typeof client !== "string" && typeof client !== "number") {
    return "client must be a number or a string";
  }
  if (!OUTCOMES.includes(outcome)) {
    return "outcome must be ok, failed or unknown";
  }
  if (typeof start !== "number" || (outcome !== "unknown" && typeof end !== "number")) {
    return "start and end must be numbers";
  }
  if (outcome !== "unknown" && (end as number) < start) {
    return "the operation ends before it starts";
  }
  switch (op) {
    case "get":
      return outcome === "ok" && !isValue(found) ? "found must be a string or null" : null;
    case "put":
      return typeof value === "string" ? null : "value must be a string";
    case "delete":
      return null;
    case "cas":
      if (typeof value !== "string" || !isValue(expected)) {
        return "value must be a string, and expected a string or null";
      }
      return outcome === "ok" && typeof swapped !== "boolean" ? "swapped must be a boolean" : null;
    default:
      return "op must be get, put, delete or cas";
  }
}

function isValue(value: unknown): boolean {
  return typeof value === "string" || value === null;
}
