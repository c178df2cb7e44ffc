import { ignore } from "@dt/codec/internal";
import {
  WATCH_NO_DELETES,
  WATCH_NO_PUTS,
  WATCH_PREVIOUS,
  WatchScope,
  type WatchFields,
} from "../command/watch/watch-request.ts";
import { ROOT_KEY, type ByteKey } from "../store/byte-key.ts";
import type { EncodedChange } from "./change-batch.ts";
import type { ChangeCursor } from "../store/history/history.ts";
import { WatchIndex } from "./watch-index.ts";

/** One watch of a stream. */
export class Watch {
  readonly id: number;
  readonly key: ByteKey;
  readonly scope: WatchScope;
  readonly flags: number;
  /** The first revision to deliver. */
  from: number;
  /** Null before the watch starts and after it ends. */
  feed: Feed | null = null;

  constructor({ id, key, scope, flags, from }: WatchFields) {
    this.id = id;
    this.key = key;
    this.scope = scope;
    this.flags = flags;
    this.from = from;
  }

  get wantsPrevious(): boolean {
    return (this.flags & WATCH_PREVIOUS) !== 0;
  }

  /** Whether a change of a watched key passes the revision and type filters. */
  takes({ revision, isDelete }: EncodedChange): boolean {
    return (
      revision >= this.from && (this.flags & (isDelete ? WATCH_NO_DELETES : WATCH_NO_PUTS)) === 0
    );
  }
}

/** A key or prefix under which a watch is indexed. */
export interface WatchedKey {
  readonly text: string;
  readonly isPrefix: boolean;
}

/** A directory watch covers the directory's key and the prefix `key/`. */
export function watchedKeysOf({ key, scope }: Pick<Watch, "key" | "scope">): readonly WatchedKey[] {
  if (scope !== WatchScope.directory) {
    return [{ text: key, isPrefix: scope === WatchScope.prefix }];
  }
  return key === ROOT_KEY
    ? [{ text: "", isPrefix: true }]
    : [
        { text: key, isPrefix: false },
        { text: `${key}/`, isPrefix: true },
      ];
}

/** Watches of a stream that are at the same position in the history. */
export class Feed {
  readonly watches: Set<Watch> = new Set();
  readonly index: WatchIndex<Watch> = new WatchIndex();
  /** The position in the history, or null for a feed that receives changes as they are applied. */
  cursor: ChangeCursor | null;
  /** The feed has started reading, so new watches cannot join it. */
  hasBegun = false;

  constructor(cursor: ChangeCursor | null) {
    this.cursor = cursor;
  }

  /** Calls `onNew` for each key that had no watch before. */
  add(watch: Watch, onNew: (watched: WatchedKey) => void = ignore): void {
    watch.feed = this;
    this.watches.add(watch);
    for (const watched of watchedKeysOf(watch)) {
      if (this.index.add(watched.text, watched.isPrefix, watch)) {
        onNew(watched);
      }
    }
  }

  /** Calls `onLeft` for each key that has no watch left. */
  remove(watch: Watch, onLeft: (watched: WatchedKey) => void = ignore): void {
    watch.feed = null;
    this.watches.delete(watch);
    for (const watched of watchedKeysOf(watch)) {
      if (this.index.remove(watched.text, watched.isPrefix, watch)) {
        onLeft(watched);
      }
    }
  }
}
