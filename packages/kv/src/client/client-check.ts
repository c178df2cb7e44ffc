// Hot path: per call. Client-side validation, and conversion of server rejections to KvError.
import { readUint64 } from "@dt/codec/internal";
import type { RpcError } from "@dt/rpc";
import type { CasExpectation } from "../command/write/cas.ts";
import type { ValueInput } from "../command/key-field.ts";
import { KvError } from "../errors.ts";
import { isRejectionCode, Rejection, rejectionCode } from "../rejection.ts";
import { rejectionReason } from "../rejection-reason.ts";
import { MAX_KEY_BYTES } from "../store/byte-key.ts";
import {
  DEFAULT_LIMITS,
  MAX_HISTORY_BYTES,
  type HistoryLimits,
} from "../store/history/history-limits.ts";
import { MAX_VALUE_BYTES } from "../store/record.ts";
import type { KvCallOptions } from "./client-options.ts";
import { keyOf } from "./describe-argument.ts";

const UINT32_LIMIT = 0x1_0000_0000;

/** Checks that the key can be encoded. The server does the remaining checks. */
export function badKey(key: string): KvError | null {
  if (typeof key !== "string") {
    return malformed(`the key must be a string, but is ${nameOf(key)}`);
  }
  // A character takes at least one byte, and a leading slash does not count.
  if (key.length > MAX_KEY_BYTES + 1) {
    return rejection(Rejection.keyTooLong, key);
  }
  return key.isWellFormed() ? null : rejection(Rejection.keyNotUtf8, key);
}

/** Only strings and byte arrays have a length that can be trusted when they are copied into a frame. */
export function badValue(key: string, value: ValueInput): KvError | null {
  if (typeof value !== "string" && !(value instanceof Uint8Array)) {
    return malformed(`the value must be a string or a Uint8Array, but is ${nameOf(value)}`, key);
  }
  if (value.length > MAX_VALUE_BYTES) {
    return rejection(Rejection.valueTooLarge, key);
  }
  return typeof value === "string" && !value.isWellFormed()
    ? malformed("the value contains a lone surrogate, which cannot be encoded as UTF-8", key)
    : null;
}

export function badLimit(limit: number): KvError | null {
  return Number.isInteger(limit) && limit >= 0 && limit < UINT32_LIMIT
    ? null
    : malformed(`limit must be an integer in 0..${UINT32_LIMIT - 1}, but is ${nameOf(limit)}`);
}

export function badLimits(limits: Partial<HistoryLimits>): KvError | null {
  const wrong = Object.entries(limits).find(
    ([name, value]: [string, unknown]) =>
      !Object.hasOwn(DEFAULT_LIMITS, name) ||
      (value !== undefined &&
        (!Number.isSafeInteger(value) ||
          Number(value) < 0 ||
          (name === "bytes" && Number(value) > MAX_HISTORY_BYTES))),
  );
  return wrong === undefined
    ? null
    : malformed(
        `invalid history limit ${wrong[0]} (${nameOf(wrong[1])}): revisions and ageMs must be non-negative integers, ` +
          `and bytes must be an integer in 0..${MAX_HISTORY_BYTES}`,
      );
}

/** Requires exactly one of `revision` and `value`. Given both, the swap would silently ignore one. */
export function badExpectation(key: string, expected: CasExpectation): KvError | null {
  const { revision, value }: Partial<Record<"revision", number> & Record<"value", unknown>> =
    expected ?? {};
  if ((revision === undefined) === (value === undefined)) {
    return malformed("expected must have exactly one of revision and value", key);
  }
  if (revision === undefined) {
    return value === null ? null : badValue(key, value as ValueInput);
  }
  return Number.isSafeInteger(revision) && revision >= 0
    ? null
    : malformed(`revision must be an integer in 0..2^53-1, but is ${nameOf(revision)}`, key);
}

/** Validates the options of untyped callers. */
export function badOptions(options: KvCallOptions | null | undefined): KvError | null {
  if (options === undefined || options === null) {
    return null;
  }
  const { timeoutMs, signal, onHeader } = options;
  if (timeoutMs !== undefined && !(typeof timeoutMs === "number" && timeoutMs > 0)) {
    return malformed(`timeoutMs must be a number above 0, but is ${nameOf(timeoutMs)}`);
  }
  if (onHeader !== undefined && typeof onHeader !== "function") {
    return malformed(`onHeader must be a function, but is ${nameOf(onHeader)}`);
  }
  return signal === undefined || signal instanceof AbortSignal
    ? null
    : malformed(`signal must be an AbortSignal, but is ${nameOf(signal)}`);
}

/** Converts a rejection by the store to a KvError. Returns any other error unchanged. */
export function toKvError(error: RpcError, argument?: unknown): Error {
  const { fault } = error;
  if (fault.code !== "DT_RPC_REMOTE" || !isRejectionCode(fault.remoteCode ?? "")) {
    return error;
  }
  const code = fault.remoteCode as ReturnType<typeof rejectionCode>;
  const key = keyOf(argument);
  const { remoteMessage: reason, detail } = fault;
  const isCompacted = code === rejectionCode(Rejection.compacted) && detail?.length === 8;
  const oldest = isCompacted ? { oldestRevision: readUint64(detail, 0) } : {};
  return new KvError({ code, reason, key, ...oldest }, { cause: error });
}

export function rejection(value: Rejection, key?: string): KvError {
  return new KvError({ code: rejectionCode(value), reason: rejectionReason(value), key });
}

export function malformed(reason: string, key?: string): KvError {
  return new KvError({ code: rejectionCode(Rejection.requestMalformed), reason, key });
}

/** Describes an invalid argument for an error message without printing all of its contents. */
function nameOf(value: unknown): string {
  if (typeof value === "object" && value !== null) {
    return `an instance of ${value.constructor?.name ?? "null"}`;
  }
  return typeof value === "string"
    ? `the string ${JSON.stringify(value.slice(0, 50))}`
    : String(value);
}
