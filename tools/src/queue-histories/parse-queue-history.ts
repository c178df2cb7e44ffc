import { parseLines } from "../histories/parse-history.ts";
import type { QueueEvent } from "./queue-event.ts";

const OUTCOMES: readonly unknown[] = ["ok", "failed", "unknown"];
const ADD_OUTCOMES: readonly unknown[] = ["added", "ignored", "replaced", "failed", "unknown"];
const REMOVE_OUTCOMES: readonly unknown[] = ["removed", "kept", "unknown"];
const RETRY_OUTCOMES: readonly unknown[] = ["retried", "kept", "unknown"];

/** Parses one JSON event per line and skips empty lines. Throws a `HistoryError` for an invalid line. */
export function parseQueueHistory(text: string): QueueEvent[] {
  return parseLines(text, problemOf) as QueueEvent[];
}

function problemOf(fields: Record<string, unknown>): string | null {
  const { event, producer, consumer, partition, offset, value, key, outcome, group } = fields;
  const hasPosition = typeof partition === "string" && Number.isSafeInteger(offset);
  switch (event) {
    case "send":
      if (typeof producer !== "string" || typeof value !== "string") {
        return "producer and value must be strings";
      }
      if (typeof key !== "string" && key !== null) {
        return "key must be a string or null";
      }
      if (typeof (fields["tombstone"] ?? false) !== "boolean") {
        return "tombstone must be a boolean";
      }
      if (!OUTCOMES.includes(outcome)) {
        return "outcome must be ok, failed or unknown";
      }
      return outcome === "ok" && !hasPosition
        ? "an acknowledged send needs a partition and an offset"
        : null;
    case "read":
      if (typeof consumer !== "string" || typeof value !== "string") {
        return "consumer and value must be strings";
      }
      if (group !== undefined && typeof group !== "string") {
        return "group must be a string";
      }
      return hasPosition ? null : "a read needs a partition and an offset";
    case "move":
    case "give":
      return typeof consumer === "string" && typeof partition === "string"
        ? null
        : "consumer and partition must be strings";
    case "compact":
      return typeof partition === "string" ? null : "partition must be a string";
    case "add":
      return problemOfCall(fields, ADD_OUTCOMES.includes(outcome), "outcome");
    case "remove":
      return problemOfCall(fields, REMOVE_OUTCOMES.includes(outcome), "outcome");
    case "retry":
      return problemOfCall(fields, RETRY_OUTCOMES.includes(outcome), "outcome");
    case "failed":
      return problemOfCall(fields, true, "value");
    case "run":
      return problemOfCall(fields, typeof fields["isDone"] === "boolean", "isDone");
    case "result":
      return problemOfCall(fields, typeof fields["result"] === "string", "result");
    default:
      return "event must be send, read, move, give or compact, or for a job add, run, remove, result, retry or failed";
  }
}

/** `isValid` is the check of the event's own field, `name`. */
function problemOfCall(
  { value, startMs, endMs }: Record<string, unknown>,
  isValid: boolean,
  name: string,
): string | null {
  if (typeof value !== "string" || typeof startMs !== "number" || typeof endMs !== "number") {
    return "a job's event needs a value, startMs and endMs";
  }
  return isValid ? null : `${name} is missing or invalid`;
}
