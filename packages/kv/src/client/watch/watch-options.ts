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

export interface WatchOptions extends Omit<KvCallOptions, "onHeader"> {
  /** The key as a directory, with everything below it. Default false: the key alone. */
  readonly recursive?: boolean | undefined;
  /** Every key that begins with this text, also in the middle of a name. Default false. */
  readonly prefix?: boolean | undefined;
  /**
   * Let any member serve it. It then hears of a write when that member has applied it, a message later than at the leader.
   * Default false: the leader does.
   */
  readonly replica?: boolean | undefined;
  /** The first revision that is wanted. Default: what follows the call. */
  readonly from?: number | undefined;
  /** First the state, as one change, then what follows it. Default false. */
  readonly initial?: boolean | undefined;
  /**
   * Only the newest state of each key: changes that were not read yet are replaced by later ones, and a watch that fell too
   * far behind goes on with the state. For configuration; who counts on every change must not use it. Begins with the state.
   */
  readonly latest?: boolean | undefined;
  /** With each event, what was there before. Default false. */
  readonly previous?: boolean | undefined;
  /** Only what is stored, or only what is deleted. Default: both. */
  readonly only?: "puts" | "deletes" | undefined;
  /** Also say now and then up to which revision everything has come. Default false. */
  readonly bookmarks?: boolean | undefined;
}

/** What the options say that the server has to know. */
export interface WatchPlan {
  readonly key: string;
  readonly scope: WatchScope;
  /** Of the request. */
  readonly flags: number;
  readonly from: number;
  readonly isLatest: boolean;
  readonly wantsBookmarks: boolean;
}

/** Why there can be no such watch; null when there can. */
export function badWatch(key: string, options: WatchOptions | undefined): KvError | null {
  const rejection = badKey(key) ?? badOptions(options);
  if (rejection !== null || options === undefined || options === null) {
    return rejection;
  }
  const { from, only } = options;
  if (from !== undefined && !(Number.isSafeInteger(from) && from > 0)) {
    return malformed(`from ${String(from)} is not an integer above 0`, key);
  }
  if (only !== undefined && only !== "puts" && only !== "deletes") {
    return malformed(`only ${String(only)} is neither puts nor deletes`, key);
  }
  if (options.recursive === true && options.prefix === true) {
    return malformed("a watch is either recursive or of a prefix", key);
  }
  if (from !== undefined && (options.initial === true || options.latest === true)) {
    return malformed("a watch begins either with the state or from a revision", key);
  }
  const isOfAll = options.previous === true || options.bookmarks === true || only !== undefined;
  return options.latest === true && isOfAll
    ? malformed("a watch of the latest state has neither previous nor only nor bookmarks", key)
    : null;
}

export function planWatch(key: string, options: WatchOptions = {}): WatchPlan {
  const { from = 0, only, recursive = false, prefix = false } = options;
  const isLatest = options.latest === true;
  return {
    key,
    scope: recursive ? WatchScope.directory : prefix ? WatchScope.prefix : WatchScope.key,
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
