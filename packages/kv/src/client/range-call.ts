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

/** Whether the options ask for something that the first commands of this package do not know. */
export function needsRange(options: ListOptions | undefined): boolean {
  return (
    options?.revision !== undefined ||
    options?.minRevision !== undefined ||
    options?.sortBy !== undefined ||
    options?.descending === true
  );
}

/** Reads a key or a range. `what` says which half of the entries is wanted, or only their number. */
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
    return malformed("a range is one of a directory, a prefix, or from one key to another one");
  }
  const badRevision = [request.revision, request.minRevision].find(
    (revision) => !Number.isSafeInteger(revision) || revision < 0,
  );
  if (badRevision !== undefined) {
    return malformed(`revision ${String(badRevision)} is not an integer in 0..2^53-1`);
  }
  if (!SORT_FIELDS.includes(sortBy)) {
    return malformed(`sortBy ${String(sortBy)} is none of ${SORT_FIELDS.join(", ")}`);
  }
  if (sortBy !== "key" && startAfter !== "") {
    return malformed("only entries in the order of their keys have a next page");
  }
  return (
    badKey(text as string) ?? badKey((to ?? "") as string) ?? badKey(startAfter) ?? badLimit(limit)
  );
}
