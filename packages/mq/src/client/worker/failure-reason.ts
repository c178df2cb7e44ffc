import { inspect } from "node:util";
import { isError } from "@dt/codec/internal";

/** How deep causes and aggregated errors are followed. */
const MAX_DEPTH = 3;
const MAX_AGGREGATED = 5;
/** The messages of `fetch` and `Promise.any` do not say what failed. Any other one is kept as it is, because programs compare it. */
const VAGUE = new Set(["", "fetch failed", "terminated", "All promises were rejected"]);

/** The text that a job keeps for what its handler has thrown. That is the error's message, unless the message says nothing. */
export function reasonOf(error: unknown, depth: number = 0): string {
  if (!isError(error)) {
    const text =
      typeof error === "object" && error !== null && !("toString" in error) ? null : String(error);
    return text === null || text.includes("[object Object]")
      ? inspect(error, { breakLength: Infinity })
      : text;
  }
  const details =
    depth < MAX_DEPTH && VAGUE.has(error.message)
      ? detailsOf(error).map((each) => reasonOf(each, depth + 1))
      : [];
  return [error.message, details.join("; ")].filter((text) => text !== "").join(": ") || error.name;
}

function detailsOf(error: Error): readonly unknown[] {
  if ("errors" in error && error.name === "AggregateError" && Array.isArray(error.errors)) {
    return error.errors.slice(0, MAX_AGGREGATED);
  }
  return error.cause === undefined ? [] : [error.cause];
}
