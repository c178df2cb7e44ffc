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
 * Defines the key syntax and order of a store. The store only assumes that each key has a parent
 * directory and a position in it. History, transactions and leases work the same under all rules.
 */
export interface KeyRules {
  /** Whether keys can be directories. */
  readonly hasDirectories: boolean;
  /** Returns the start of the key in buf[start, end). */
  start(buf: Buffer, start: number, end: number): number;
  /** Returns 0 if buf[start, end) is a valid key. */
  check(buf: Buffer, start: number, end: number): Rejection | 0;
  /** The directory that holds `key`. */
  parentOf(key: ByteKey): ByteKey;
  /** Like `parentOf` for the key buf[start, end). The parent's key is buf[start, parentEnd). */
  parentEnd(buf: Buffer, start: number, end: number): number;
  /** Returns the child of `directory` on the path to its descendant `key`. */
  childOnPath(directory: ByteKey, key: ByteKey): ByteKey;
  /** Negative if `a` precedes `b` in a walk over the whole tree. */
  compare(a: ByteKey, b: ByteKey): number;
}

/** Hierarchical keys, with segments separated by slashes. */
export const TREE_KEYS: KeyRules = {
  hasDirectories: true,
  start: keyStart,
  check: checkKey,
  parentOf: parentKey,
  parentEnd,
  childOnPath,
  compare: comparePaths,
};

/** Flat keys: any bytes, in byte order. The root is the only directory. */
export const FLAT_KEYS: KeyRules = {
  hasDirectories: false,
  start: (_buf, start) => start,
  check: (_buf, start, end) => (end - start > MAX_KEY_BYTES ? Rejection.keyTooLong : 0),
  parentOf: () => ROOT_KEY,
  parentEnd: (_buf, start) => start,
  childOnPath: (_directory, key) => key,
  compare: (a, b) => (a < b ? -1 : Number(a > b)),
};

function parentEnd(buf: Buffer, start: number, end: number): number {
  for (let at = end - 1; at > start; at--) {
    if (buf[at] === SLASH) {
      return at;
    }
  }
  return start;
}

/** Compares segment by segment, so a directory precedes its contents. */
function comparePaths(a: ByteKey, b: ByteKey): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at++) {
    const left = a.charCodeAt(at);
    const right = b.charCodeAt(at);
    if (left !== right) {
      if (left === SLASH) {
        return -1;
      }
      return right === SLASH ? 1 : left - right;
    }
  }
  return a.length - b.length;
}
