// Hot path: `#run`, per turn in which entries were applied. Bench: bench/watch.bench.ts. No promises.
import type { ReadWaiter } from "@dt/raft";
import type { GroupHandle } from "../server/group-handle.ts";
import type { ChangeCursor, History, HistoryListener } from "../store/history/history.ts";
import type { Tree } from "../store/tree.ts";
import { ChangeBatch } from "./change-batch.ts";
import { watchedKeysOf, type WatchedKey, type Watch } from "./watch.ts";
import { WatchIndex } from "./watch-index.ts";
import type { PeerInfo } from "@dt/rpc";
import { WatchScope } from "../command/watch/watch-request.ts";
import { toByteKey, type ByteKey } from "../store/byte-key.ts";

/** Changes are given to the streams when so many bytes have been collected. */
const BATCH_BYTES = 256 << 10;
/** A revision that is longer goes through the history of each stream, piece by piece. */
const LONG_CHANGES = 1000;
const LONG_BYTES = 4 << 20;
/** Up to so many streams get their changes at once, before the writers get their answers. */
const HASTY_STREAMS = 8;
/** Time for watches until something else has its turn. */
const TURN_MS = 5;
/** Milliseconds between looks at watches where nothing happens. */
const LOOK_MS = 5000;
/** A replica that was not told for so long whether it has everything asks its leader. */
const MAX_AGE_MS = 10_000;

/** The watches of one client stream, as the hub calls them. */
export interface WatchSubscriber {
  readonly isLate: boolean;
  readonly peer: PeerInfo;
  take(position: number, revision: number): boolean;
  flush(batch: ChangeBatch): void;
  flushNow(): void;
  fallBehind(revision: number, position: number): void;
  advance(batch: ChangeBatch): void;
  mark(revision: number): void;
  leave(): void;
}

/**
 * Gives the changes of a tree to those who watch them. It follows the history behind the entries that are applied, so nobody
 * who watches can hold these up.
 */
export class WatchHub implements HistoryListener {
  readonly history: History;
  /** Of all streams together. */
  watchCount = 0;
  /** That of the tree; null while there are no streams. */
  group: Pick<GroupHandle, "freshness" | "read"> | null = null;
  /** The leader is asked whether this replica still belongs to it. */
  #isAsking = false;
  /** Who in this process wants to hear of which keys. */
  readonly #callbacks = new WatchIndex<() => void>();
  readonly #called: (() => void)[] = [];
  /** Which streams want which keys. */
  readonly #index = new WatchIndex<WatchSubscriber>();
  readonly #streams = new Set<WatchSubscriber>();
  /** Streams that have something to catch up with. */
  readonly #late = new Set<WatchSubscriber>();
  readonly #batch = new ChangeBatch();
  readonly #lateBatch = new ChangeBatch();
  readonly #found: WatchSubscriber[] = [];
  #touched: WatchSubscriber[] = [];
  /** Null while nobody watches. */
  #cursor: ChangeCursor | null = null;
  /** The first revision that was not given to everybody. */
  #next = 0;
  /** Of the revision that is being read. */
  #changesSeen = 0;
  #isLong = false;
  #isScheduled = false;
  /** Revision at which all streams were told how far they are. */
  #markedAt = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(history: History) {
    this.history = history;
  }

  get isUrgent(): boolean {
    return this.#streams.size > 0;
  }

  add(stream: WatchSubscriber): void {
    this.#begin();
    if (this.#streams.size === 0) {
      this.#timer = setInterval(this.#look, LOOK_MS);
      this.#timer.unref();
    }
    this.#streams.add(stream);
  }

  remove(stream: WatchSubscriber): void {
    this.#streams.delete(stream);
    this.#late.delete(stream);
    if (this.#streams.size === 0) {
      clearInterval(this.#timer ?? undefined);
      this.#end();
    }
  }

  /** Calls `callback` after each turn in which keys of the watch have changed. Returns what ends that. */
  call(watch: Pick<Watch, "key" | "scope">, callback: () => void): () => void {
    this.#begin();
    for (const { isPrefix, text } of watchedKeysOf(watch)) {
      this.#callbacks.add(text, isPrefix, callback);
    }
    return () => {
      for (const { isPrefix, text } of watchedKeysOf(watch)) {
        this.#callbacks.remove(text, isPrefix, callback);
      }
      this.#end();
    };
  }

  /** From now on `stream` gets the changes of these keys. */
  want({ text, isPrefix }: WatchedKey, stream: WatchSubscriber): void {
    this.#index.add(text, isPrefix, stream);
  }

  unwant({ text, isPrefix }: WatchedKey, stream: WatchSubscriber): void {
    this.#index.remove(text, isPrefix, stream);
  }

  /** Whose streams want the key. */
  watchersOf(key: ByteKey): PeerInfo[] {
    const found: WatchSubscriber[] = [];
    this.#index.collect(key, found);
    return Array.from(new Set(found), ({ peer }) => peer);
  }

  /** The stream has something to catch up with. */
  late(stream: WatchSubscriber): void {
    this.#late.add(stream);
    this.#schedule();
  }

  changed(): void {
    this.#schedule();
  }

  /** What was sent is not connected to what is here now; another replica, or this one, goes on by the revisions. */
  replaced(): void {
    for (const stream of this.#streams) {
      stream.leave();
    }
    this.#callbacks.collectAll(this.#called);
    this.#schedule();
  }

  #begin(): void {
    if (this.#cursor === null) {
      this.#next = this.history.revision + 1;
      this.#cursor = this.history.from(this.#next);
      this.history.listener = this;
    }
  }

  #end(): void {
    if (this.#streams.size === 0 && this.#callbacks.isEmpty) {
      this.#cursor = null;
      this.history.listener = null;
    }
  }

  #schedule(): void {
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      process.nextTick(this.#run);
    }
  }

  readonly #run = (): void => {
    this.#isScheduled = false;
    const untilMs = performance.now() + TURN_MS;
    let isDone = this.#giveNew(untilMs);
    this.#callBack();
    while (isDone && this.#late.size > 0) {
      for (const stream of this.#late) {
        stream.advance(this.#lateBatch);
        if (!stream.isLate) {
          this.#late.delete(stream);
        }
      }
      isDone = performance.now() < untilMs;
    }
    if (!isDone) {
      this.#isScheduled = true;
      setImmediate(this.#run);
    }
  };

  #callBack(): void {
    if (this.#called.length > 0) {
      for (const callback of new Set(this.#called.splice(0))) {
        callback();
      }
    }
  }

  /** Gives what was applied to who wants it. False when time is over. */
  #giveNew(untilMs: number): boolean {
    const cursor = this.#cursor;
    const batch = this.#batch;
    if (cursor === null) {
      return true;
    }
    let firstPosition = 0;
    let firstByte = 0;
    while (this.history.next(cursor)) {
      const { isLastOfRevision, revision } = cursor;
      this.#changesSeen++;
      this.#found.length = 0;
      this.#index.collect(cursor.key, this.#found);
      this.#callbacks.collect(cursor.key, this.#called);
      if (this.#isLong) {
        this.#postpone(this.#found, revision, Infinity);
      } else if (this.#found.length > 0) {
        this.#give(batch.add(cursor), revision);
      }
      if (isLastOfRevision) {
        this.#next = revision + 1;
        this.#changesSeen = 0;
        this.#isLong = false;
      } else if (
        !this.#isLong &&
        (this.#changesSeen >= LONG_CHANGES || batch.bytes - firstByte >= LONG_BYTES)
      ) {
        this.#isLong = true;
        this.#postpone(this.#touched, revision, firstPosition);
        batch.cut(firstPosition);
      }
      if (isLastOfRevision || this.#isLong) {
        if (batch.bytes >= BATCH_BYTES) {
          this.#flush();
        }
        firstPosition = batch.count;
        firstByte = batch.bytes;
        if (this.#changesSeen % LONG_CHANGES === 0 && performance.now() >= untilMs) {
          this.#flush();
          return false;
        }
      }
    }
    this.#flush();
    if (cursor.isLost || this.history.floor > this.#next) {
      this.#skip();
    }
    if (this.history.floor + this.history.revision > 2 * this.#markedAt) {
      this.#mark();
    }
    return true;
  }

  #give(position: number, revision: number): void {
    for (const stream of this.#found) {
      if (stream.take(position, revision)) {
        this.#touched.push(stream);
      }
    }
  }

  #flush(): void {
    const touched = this.#touched;
    this.#touched = [];
    for (const stream of touched) {
      stream.flush(this.#batch);
    }
    if (touched.length <= HASTY_STREAMS) {
      for (const stream of touched) {
        stream.flushNow();
      }
    }
    this.#batch.clear();
  }

  #postpone(streams: readonly WatchSubscriber[], revision: number, position: number): void {
    for (const stream of streams) {
      stream.fallBehind(revision, position);
    }
  }

  /** More was written at once than the history keeps, or what was written is not kept at all. */
  #skip(): void {
    this.#postpone([...this.#streams], this.#next, Infinity);
    this.#next = this.history.revision + 1;
    this.#cursor = this.history.from(this.#next);
    this.#changesSeen = 0;
    this.#isLong = false;
  }

  /** So that watches without changes can go on after a break, too, when the history has forgotten where they began. */
  #mark(): void {
    this.#markedAt = this.#next - 1;
    for (const stream of this.#streams) {
      stream.mark(this.#markedAt);
    }
  }

  readonly #look = (): void => {
    if (this.#markedAt < this.#next - 1) {
      this.#mark();
    }
    if (this.group !== null && !this.#isAsking && this.group.freshness().ageMs > MAX_AGE_MS) {
      this.#isAsking = true;
      this.group.read(this.#asked, true);
    }
  };

  /** A replica that is cut off leaves its watches to others: nothing would come here, and nobody would know. */
  readonly #asked: ReadWaiter = {
    ready: () => {
      this.#isAsking = false;
    },
    fail: () => {
      this.#isAsking = false;
      this.replaced();
    },
  };
}

const hubs = new WeakMap<History, WatchHub>();

/** The only hub of a tree. */
export function hubOf({ history }: Tree): WatchHub {
  let hub = hubs.get(history);
  if (hub === undefined) {
    hub = new WatchHub(history);
    hubs.set(history, hub);
  }
  return hub;
}

/**
 * Calls `listener` when something in a directory of a tree in this process has changed: once after all that was applied
 * together. Returns what ends that.
 */
export function onChange(tree: Tree, directory: string, listener: () => void): () => void {
  const key = toByteKey(directory);
  return hubOf(tree).call({ key, scope: WatchScope.directory }, () => listener());
}

/** The clients that hear of each change of a key from this process; others may hear of it from other replicas. */
export function watchersOf(tree: Tree, key: string): PeerInfo[] {
  return hubOf(tree).watchersOf(toByteKey(key));
}
