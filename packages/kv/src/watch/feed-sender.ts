// Hot path: `take` and `flush`, per change of a stream. Bench: bench/watch.bench.ts. No promises.
import { WatchItem } from "../command/watch/watch-message.ts";
import type { Rejection } from "../rejection.ts";
import type { Tree } from "../store/tree.ts";
import type { ChangeBatch } from "./change-batch.ts";
import { Feed, type WatchedKey, type Watch } from "./watch.ts";
import type { MessageWriter } from "./message-writer.ts";
import type { WatchOutbox } from "./watch-outbox.ts";
import { StateReading } from "./state-reading.ts";

/** The watches of a stream that begin with the state, one after the other. */
class StateQueue {
  readonly #tree: Tree;
  readonly #watches = new Set<Watch>();
  /** The state that is on its way: only that one keeps the tree as it was in memory. */
  #reading: StateReading | null = null;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  get isEmpty(): boolean {
    return this.#reading === null && this.#watches.size === 0;
  }

  add(watch: Watch): void {
    this.#watches.add(watch);
  }

  remove(watch: Watch): void {
    this.#watches.delete(watch);
    if (this.#reading?.watch === watch) {
      this.#end(this.#reading);
    }
  }

  /** Adds a part of a state to the message. Returns the watch that has all of it now, and goes on at its `from`; else null. */
  write(message: MessageWriter, maxBytes: number, maxNodes: number): Watch | null {
    const reading = this.#reading ?? this.#begin();
    if (reading === null || reading.write(message, maxBytes, maxNodes)) {
      return null;
    }
    const { revision, watch } = reading;
    this.#end(reading);
    message.note(WatchItem.stateEnd, watch.id, revision);
    watch.from = revision + 1;
    return watch;
  }

  #begin(): StateReading | null {
    const [watch] = this.#watches;
    if (watch !== undefined) {
      this.#watches.delete(watch);
      this.#reading = new StateReading(watch, this.#tree);
    }
    return this.#reading;
  }

  #end(reading: StateReading): void {
    reading.close();
    this.#reading = null;
  }
}

/** What one turn of catching up looks at and sends, about. */
const SLICE_CHANGES = 2000;
const SLICE_BYTES = 64 << 10;

export interface SenderParts {
  readonly tree: Tree;
  readonly outbox: WatchOutbox;
  /** Empty between two calls. */
  readonly message: MessageWriter;
  /** The hub has to give changes of these keys to the stream from now on, or no more. */
  readonly onWanted: (watched: WatchedKey) => void;
  readonly onUnwanted: (watched: WatchedKey) => void;
  /** There is something to catch up with. */
  readonly onLate: () => void;
  /** The history has forgotten what comes next for the watch, which has ended. */
  readonly onLost: (watch: Watch) => void;
}

/**
 * Sends the changes of one stream. Most watches are live: the hub gives them changes as they are applied. When the client
 * takes too little, and for watches that begin in the past, changes are read from the history until they are there, too.
 */
export class FeedSender {
  readonly #parts: SenderParts;
  readonly #live = new Feed(null);
  /** Earlier changes have been sent to the live watches. */
  #liveFrom = 0;
  /** Those that begin in the past, one after the other. */
  readonly #joining: Feed[] = [];
  readonly #states: StateQueue;
  /** The feed whose last message stands in the middle of a revision: no other changes may be sent before it goes on. */
  #open: Feed | null = null;
  /** Places in the batch of the hub. */
  #pending: number[] = [];
  readonly #found: Watch[] = [];
  #bookmark = 0;
  /** A mark that found no room. */
  #missedMark = 0;

  constructor(parts: SenderParts) {
    this.#parts = parts;
    this.#states = new StateQueue(parts.tree);
  }

  /** Whether there is something to send that the client would take now. */
  get isLate(): boolean {
    const hasMore = !this.#states.isEmpty || this.#joining.length > 0;
    return (this.#live.cursor !== null || hasMore) && !this.#parts.outbox.isFull;
  }

  /** A watch for what follows `watch.from`, which may be a revision of the future. */
  follow(watch: Watch): void {
    const { history } = this.#parts.tree;
    if (watch.from > history.revision) {
      this.#live.add(watch, this.#parts.onWanted);
      this.note(WatchItem.joined, watch, history.revision);
      return;
    }
    const cursor = history.from(watch.from);
    if (cursor === null) {
      this.#parts.onLost(watch);
      return;
    }
    // Watches that come back together go through the history together, from where the first of them begins.
    let feed = this.#joining.find((each) => !each.hasBegun);
    if (feed === undefined) {
      feed = new Feed(cursor);
      this.#joining.push(feed);
    } else if (cursor.from < (feed.cursor?.from ?? 0)) {
      feed.cursor = cursor;
    }
    feed.add(watch);
    this.#parts.onLate();
  }

  /** A watch for what is there, and what follows that. */
  followState(watch: Watch): void {
    this.#states.add(watch);
    this.#parts.onLate();
  }

  remove(watch: Watch): void {
    const { feed } = watch;
    this.#states.remove(watch);
    feed?.remove(watch, feed === this.#live ? this.#parts.onUnwanted : undefined);
  }

  /** The change at `position` of the hub's batch is of a key that is watched here. Whether it is the first one of the batch. */
  take(position: number, revision: number): boolean {
    const last = this.#pending.at(-1);
    // The same key may be watched as a key, and as a part of a directory.
    if (this.#live.cursor !== null || revision < this.#liveFrom || last === position) {
      return false;
    }
    this.#pending.push(position);
    return last === undefined;
  }

  /** Sends what was taken since the last time: whole revisions. */
  flush(batch: ChangeBatch): void {
    const { message, outbox } = this.#parts;
    const pending = this.#pending;
    this.#pending = [];
    let before = 0;
    for (const position of pending) {
      const { key, revision } = batch.at(position);
      if (revision !== before) {
        before = revision;
        if (message.bytes > SLICE_BYTES) {
          outbox.send(message);
        }
        if (outbox.isFull || this.#open !== null) {
          this.fallBehind(revision, position);
          break;
        }
      }
      this.#found.length = 0;
      this.#live.index.collect(key, this.#found);
      message.event(batch, position, this.#found);
    }
    this.#send();
  }

  /**
   * The live watches get this revision, and what follows, from the history. `position` is that of its first change in the batch
   * of the hub.
   */
  fallBehind(revision: number, position: number): void {
    while ((this.#pending.at(-1) ?? -1) >= position) {
      this.#pending.pop();
    }
    // A later revision of the same turn may have been put off before, because it is long.
    if (this.#live.cursor === null || this.#live.cursor.from > revision) {
      this.#live.cursor = this.#parts.tree.history.from(revision);
      if (this.#live.cursor === null) {
        this.#lose(this.#live);
      } else {
        this.#parts.onLate();
      }
    }
  }

  /** Sends a part of what is missing, the live watches first. */
  advance(batch: ChangeBatch): void {
    const { message, outbox } = this.#parts;
    if (outbox.isFull) {
      return;
    }
    const late = this.#open ?? (this.#live.cursor === null ? null : this.#live);
    if (late !== null || this.#states.isEmpty) {
      this.#sendChanges(late ?? this.#joining[0], batch);
      return;
    }
    const watch = this.#states.write(message, SLICE_BYTES, SLICE_CHANGES);
    this.#send();
    if (watch !== null) {
      this.follow(watch);
    }
  }

  /** Everything up to here has been sent to the live watches. */
  mark(revision: number): void {
    if (this.#live.cursor !== null || revision <= this.#bookmark) {
      return;
    }
    if (this.#parts.outbox.isFull) {
      this.#missedMark = revision;
      return;
    }
    this.#bookmark = revision;
    this.#parts.message.bookmark(revision);
    this.#send();
  }

  /** There is room again. */
  resume(): void {
    this.mark(this.#missedMark);
  }

  #sendChanges(feed: Feed | undefined, batch: ChangeBatch): void {
    if (feed === undefined || feed.cursor === null) {
      return;
    }
    const { message, outbox, tree } = this.#parts;
    const { cursor } = feed;
    feed.hasBegun = true;
    let isAtEnd = false;
    for (let seen = 0; seen < SLICE_CHANGES && message.bytes < SLICE_BYTES && !isAtEnd; seen++) {
      isAtEnd = !tree.history.next(cursor);
      if (!isAtEnd) {
        this.#found.length = 0;
        feed.index.collect(cursor.key, this.#found);
        if (this.#found.length > 0) {
          message.event(batch, batch.add(cursor), this.#found);
          batch.clear();
        }
      }
    }
    const isOpen = !cursor.isLastOfRevision && (!isAtEnd || cursor.isLost);
    if (this.#open !== null || !message.isEmpty) {
      if (isOpen) {
        message.leaveOpen();
      }
      outbox.send(message);
    }
    this.#open = isOpen ? feed : null;
    if (cursor.isLost) {
      this.#lose(feed);
      this.#open = null;
    } else if (isAtEnd) {
      this.#arrive(feed);
    }
  }

  /** Everything that was applied has been sent to the feed. */
  #arrive(feed: Feed): void {
    const { revision } = this.#parts.tree;
    feed.cursor = null;
    if (feed === this.#live) {
      this.#liveFrom = revision + 1;
      this.mark(revision);
      return;
    }
    this.#joining.shift();
    for (const watch of feed.watches) {
      // The hub may have to go through the newest changes yet.
      watch.from = revision + 1;
      this.#live.add(watch, this.#parts.onWanted);
      this.#parts.message.note(WatchItem.joined, watch.id, revision);
    }
    this.#send();
  }

  #lose(feed: Feed): void {
    const { cursor } = feed;
    feed.cursor = null;
    if (feed !== this.#live) {
      this.#joining.splice(this.#joining.indexOf(feed), 1);
    }
    for (const watch of feed.watches) {
      this.remove(watch);
      if (cursor !== null && feed !== this.#live && watch.from > cursor.revision) {
        // Nothing was sent to it: what it wants may be there.
        this.follow(watch);
      } else {
        this.#parts.onLost(watch);
      }
    }
  }

  /** One of the short items that name a watch and a revision. */
  note(item: number, watch: Watch, revision: number): void {
    this.#parts.message.note(item, watch.id, revision);
    this.#send();
  }

  /** The watch has come to its end. */
  end(watch: Watch, rejection: Rejection): void {
    const { message, tree } = this.#parts;
    message.ended(watch.id, rejection, tree.history.floor);
    this.#send();
  }

  #send(): void {
    const { message, outbox } = this.#parts;
    if (!message.isEmpty) {
      if (this.#open !== null) {
        // It stands between two parts of a revision, which the client must not take for complete.
        message.leaveOpen();
      }
      outbox.send(message);
    }
  }
}
