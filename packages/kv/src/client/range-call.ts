import { KvCommand } from "../command/numbers.ts";
import {
  encodeRead,
  SORT_FIELDS,
  type KeyChoice,
  type ReadReply,
  type ReadRequest,
} from "../command/read/range.ts";
import type { Decode } from "@dt/rpc";
import type { KvError } from "../errors.ts";
import { badKey, badLimit, malformed } from "./client-check.ts";
import { flagsOf, type ListOptions } from "./client-options.ts";
import type { GroupCalls } from "./group-calls.ts";

/** Whether the options need the range command, because get and list do not support them. */
export function needsRange(options: ListOptions | undefined): boolean {
  return (
    options?.revision !== undefined ||
    options?.minRevision !== undefined ||
    options?.sortBy !== undefined ||
    options?.descending === true
  );
}

/** Reads a key or a range. `what` selects full entries, keys only, or the count. */
export function readRange<T>(
  calls: GroupCalls,
  range: KeyChoice,
  options: ListOptions | undefined,
  what: "entries" | "keys" | "count",
  decode: Decode<ReadReply<T>>,
): Promise<ReadReply<T>> {
  const { revision = 0, minRevision = 0, startAfter = "", sortBy = "key" } = options ?? {};
  const request: ReadRequest = {
    range,
    startAfter,
    limit: what === "count" ? 1 : (options?.limit ?? 0),
    isKeysOnly: what !== "entries",
    isCounted: what === "count",
    sortBy,
    isDescending: options?.descending === true,
    flags: flagsOf(options),
    revision,
    minRevision,
  };
  return calls.call(
    badRead(request),
    KvCommand.range,
    encodeRead,
    request,
    decode,
    calls.readOf(options),
    options,
  );
}

function badRead(request: ReadRequest): KvError | null {
  const { range, startAfter, limit, sortBy } = request;
  const { key, directory, prefix, from, to }: Partial<Record<string, unknown>> = { ...range };
  const texts = [key, directory, prefix, from].filter((text) => text !== undefined);
  const [text] = texts;
  if (texts.length !== 1) {
    return malformed("a range must have exactly one of directory, prefix and from");
  }
  const badRevision = [request.revision, request.minRevision].find(
    (revision) => !Number.isSafeInteger(revision) || revision < 0,
  );
  if (badRevision !== undefined) {
    return malformed(`revision must be an integer in 0..2^53-1, but is ${String(badRevision)}`);
  }
  if (!SORT_FIELDS.includes(sortBy)) {
    return malformed(`sortBy must be one of ${SORT_FIELDS.join(", ")}, but is ${String(sortBy)}`);
  }
  if (sortBy !== "key" && startAfter !== "") {
    return malformed("startAfter requires sorting by key");
  }
  return (
    badKey(text as string) ?? badKey((to ?? "") as string) ?? badKey(startAfter) ?? badLimit(limit)
  );
}
