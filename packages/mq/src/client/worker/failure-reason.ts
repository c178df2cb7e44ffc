import { inspect } from "node:util";
import { isError } from "@dt/codec/internal";

/** How deep causes and aggregated errors are followed. */
const MAX_DEPTH = 3;
const MAX_AGGREGATED = 5;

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
    depth < MAX_DEPTH ? detailsOf(error).map((each) => reasonOf(each, depth + 1)) : [];
  return [error.message, details.join("; ")].filter((text) => text !== "").join(": ") || error.name;
}

/** `fetch` reports every network error as a TypeError whose cause has the reason. */
function detailsOf(error: Error): readonly unknown[] {
  if ("errors" in error && error.name === "AggregateError" && Array.isArray(error.errors)) {
    return error.errors.slice(0, MAX_AGGREGATED);
  }
  const isVague = error.message === "" || error.name === "TypeError";
  return isVague && error.cause !== undefined ? [error.cause] : [];
}
