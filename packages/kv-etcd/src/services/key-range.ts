import { rejected } from "../protocol/etcd-error.ts";
import { toText } from "./store.ts";

/** Which keys a request is about. `to` is not meant any more; left out, there is no end. */
export interface KeySpan {
  readonly from: string;
  readonly to?: string;
}

export interface SpanFields {
  readonly key?: Uint8Array;
  readonly range_end?: Uint8Array;
}

/** One key is a span, too: the next key is the same with a zero behind it. */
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

/** What all keys of a span begin with, and no more than they need: `/a/` for all from `/a/` to `/a0`. */
export function commonBegin({ from, to = "" }: KeySpan): string {
  let length = 0;
  while (length < from.length && from[length] === to[length]) {
    length++;
  }
  const isLastStep =
    to.length === length + 1 && from.charCodeAt(length) + 1 === to.charCodeAt(length);
  return from.slice(0, isLastStep ? length + 1 : length);
}
