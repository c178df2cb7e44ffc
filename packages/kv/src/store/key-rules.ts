import { Rejection } from "../rejection.ts";
import {
  checkKey,
  childOnPath,
  keyStart,
  MAX_KEY_BYTES,
  parentKey,
  ROOT_KEY,
  SLASH,
  type ByteKey,
} from "./byte-key.ts";

/**
 * What the keys of a store mean. The store itself only knows that each has a place in some directory, and the order there; its
 * history, transactions and leases are the same under all rules.
 */
export interface KeyRules {
  /** Whether keys can be directories. */
  readonly hasDirectories: boolean;
  /** Where the key of buf[start, end) begins. */
  start(buf: Buffer, start: number, end: number): number;
  /** 0 when buf[start, end), from `start` on, is a key. */
  check(buf: Buffer, start: number, end: number): Rejection | 0;
  /** The directory that holds `key`. */
  parentOf(key: ByteKey): ByteKey;
  /** The same for the key buf[start, end): the key of its directory is buf[start, parentEnd). */
  parentEnd(buf: Buffer, start: number, end: number): number;
  /** The child of `directory` on the way to `key`, which lies below it. */
  childOnPath(directory: ByteKey, key: ByteKey): ByteKey;
  /** Below 0 when `a` comes before `b` in a walk over everything. */
  compare(a: ByteKey, b: ByteKey): number;
}

/** Names separated by slashes: a value lies in the directories that its key names. */
export const TREE_KEYS: KeyRules = {
  hasDirectories: true,
  start: keyStart,
  check: checkKey,
  parentOf: parentKey,
  parentEnd,
  childOnPath,
  compare: comparePaths,
};

/** Any bytes are a key, in the order of the bytes, and there are no directories but the root. */
export const FLAT_KEYS: KeyRules = {
  hasDirectories: false,
  start: (_buf, start) => start,
  check: (_buf, start, end) => (end - start > MAX_KEY_BYTES ? Rejection.keyTooLong : 0),
  parentOf: () => ROOT_KEY,
  parentEnd: (_buf, start) => start,
  childOnPath: (_directory, key) => key,
  compare: (a, b) => (a < b ? -1 : a > b ? 1 : 0),
};

function parentEnd(buf: Buffer, start: number, end: number): number {
  for (let at = end - 1; at > start; at--) {
    if (buf[at] === SLASH) {
      return at;
    }
  }
  return start;
}

/** Segment by segment, a directory before what is in it. */
function comparePaths(a: ByteKey, b: ByteKey): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at++) {
    const left = a.charCodeAt(at);
    const right = b.charCodeAt(at);
    if (left !== right) {
      return left === SLASH ? -1 : right === SLASH ? 1 : left - right;
    }
  }
  return a.length - b.length;
}
