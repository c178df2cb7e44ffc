// Hot path: `take` and `flush`, per change of a stream. Bench: bench/watch.bench.ts. No promises.
import { WatchItem } from "../command/watch/watch-message.ts";
import type { Rejection } from "../rejection.ts";
import type { Tree } from "../store/tree.ts";
import type { ChangeBatch } from "./change-batch.ts";
import { Feed, type WatchedKey, type Watch } from "./watch.ts";
import type { MessageWriter } from "./message-writer.ts";
import type { WatchOutbox } from "./watch-outbox.ts";
import { StateReading } from "./state-reading.ts";

/** Sends the initial states of a stream's watches, one watch at a time. */
class StateQueue {
  readonly #tree: Tree;
  readonly #watches = new Set<Watch>();
  /** The state being sent. Only this one pins the tree. */
  #reading: StateReading | null = null;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  get isEmpty(): boolean {
    return this.#reading === null && this.#watches.size === 0;
  }

  /** The state that is being sent. */
  get reading(): StateReading | null {
    return this.#reading;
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

  /**
   * Adds part of a state to the message. Returns the watch if its state is now complete, and null
   * otherwise. The watch then continues at its `from`.
   */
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

/** Approximate limits on the changes examined and bytes sent in one catch-up step. */
const SLICE_CHANGES = 2000;
const SLICE_BYTES = 64 << 10;
/** The most pairs of a change and a watch that one flush or catch-up step examines, apart from its first change. */
const SLICE_DELIVERIES = 50_000;

export interface SenderParts {
  readonly tree: Tree;
  readonly outbox: WatchOutbox;
  /** Empty between two calls. */
  readonly message: MessageWriter;
  /** Subscribe and unsubscribe the stream for these keys at the hub. */
  readonly onWanted: (watched: WatchedKey) => void;
  readonly onUnwanted: (watched: WatchedKey) => void;
  /** The stream needs to catch up. */
  readonly onLate: () => void;
  /** The watch has ended because its next change was compacted. */
  readonly onLost: (watch: Watch) => void;
}

/**
 * Sends the changes of one stream. Most watches are live and receive changes from the hub as they are applied. Watches
 * that start in the past, and those of a slow client, read from the history until they have caught up.
 */
export class FeedSender {
  readonly #parts: SenderParts;
  readonly #live = new Feed(null);
  /** The live watches have received all revisions before this one. */
  #liveFrom = 0;
  /** Feeds of watches that start in the past. They catch up one at a time. */
  readonly #joining: Feed[] = [];
  readonly #states: StateQueue;
  /** The feed whose last message ended within a revision. No other changes may be sent until it continues. */
  #open: Feed | null = null;
  /** Positions in the hub's batch. */
  #pending: number[] = [];
  readonly #found: Watch[] = [];
  #bookmark = 0;
  /** A bookmark that was not sent because the outbox was full. */
  #missedMark = 0;
  /** The number of catch-up steps so far. */
  advanceCount = 0;

  constructor(parts: SenderParts) {
    this.#parts = parts;
    this.#states = new StateQueue(parts.tree);
  }

  /** Whether the stream has a backlog that the client can accept now. */
  get isLate(): boolean {
    const hasMore = !this.#states.isEmpty || this.#joining.length > 0;
    return (this.#live.cursor !== null || hasMore) && !this.#parts.outbox.isFull;
  }

  /** The first revision that the stream must still read from the history, or Infinity. */
  get position(): number {
    let position = (this.#states.reading?.revision ?? Infinity) + 1;
    position = Math.min(position, this.#live.cursor?.position ?? Infinity);
    for (const { cursor } of this.#joining) {
      position = Math.min(position, cursor?.position ?? Infinity);
    }
    return position;
  }

  /** Ends the watch whose state is being sent, if the history has passed that state. This unpins the tree. */
  abandonState(): void {
    const { reading } = this.#states;
    if (reading !== null && reading.revision + 1 < this.#parts.tree.history.floor) {
      this.#parts.onLost(reading.watch);
    }
  }

  /** Starts delivering changes from `watch.from`, which may be a future revision. */
  follow(watch: Watch): void {
    const { history } = this.#parts.tree;
    if (watch.from > history.revision) {
      this.#live.add(watch, this.#parts.onWanted);
      this.note(WatchItem.joined, watch, history.revision);
      return;
    }
    const cursor = history.resume(watch.from);
    if (cursor === null) {
      this.#parts.onLost(watch);
      return;
    }
    // Watches that reconnect together share one pass over the history, from the earliest of their start revisions.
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

  /** Starts delivering the current state, followed by later changes. */
  followState(watch: Watch): void {
    this.#states.add(watch);
    this.#parts.onLate();
  }

  remove(watch: Watch): void {
    const { feed } = watch;
    this.#states.remove(watch);
    feed?.remove(watch, feed === this.#live ? this.#parts.onUnwanted : undefined);
  }

  /** Queues the watched change at `position` of the hub's batch. Returns whether it is the first one queued. */
  take(position: number, revision: number): boolean {
    const last = this.#pending.at(-1);
    // A key may be watched both directly and through a directory.
    if (this.#live.cursor !== null || revision < this.#liveFrom || last === position) {
      return false;
    }
    this.#pending.push(position);
    return last === undefined;
  }

  /** Sends the queued changes, which form whole revisions. */
  flush(batch: ChangeBatch): void {
    const { message, outbox } = this.#parts;
    const pending = this.#pending;
    this.#pending = [];
    let before = 0;
    /** The position of the current revision's first change, and the size of the message before it. */
    let first = 0;
    let firstByte = 0;
    let deliveries = 0;
    for (const position of pending) {
      const { key, revision } = batch.at(position);
      if (revision !== before) {
        before = revision;
        if (message.bytes > SLICE_BYTES) {
          outbox.send(message);
        }
        first = position;
        firstByte = message.bytes;
      }
      if (outbox.isFull || this.#open !== null || deliveries > SLICE_DELIVERIES) {
        message.writer.pos = firstByte;
        this.fallBehind(revision, first);
        break;
      }
      this.#found.length = 0;
      this.#live.index.collect(key, this.#found);
      deliveries += this.#found.length;
      message.event(batch, position, this.#found);
    }
    this.#send();
  }

  /** Leaves the queued changes to be read from the history. */
  defer(batch: ChangeBatch): void {
    const [first] = this.#pending;
    if (first !== undefined) {
      this.fallBehind(batch.at(first).revision, first);
    }
  }

  /**
   * Switches the live watches to reading from the history at `revision`. `position` is that of the
   * revision's first change in the hub's batch.
   */
  fallBehind(revision: number, position: number): void {
    while ((this.#pending.at(-1) ?? -1) >= position) {
      this.#pending.pop();
    }
    // A later, large revision of the same turn may already have been deferred.
    if (this.#live.cursor === null || this.#live.cursor.from > revision) {
      this.#live.cursor = this.#parts.tree.history.resume(revision);
      if (this.#live.cursor === null) {
        this.#lose(this.#live);
      } else {
        this.#parts.onLate();
      }
    }
  }

  /** Sends part of the backlog, starting with the live watches. */
  advance(batch: ChangeBatch): void {
    const { message, outbox } = this.#parts;
    if (outbox.isFull) {
      return;
    }
    this.advanceCount++;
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

  /** Sends a bookmark: the live watches have received everything up to `revision`. */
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

  /** Called when the outbox has room again. */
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
    let deliveries = 0;
    for (
      let seen = 0;
      seen < SLICE_CHANGES &&
      deliveries < SLICE_DELIVERIES &&
      message.bytes < SLICE_BYTES &&
      !isAtEnd;
      seen++
    ) {
      isAtEnd = !tree.history.next(cursor);
      if (!isAtEnd) {
        this.#found.length = 0;
        feed.index.collect(cursor.key, this.#found);
        deliveries += this.#found.length;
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

  /** Called when the feed has caught up with the applied state. */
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
      // The hub may not have processed the newest changes yet, and must not send them again.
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
        // This watch has not received anything yet, and its start revision may still be available.
        this.follow(watch);
      } else {
        this.#parts.onLost(watch);
      }
    }
  }

  /** Sends an item that consists of a watch ID and a revision. */
  note(item: number, watch: Watch, revision: number): void {
    this.#parts.message.note(item, watch.id, revision);
    this.#send();
  }

  /** Notifies the client that the watch has ended. */
  end(watch: Watch, rejection: Rejection, denial?: string): void {
    const { message, tree } = this.#parts;
    if (denial === undefined) {
      message.ended(watch.id, rejection, tree.history.floor);
    } else {
      message.denied(watch.id, denial);
    }
    this.#send();
  }

  #send(): void {
    const { message, outbox } = this.#parts;
    if (!message.isEmpty) {
      if (this.#open !== null) {
        // This message falls between two parts of a revision, which the client must not treat as complete.
        message.leaveOpen();
      }
      outbox.send(message);
    }
  }
}
