import {
  WATCH_INITIAL,
  WATCH_NO_DELETES,
  WATCH_NO_PUTS,
  WATCH_PREVIOUS,
  WatchScope,
} from "../../command/watch/watch-request.ts";
import type { KvError } from "../../errors.ts";
import { badKey, badOptions, malformed } from "../client-check.ts";
import type { KvCallOptions } from "../client-options.ts";

/** Options of `KvClient.watch`. */
export interface WatchOptions extends Omit<KvCallOptions, "onHeader"> {
  /** Watches the key as a directory, with all its descendants. Default false: only the key. */
  readonly recursive?: boolean | undefined;
  /** Watches every key that starts with this string, which may end in the middle of a segment. Default false. */
  readonly prefix?: boolean | undefined;
  /**
   * Lets any member serve the watch. A write is delivered when that member has applied it, one
   * message delay later than on the leader. Default: true if the client has a `zone`.
   */
  readonly replica?: boolean | undefined;
  /** The first revision to deliver. Default: the first write after the call. */
  readonly from?: number | undefined;
  /** Delivers the current state as one change, then all later changes. Default false. */
  readonly initial?: boolean | undefined;
  /**
   * Delivers only the newest state of each key, starting with the current state. Later changes
   * replace unread ones, and a watch that falls behind the history resumes from the current state.
   * Use it for configuration, not when every change matters.
   */
  readonly latest?: boolean | undefined;
  /** Includes the previous node in each event. Default false. */
  readonly previous?: boolean | undefined;
  /** Delivers only puts or only deletes. Default: both. */
  readonly only?: "puts" | "deletes" | undefined;
  /** Also delivers periodic bookmarks, which report the revision that the watch has reached. Default false. */
  readonly bookmarks?: boolean | undefined;
}

/** Watch options in the form that the protocol needs. */
export interface WatchPlan {
  readonly key: string;
  readonly scope: WatchScope;
  /** The request flags. */
  readonly flags: number;
  readonly from: number;
  readonly isLatest: boolean;
  readonly wantsBookmarks: boolean;
}

/** Returns an error if the key or the options are invalid, and null otherwise. */
export function badWatch(key: string, options: WatchOptions | undefined): KvError | null {
  const rejection = badKey(key) ?? badOptions(options);
  if (rejection !== null || options === undefined || options === null) {
    return rejection;
  }
  const { from, only } = options;
  if (from !== undefined && !(Number.isSafeInteger(from) && from > 0)) {
    return malformed(`from must be an integer above 0, but is ${String(from)}`, key);
  }
  if (only !== undefined && only !== "puts" && only !== "deletes") {
    return malformed(`only must be "puts" or "deletes", but is ${String(only)}`, key);
  }
  if (options.recursive === true && options.prefix === true) {
    return malformed("recursive cannot be combined with prefix", key);
  }
  if (from !== undefined && (options.initial === true || options.latest === true)) {
    return malformed("from cannot be combined with initial or latest", key);
  }
  const isOfAll = options.previous === true || options.bookmarks === true || only !== undefined;
  return options.latest === true && isOfAll
    ? malformed("latest cannot be combined with previous, only or bookmarks", key)
    : null;
}

export function planWatch(key: string, options: WatchOptions = {}): WatchPlan {
  const { from = 0, only, recursive = false, prefix = false } = options;
  const isLatest = options.latest === true;
  const flatScope = prefix ? WatchScope.prefix : WatchScope.key;
  return {
    key,
    scope: recursive ? WatchScope.directory : flatScope,
    flags:
      (isLatest || options.initial === true ? WATCH_INITIAL : 0) |
      (options.previous === true ? WATCH_PREVIOUS : 0) |
      (only === "deletes" ? WATCH_NO_PUTS : 0) |
      (only === "puts" ? WATCH_NO_DELETES : 0),
    from,
    isLatest,
    wantsBookmarks: options.bookmarks === true,
  };
}
