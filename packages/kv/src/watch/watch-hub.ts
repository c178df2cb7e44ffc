// Hot path: `#run`, per turn in which entries were applied. Bench: bench/watch.bench.ts. No promises.
import type { ReadWaiter } from "@dt/raft";
import type { GroupHandle } from "../server/group-handle.ts";
import type { ChangeCursor, History, HistoryListener } from "../store/history/history.ts";
import type { Tree } from "../store/tree.ts";
import { ChangeBatch } from "./change-batch.ts";
import { watchedKeysOf, type WatchedKey, type Watch } from "./watch.ts";
import { WatchIndex } from "./watch-index.ts";
import { Retention, type HistoryReader } from "./retention.ts";
import type { PeerInfo } from "@dt/rpc";
import { memoryBudget, Lane, scheduler } from "@dt/rpc/internal";
import { WatchScope } from "../command/watch/watch-request.ts";
import { toByteKey, type ByteKey } from "../store/byte-key.ts";

/** A batch is flushed to the streams when it reaches this size. */
const BATCH_BYTES = 256 << 10;
/** A larger revision is not batched. Each stream reads it from the history in slices. */
const LONG_CHANGES = 1000;
const LONG_BYTES = 4 << 20;
/** The same applies to a revision with more deliveries, counted per change and stream. */
const LONG_DELIVERIES = 50_000;
/** Changes that no stream watches are cheap, so the clock is read only after this many. */
const UNWATCHED_PER_CLOCK_READ = 64;
/** Once a flush has taken this long, its remaining streams read from the history instead. */
const MAX_FLUSH_MS = 25;
/** A batch up to this size is sent even if the memory budget is exhausted. */
const SMALL_BATCH_BYTES = 4096;
/** Larger batches and catching up require this much room in the budget, so they count as large reservations. */
const ROOM_BYTES = 512 << 10;
/** Up to this many streams are flushed immediately, before the writers get their responses. */
const MAX_EAGER_STREAMS = 8;
/** The interval of idle bookmarks and staleness checks. */
const CHECK_INTERVAL_MS = 5000;
/** A replica whose data may be older than this contacts its leader. */
const MAX_AGE_MS = 10_000;

/** Streams that catch up have their own lane, so that constant writes cannot starve them. */
const distributing = new Lane("long");
const catchingUp = new Lane("long");

/** The hub's interface to one client stream. */
export interface WatchSubscriber extends HistoryReader {
  readonly isLate: boolean;
  readonly peer: PeerInfo;
  take(position: number, revision: number): boolean;
  flush(batch: ChangeBatch): void;
  flushNow(): void;
  /** Like `flush`, but leaves the changes to be read from the history. */
  defer(batch: ChangeBatch): void;
  /** Called periodically while the memory budget is exhausted. */
  onPressure(): void;
  fallBehind(revision: number, position: number): void;
  advance(batch: ChangeBatch): void;
  mark(revision: number): void;
  leave(): void;
}

/**
 * Distributes the changes of a tree to its watches. It reads the history after entries are applied,
 * so watches cannot block the apply loop.
 */
export class WatchHub implements HistoryListener, HistoryReader {
  readonly history: History;
  /** The total across all streams. */
  watchCount = 0;
  /** The tree's group, or null until the watch command is registered. */
  group: Pick<GroupHandle, "freshness" | "read"> | null = null;
  /** A read that checks contact with the leader is in flight. */
  #isProbing = false;
  /** In-process listeners, by key. */
  readonly #callbacks = new WatchIndex<() => void>();
  readonly #called: (() => void)[] = [];
  /** Subscribed streams, by key. */
  readonly #index = new WatchIndex<WatchSubscriber>();
  readonly #streams = new Set<WatchSubscriber>();
  /** Streams that need to catch up. */
  readonly #late = new Set<WatchSubscriber>();
  /** The revision at which each stream has requested a bookmark. */
  readonly #requestedMarks = new Map<WatchSubscriber, number>();
  readonly #batch = new ChangeBatch();
  readonly #lateBatch = new ChangeBatch();
  readonly #found: WatchSubscriber[] = [];
  #touched: WatchSubscriber[] = [];
  /** Null while there are no watches. */
  #cursor: ChangeCursor | null = null;
  /** The first revision that has not been fully distributed. */
  #next = 0;
  /** The number of changes read from the current revision. */
  #changesSeen = 0;
  /** The deliveries of the current revision, or of its current part if it is long. */
  #deliveries = 0;
  /** The deliveries in the batch. */
  #batched = 0;
  readonly #retention: Retention;
  #isWaitingForRoom = false;
  #isLong = false;
  #isScheduled = false;
  /** The revision of the last bookmark sent to all streams. */
  #markedAt = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(history: History) {
    this.history = history;
    this.#retention = new Retention(history);
  }

  get position(): number {
    return this.#next;
  }

  get progress(): number {
    return this.#cursor?.number ?? 0;
  }

  /** The next read finds the cursor lost. */
  onOvertaken(): void {}

  get isUrgent(): boolean {
    return this.#streams.size > 0;
  }

  add(stream: WatchSubscriber): void {
    this.#begin();
    if (this.#streams.size === 0) {
      this.#timer = setInterval(this.#check, CHECK_INTERVAL_MS);
      this.#timer.unref();
    }
    this.#streams.add(stream);
  }

  remove(stream: WatchSubscriber): void {
    this.#streams.delete(stream);
    this.#requestedMarks.delete(stream);
    this.#late.delete(stream);
    if (this.#streams.size === 0) {
      clearInterval(this.#timer ?? undefined);
      this.#end();
    }
  }

  /** Calls `callback` after each turn in which the watched keys changed. Returns a function that unsubscribes. */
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

  /** Subscribes `stream` to these keys. */
  want({ text, isPrefix }: WatchedKey, stream: WatchSubscriber): void {
    this.#index.add(text, isPrefix, stream);
  }

  unwant({ text, isPrefix }: WatchedKey, stream: WatchSubscriber): void {
    this.#index.remove(text, isPrefix, stream);
  }

  /** Returns the peers whose streams watch the key. */
  watchersOf(key: ByteKey): PeerInfo[] {
    const found: WatchSubscriber[] = [];
    this.#index.collect(key, found);
    return Array.from(new Set(found), ({ peer }) => peer);
  }

  /** Schedules a stream to catch up. */
  late(stream: WatchSubscriber): void {
    this.#retention.extend(stream.position);
    this.#late.add(stream);
    this.#schedule();
  }

  /** Sends the stream a bookmark once `revision` has been distributed. */
  markAt(stream: WatchSubscriber, revision: number): void {
    if (this.#streams.has(stream)) {
      this.#requestedMarks.set(stream, revision);
      this.#schedule();
    }
  }

  changed(): void {
    this.#schedule();
  }

  /** The history is no longer continuous with what was sent, so clients must reconnect and resume by revision. */
  replaced(): void {
    this.endStreams();
    this.#callbacks.collectAll(this.#called);
    this.#schedule();
  }

  /** Makes the clients reopen their streams, on this node or another. */
  endStreams(): void {
    for (const stream of this.#streams) {
      stream.leave();
    }
  }

  #begin(): void {
    if (this.#cursor === null) {
      this.#next = this.history.revision + 1;
      this.#cursor = this.history.from(this.#next);
      this.history.listener = this;
      this.#retention.reset(this.#next);
    }
  }

  #end(): void {
    if (this.#streams.size === 0 && this.#callbacks.isEmpty) {
      this.#cursor = null;
      this.history.listener = null;
      this.#retention.reset(Infinity);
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
    const isDistributed = this.#distributeNew();
    if (this.#streams.size === 0) {
      this.#retention.reset(this.#cursor === null ? Infinity : this.#next);
    } else if (this.#retention.isDue) {
      this.#retention.review(this, this.#streams, false);
    }
    this.#callBack();
    if (!isDistributed) {
      this.#isScheduled = true;
      distributing.defer(this.#run);
    }
    this.#catchUp();
  };

  /** Advances the late streams in round-robin order. */
  readonly #catchUp = (): void => {
    for (const stream of this.#late) {
      if (!scheduler.hasTime()) {
        catchingUp.defer(this.#catchUp);
        return;
      }
      if (this.#isWaitingForRoom || !hasRoom()) {
        this.#waitForRoom();
        return;
      }
      this.#advance(stream);
    }
  };

  #advance(stream: WatchSubscriber): void {
    stream.advance(this.#lateBatch);
    this.#late.delete(stream);
    if (stream.isLate && this.#streams.has(stream)) {
      this.#late.add(stream);
    }
  }

  #waitForRoom(): void {
    if (!this.#isWaitingForRoom) {
      this.#isWaitingForRoom = true;
      memoryBudget.wait("watches", ROOM_BYTES, () => {
        this.#isWaitingForRoom = false;
        memoryBudget.release("watches", ROOM_BYTES);
        // One stream advances even if other waiters take the room again.
        const [first] = this.#late;
        if (first !== undefined) {
          this.#advance(first);
        }
        this.#schedule();
      });
    }
  }

  #callBack(): void {
    if (this.#called.length > 0) {
      for (const callback of new Set(this.#called.splice(0))) {
        callback();
      }
    }
  }

  /** Distributes newly applied changes. Returns false if the turn has no time left. */
  #distributeNew(): boolean {
    const cursor = this.#cursor;
    const batch = this.#batch;
    if (cursor === null) {
      return true;
    }
    let firstPosition = 0;
    let firstByte = 0;
    let unchecked = 0;
    while (this.history.next(cursor)) {
      const { isLastOfRevision, revision } = cursor;
      this.#changesSeen++;
      this.#found.length = 0;
      this.#index.collect(cursor.key, this.#found);
      this.#callbacks.collect(cursor.key, this.#called);
      this.#deliveries += this.#found.length;
      unchecked += this.#found.length > 0 ? UNWATCHED_PER_CLOCK_READ : 1;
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
        (this.#changesSeen >= LONG_CHANGES ||
          this.#deliveries >= LONG_DELIVERIES ||
          batch.bytes - firstByte >= LONG_BYTES)
      ) {
        this.#isLong = true;
        this.#postpone(this.#touched, revision, firstPosition);
        batch.cut(firstPosition);
      }
      if (isLastOfRevision || this.#isLong) {
        const isCheckDue =
          this.#changesSeen % LONG_CHANGES === 0 || this.#deliveries >= LONG_DELIVERIES;
        this.#deliveries = isCheckDue ? 0 : this.#deliveries;
        if (batch.bytes >= BATCH_BYTES || this.#batched >= LONG_DELIVERIES) {
          this.#flush();
        }
        firstPosition = batch.count;
        firstByte = batch.bytes;
        if (isCheckDue && unchecked >= UNWATCHED_PER_CLOCK_READ) {
          unchecked = 0;
          if (!scheduler.hasTime()) {
            this.#flush();
            return false;
          }
        }
      }
    }
    this.#flush();
    if (cursor.isLost) {
      this.#skip();
    }
    if (this.history.floor + this.history.revision > 2 * this.#markedAt) {
      this.#mark();
    }
    if (this.#requestedMarks.size > 0) {
      this.#markRequested();
    }
    return true;
  }

  #markRequested(): void {
    for (const [stream, revision] of this.#requestedMarks) {
      if (revision < this.#next) {
        this.#requestedMarks.delete(stream);
        stream.mark(this.#next - 1);
      }
    }
  }

  #give(position: number, revision: number): void {
    this.#batched += this.#found.length;
    for (const stream of this.#found) {
      if (stream.take(position, revision)) {
        this.#touched.push(stream);
      }
    }
  }

  #flush(): void {
    const touched = this.#touched;
    this.#touched = [];
    this.#batched = 0;
    const isSmall = this.#batch.bytes <= SMALL_BATCH_BYTES;
    const untilMs = touched.length > 1 ? performance.now() + MAX_FLUSH_MS : Infinity;
    let isSending = true;
    for (const stream of touched) {
      isSending &&= (isSmall || hasRoom()) && (untilMs === Infinity || performance.now() < untilMs);
      if (isSending) {
        stream.flush(this.#batch);
      } else {
        stream.defer(this.#batch);
      }
    }
    if (touched.length <= MAX_EAGER_STREAMS) {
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

  /** Skips a gap: a snapshot replaced the tree, or writes outran the hub for too long. */
  #skip(): void {
    this.#postpone([...this.#streams], this.#next, Infinity);
    this.#next = this.history.revision + 1;
    this.#cursor = this.history.from(this.#next);
    this.#changesSeen = 0;
    this.#isLong = false;
    this.#retention.reset(this.#next);
    this.#callbacks.collectAll(this.#called);
  }

  /** Sends bookmarks, so that idle watches can resume after a disconnect even if their start revision was compacted. */
  #mark(): void {
    this.#markedAt = this.#next - 1;
    for (const stream of this.#streams) {
      stream.mark(this.#markedAt);
    }
  }

  readonly #check = (): void => {
    this.#retention.review(this, this.#streams, true);
    if (this.#isWaitingForRoom || (memoryBudget.used.watches > 0 && !hasRoom())) {
      for (const stream of this.#streams) {
        stream.onPressure();
      }
    }
    if (this.#markedAt < this.#next - 1) {
      this.#mark();
    }
    if (this.group !== null && !this.#isProbing && this.group.freshness().ageMs > MAX_AGE_MS) {
      this.#isProbing = true;
      this.group.read(this.#probeWaiter, true);
    }
  };

  /**
   * A partitioned replica closes its streams so that clients move to another node. Otherwise their
   * watches would stall silently.
   */
  readonly #probeWaiter: ReadWaiter = {
    ready: () => {
      this.#isProbing = false;
    },
    fail: () => {
      this.#isProbing = false;
      this.replaced();
    },
  };
}

function hasRoom(): boolean {
  const isReserved = memoryBudget.tryReserve("watches", ROOM_BYTES);
  if (isReserved) {
    memoryBudget.release("watches", ROOM_BYTES);
  }
  return isReserved;
}

const hubs = new WeakMap<History, WatchHub>();

/** Returns the hub of a tree, creating it on first use. */
export function hubOf({ history }: Tree): WatchHub {
  let hub = hubs.get(history);
  if (hub === undefined) {
    hub = new WatchHub(history);
    hubs.set(history, hub);
  }
  return hub;
}

/**
 * Calls `listener` when anything in a directory of a local tree changes, once per batch of applied
 * entries. Returns a function that unsubscribes.
 */
export function onChange(tree: Tree, directory: string, listener: () => void): () => void {
  const key = toByteKey(directory);
  return hubOf(tree).call({ key, scope: WatchScope.directory }, () => listener());
}

/** Returns the clients that watch a key on this process. Other clients may watch it on other replicas. */
export function watchersOf(tree: Tree, key: string): PeerInfo[] {
  return hubOf(tree).watchersOf(toByteKey(key));
}
