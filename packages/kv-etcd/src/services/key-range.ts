import { rejected } from "../protocol/etcd-error.ts";
import { toText } from "./store.ts";

/** The keys of a request. `to` is exclusive, and the range is unbounded if it is omitted. */
export interface KeySpan {
  readonly from: string;
  readonly to?: string;
}

export interface SpanFields {
  readonly key?: Uint8Array;
  readonly range_end?: Uint8Array;
}

/** A single key is the range up to the same key followed by a zero byte. */
export function toSpan({ key, range_end: end }: SpanFields): KeySpan {
  if (key === undefined || key.length === 0) {
    throw rejected("key is not provided");
  }
  const from = toText(key);
  if (end === undefined || end.length === 0) {
    return { from, to: `${from}\0` };
  }
  return end.length === 1 && end[0] === 0 ? { from } : { from, to: toText(end) };
}

export function isWithin(key: string, { from, to }: KeySpan): boolean {
  return key >= from && (to === undefined || key < to);
}

/** Returns the longest prefix that all keys of a span share, such as `/a/` for the range from `/a/` to `/a0`. */
export function commonBegin({ from, to = "" }: KeySpan): string {
  let length = 0;
  while (length < from.length && from[length] === to[length]) {
    length++;
  }
  const isLastStep =
    to.length === length + 1 && from.charCodeAt(length) + 1 === to.charCodeAt(length);
  return from.slice(0, isLastStep ? length + 1 : length);
}

export function overlap(a: KeySpan, b: KeySpan): boolean {
  return isWithin(a.from, b) || isWithin(b.from, a);
}
