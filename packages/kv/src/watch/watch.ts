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
  /** Earlier revisions are not for it. */
  from: number;
  /** Null before it has begun, and after its end. */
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

  /** Whether the change is for it, which is one of a key that it is about. */
  takes({ revision, isDelete }: EncodedChange): boolean {
    return (
      revision >= this.from && (this.flags & (isDelete ? WATCH_NO_DELETES : WATCH_NO_PUTS)) === 0
    );
  }
}

/** A key or a prefix that a watch is entered for. */
export interface WatchedKey {
  readonly text: string;
  readonly isPrefix: boolean;
}

/** A directory is itself, and what begins with its path. */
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

/** Watches of a stream that have been sent everything up to the same change. */
export class Feed {
  readonly watches: Set<Watch> = new Set();
  readonly index: WatchIndex<Watch> = new WatchIndex();
  /** Where it goes on in the history; null for one that gets changes as they are applied. */
  cursor: ChangeCursor | null;
  /** Something has been read for it: a watch that begins where it did is too late. */
  hasBegun = false;

  constructor(cursor: ChangeCursor | null) {
    this.cursor = cursor;
  }

  /** `onNew` hears of each key that had no watch before. */
  add(watch: Watch, onNew: (watched: WatchedKey) => void = ignore): void {
    watch.feed = this;
    this.watches.add(watch);
    for (const watched of watchedKeysOf(watch)) {
      if (this.index.add(watched.text, watched.isPrefix, watch)) {
        onNew(watched);
      }
    }
  }

  /** `onLeft` hears of each key that has no watch left. */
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
