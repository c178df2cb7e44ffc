import { ANY, type OptionRules, type Remedies } from "@dt/codec/internal";
import { MAX_BATCH_BYTES, MAX_BATCH_KEYS } from "../command/write/batch-put.ts";
import type { PutRequest } from "../command/write/put.ts";
import { checker, type KvError } from "../errors.ts";
import { Rejection, rejectionCode, type RejectionCode } from "../rejection.ts";
import { badKey, badValue, malformed, rejection } from "./client-check.ts";

/** A batch after client-side validation. Invalid items are rejected individually, and the others are sent. */
export interface CheckedBatch<T> {
  readonly items: readonly T[];
  /** One element per original item, null for an item that is sent. The field is null if all items are sent. */
  readonly rejections: readonly (RejectionCode | null)[] | null;
}

const PUT_RULES: OptionRules<PutRequest> = { key: ANY, value: ANY };
const REMEDIES: Remedies = { ifAbsent: "use batch", lease: "use batch" };

/** Returns an error that names the offending item if the batch as a whole is malformed. */
export function checkPuts(puts: readonly PutRequest[]): CheckedBatch<PutRequest> | Error {
  for (let i = 0; Array.isArray(puts) && i < puts.length; i++) {
    const invalid =
      typeof puts[i] === "object"
        ? checker.errorIn<PutRequest>(puts[i], PUT_RULES, REMEDIES)
        : null;
    if (invalid !== null) {
      return invalid;
    }
  }
  const batch = checkItems("puts", puts, (put) =>
    typeof put === "object" && put !== null
      ? (badKey(put.key) ?? badValue(put.key, put.value))
      : malformed("expected an object with a key and a value"),
  );
  if (!("items" in batch)) {
    return batch;
  }
  // A character takes at least one byte, so an oversized batch can be rejected before it is encoded.
  let bytes = 0;
  for (const { key, value } of batch.items) {
    bytes += key.length + value.length;
  }
  return bytes > MAX_BATCH_BYTES ? rejection(Rejection.batchTooLarge) : batch;
}

/** See `checkPuts`. */
export function checkKeys(keys: readonly string[]): CheckedBatch<string> | KvError {
  return checkItems("keys", keys, badKey);
}

function checkItems<T>(
  name: string,
  items: readonly T[],
  check: (item: T) => KvError | null,
): CheckedBatch<T> | KvError {
  if (!Array.isArray(items)) {
    return malformed(`${name} must be an array`);
  }
  if (items.length > MAX_BATCH_KEYS) {
    return rejection(Rejection.batchTooLarge);
  }
  let rejections: (RejectionCode | null)[] | null = null;
  for (let i = 0; i < items.length; i++) {
    const error = check(items[i] as T);
    if (error === null) {
      continue;
    }
    const { fault } = error;
    if (fault.code === rejectionCode(Rejection.requestMalformed)) {
      return malformed(`${name}[${i}]: ${fault.reason}`, fault.key);
    }
    rejections ??= items.map(() => null);
    rejections[i] = fault.code as RejectionCode;
  }
  const sent = rejections === null ? items : items.filter((_item, i) => rejections[i] === null);
  return { items: sent, rejections };
}

/** Merges the server's results with the client-side rejections, in the original order. */
export function mergeResults<R>(
  { rejections }: CheckedBatch<unknown>,
  results: readonly R[],
): readonly (R | { readonly isOk: false; readonly code: RejectionCode })[] {
  if (rejections === null) {
    return results;
  }
  let next = 0;
  return rejections.map((code) =>
    code === null ? (results[next++] as R) : ({ isOk: false, code } as const),
  );
}
