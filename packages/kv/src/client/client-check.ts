// Hot path: per call. What can be refused without asking the server, and its answers as errors of this package.
import { readUint64 } from "@dt/codec";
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

/** Whether the key can be encoded at all; the server checks the rest. */
export function badKey(key: string): KvError | null {
  if (typeof key !== "string") {
    return malformed(`the key is not a string but ${nameOf(key)}`);
  }
  // A character is a byte at least, and the leading slash does not count.
  if (key.length > MAX_KEY_BYTES + 1) {
    return rejection(Rejection.keyTooLong, key);
  }
  return key.isWellFormed() ? null : rejection(Rejection.keyNotUtf8, key);
}

/** Anything but text and bytes has no length that could be trusted when it is copied into a frame. */
export function badValue(key: string, value: ValueInput): KvError | null {
  if (typeof value !== "string" && !(value instanceof Uint8Array)) {
    return malformed(`the value is neither a string nor a Uint8Array but ${nameOf(value)}`, key);
  }
  if (value.length > MAX_VALUE_BYTES) {
    return rejection(Rejection.valueTooLarge, key);
  }
  return typeof value === "string" && !value.isWellFormed()
    ? malformed("the value has a lone surrogate, which UTF-8 cannot carry", key)
    : null;
}

export function badLimit(limit: number): KvError | null {
  return Number.isInteger(limit) && limit >= 0 && limit < UINT32_LIMIT
    ? null
    : malformed(`limit ${nameOf(limit)} is not an integer in 0..${UINT32_LIMIT - 1}`);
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
        `${wrong[0]} ${nameOf(wrong[1])} is no limit of a history: revisions and ageMs are integers from 0 on, and bytes ` +
          `one in 0..${MAX_HISTORY_BYTES}`,
      );
}

/** Exactly one of the two is there: a swap that looked at one alone would not be what was asked for. */
export function badExpectation(key: string, expected: CasExpectation): KvError | null {
  const { revision, value }: Partial<Record<"revision", number> & Record<"value", unknown>> =
    expected ?? {};
  if ((revision === undefined) === (value === undefined)) {
    return malformed("expected is either a revision or a value", key);
  }
  if (revision === undefined) {
    return value === null ? null : badValue(key, value as ValueInput);
  }
  return Number.isSafeInteger(revision) && revision >= 0
    ? null
    : malformed(`revision ${nameOf(revision)} is not an integer in 0..2^53-1`, key);
}

/** What a caller without types may have put where the options belong. */
export function badOptions(options: KvCallOptions | null | undefined): KvError | null {
  if (options === undefined || options === null) {
    return null;
  }
  if (typeof options !== "object") {
    return malformed(`the options are no object but ${nameOf(options)}`);
  }
  const { timeoutMs, signal, onHeader } = options;
  if (timeoutMs !== undefined && !(typeof timeoutMs === "number" && timeoutMs > 0)) {
    return malformed(`timeoutMs ${nameOf(timeoutMs)} is not a number above 0`);
  }
  if (onHeader !== undefined && typeof onHeader !== "function") {
    return malformed(`onHeader is no function but ${nameOf(onHeader)}`);
  }
  return signal === undefined || signal instanceof AbortSignal
    ? null
    : malformed(`the signal is not an AbortSignal but ${nameOf(signal)}`);
}

/** The refusal in an answer; any other answer is left as it is. */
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

/** A wrong argument in a message: what it is, not all that is in it. */
function nameOf(value: unknown): string {
  if (typeof value === "object" && value !== null) {
    return `of the class ${value.constructor?.name ?? "null"}`;
  }
  return typeof value === "string"
    ? `the text ${JSON.stringify(value.slice(0, 50))}`
    : String(value);
}
