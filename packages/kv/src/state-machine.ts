// Hot path: per applied entry. Bench: bench/store.bench.ts. No closures, no promises, no views.
import type { EntryCursor, SnapshotSource, StateMachine } from "@dt/raft";
import { NEW_HISTORY_LEVEL, type HistoryStart } from "@dt/raft/internal";
import { scheduler } from "@dt/rpc/internal";
import {
  DIRECTORY_KINDS,
  DIRECTORY_LEVEL,
  DROPPED_DELETES_LEVEL,
  EntryKind,
  HISTORY_LEVEL,
} from "./command/numbers.ts";
import { Rejection } from "./rejection.ts";
import { decodeResult, encodeResult } from "./apply/result-codec.ts";
import { writeOf } from "./server/write-commands.ts";
import { TreeRestore } from "./snapshot/tree-restore.ts";
import { TreeSnapshot } from "./snapshot/tree-snapshot.ts";
import { digestTrees } from "./store/digest.ts";
import { FLAT_KEYS } from "./store/key-rules.ts";
import { startNewHistory } from "./store/new-history.ts";
import { MAX_NODES, Tree } from "./store/tree.ts";
import { complete, LONGEST_SLICE, SLICE_COST, SLICE_WORK, type Job } from "./store/work.ts";
import { isJob, TreeWriter, type Applying, type KvResult } from "./apply/tree-writer.ts";

/** Concatenates two snapshots, each taken when it was created. */
class TwoTrees implements SnapshotSource {
  readonly #first: SnapshotSource;
  readonly #second: SnapshotSource;

  constructor(first: SnapshotSource, second: SnapshotSource) {
    this.#first = first;
    this.#second = second;
  }

  next(maxBytes: number): Buffer | null {
    return this.#first.next(maxBytes) ?? this.#second.next(maxBytes);
  }

  close(): void {
    this.#first.close();
    this.#second.close();
  }
}

export type { KvResult } from "./apply/tree-writer.ts";

function notify({ history }: Tree): void {
  history.listener?.changed();
  history.onResized();
}

/** Each store may do this work even in a turn that is used up, so a busy store does not starve the others. */
const MIN_TURN_WORK = 4096;

/**
 * The raft state machine of the key-value store. It tolerates any payload: an invalid entry changes nothing
 * and returns the same rejection on every replica. Long entries are applied in slices only if this object
 * itself is the group's state machine, without overridden methods.
 */
export class KvStateMachine implements StateMachine<KvResult> {
  readonly copiesChunks = true;
  /** The tree of user keys. */
  readonly tree: Tree;
  readonly #writer: TreeWriter;
  /** Created lazily, because most groups have no cluster metadata and even an empty tree uses memory. */
  #directory: TreeWriter | null = null;
  /** The entry that is partly applied, and the cursor that expects its result. */
  #pending: { readonly job: Job<KvResult>; readonly entries: EntryCursor } | null = null;
  /** The last turn of the scheduler in which this store had a slice. */
  #turn = -1;

  constructor(tree: Tree = new Tree()) {
    this.tree = tree;
    this.#writer = new TreeWriter(tree);
  }

  /**
   * Creates a store without directories, in which any string is a key. Clients must set the `flat`
   * option. Directory listings and batches are rejected.
   */
  static flat(): KvStateMachine {
    const tree = new Tree(MAX_NODES, FLAT_KEYS);
    // Clients of such stores, like etcd's, treat revision 0 as "no revision".
    tree.startAt(1);
    return new KvStateMachine(tree);
  }

  /**
   * The cluster metadata, such as the list of groups. It is a second tree with its own revisions,
   * separate from user keys.
   */
  get directory(): Tree {
    return this.#directoryWriter().tree;
  }

  /** Stale reads need no quorum, also after a restart. */
  get servesStaleReads(): boolean {
    return true;
  }

  /** Whether this replica serves any watches. */
  get isAwaited(): boolean {
    return (
      this.tree.history.listener?.isUrgent === true ||
      this.#directory?.tree.history.listener?.isUrgent === true
    );
  }

  /** A subclass that overrides `applyBatch` or `apply` gets every entry applied in one call. @internal */
  get yieldsTurns(): boolean {
    const base = KvStateMachine.prototype;
    return this.applyBatch === base.applyBatch && this.apply === base.apply;
  }

  applyBatch(entries: EntryCursor, results: KvResult[]): void {
    const { slice } = this.tree;
    if (this.#pending !== null && this.#pending.entries !== entries) {
      // The group that started this entry has stopped.
      this.tree.isPaused = false;
      complete(this.#pending.job, slice);
      this.#pending = null;
    }
    // The cursor may come from the application.
    const canYield = entries.canYield === true;
    slice.left = canYield ? Math.min(slice.left, SLICE_WORK) : LONGEST_SLICE;
    if (slice.left <= 0) {
      this.#nextSlice();
    }
    if (this.#pending === null) {
      this.#applyEntries(entries, results, canYield);
    } else {
      this.#runSlice(this.#pending.job, entries, results);
    }
    notify(this.tree);
    if (this.#directory !== null) {
      notify(this.#directory.tree);
    }
  }

  #applyEntries(entries: EntryCursor, results: KvResult[], canYield: boolean): void {
    let prefetched = 0;
    while (entries.next()) {
      const { bizType, buf, start, end, timestampMs, level, term } = entries;
      if (bizType === EntryKind.put && prefetched-- === 0) {
        prefetched = this.#writer.prefetchPuts(entries) - 1;
      }
      let applying: Applying;
      if (bizType > DIRECTORY_KINDS && level < DIRECTORY_LEVEL) {
        applying = Rejection.unknownCommand;
      } else if (bizType > DIRECTORY_KINDS || !canYield) {
        applying = this.apply(bizType, buf, start, end, timestampMs, level, term);
      } else {
        applying = this.#writer.apply(bizType, buf, start, end, timestampMs, level, term);
      }
      if (isJob(applying)) {
        this.#runSlice(applying, entries, results);
      } else {
        results.push(applying);
      }
      if (
        canYield &&
        (this.#pending !== null || (this.tree.slice.spend(1) && !this.#nextSlice()))
      ) {
        entries.yieldTurn();
      }
    }
  }

  /** @internal */
  startHistory({ level, timestampMs }: HistoryStart): void {
    if (level >= NEW_HISTORY_LEVEL) {
      startNewHistory([this.tree, this.directory], timestampMs, level);
    }
  }

  /** Starts another slice of work. Returns false if the store must continue in a later turn. */
  #nextSlice(): boolean {
    const minWork = this.#turn === scheduler.turn ? 0 : MIN_TURN_WORK;
    this.#turn = scheduler.turn;
    this.tree.slice.left = scheduler.admitUrgent(SLICE_COST) ? SLICE_WORK : minWork;
    return this.tree.slice.left > 0;
  }

  #runSlice(job: Job<KvResult>, entries: EntryCursor, results: KvResult[]): void {
    this.tree.isPaused = false;
    let step = job.next();
    while (step.done !== true && this.#nextSlice()) {
      step = job.next();
    }
    if (step.done === true) {
      this.#pending = null;
      results.push(step.value);
    } else {
      this.#pending ??= { job, entries };
      this.tree.isPaused = true;
    }
  }

  /**
   * Whether this version can apply an entry kind. A replica must not skip an unknown kind from a
   * newer version and continue.
   */
  accepts(kind: number, level: number = 0): boolean {
    const write = writeOf(kind);
    return (
      write !== undefined &&
      level >= write.level &&
      (kind <= DIRECTORY_KINDS || level >= DIRECTORY_LEVEL) &&
      (write.trees !== "hierarchical" || this.tree.rules.hasDirectories)
    );
  }

  /**
   * Applies one command. `kind` is an `EntryKind`, plus 16 for the cluster metadata. `level` is the
   * group's feature level at the entry, and `term` is the entry's term.
   */
  apply(
    kind: number,
    buf: Buffer,
    start: number,
    end: number,
    timestampMs: number,
    level: number = 0,
    term: number = 0,
  ): KvResult {
    const isDirectory = kind > DIRECTORY_KINDS;
    const writer = isDirectory ? this.#directoryWriter() : this.#writer;
    const plain = isDirectory ? kind - DIRECTORY_KINDS : kind;
    writer.tree.slice.left = LONGEST_SLICE;
    const applying = writer.apply(plain, buf, start, end, timestampMs, level, term);
    return isJob(applying) ? complete(applying, writer.tree.slice) : applying;
  }

  /** Takes a point-in-time snapshot. From feature level 1 on, it includes the history and the cluster metadata. */
  takeSnapshot(level: number = 0): SnapshotSource {
    const hasHistory = level >= HISTORY_LEVEL;
    const users = new TreeSnapshot(this.tree, hasHistory, level >= DROPPED_DELETES_LEVEL);
    if (level < DIRECTORY_LEVEL) {
      return users;
    }
    return new TwoTrees(users, new TreeSnapshot(this.#directory?.tree ?? new Tree(), hasHistory));
  }

  /**
   * Replaces the state with a snapshot. If it is invalid, rejects with DT_KV_BAD_SNAPSHOT and
   * leaves the state unchanged.
   */
  async restoreSnapshot(chunks: AsyncIterable<Buffer>, level: number = 0): Promise<void> {
    const tree = new Tree(MAX_NODES, this.tree.rules);
    const directory = new Tree();
    const restore = new TreeRestore(
      tree,
      level < DIRECTORY_LEVEL ? null : new TreeRestore(directory),
    );
    for await (const chunk of chunks) {
      restore.add(chunk);
    }
    restore.finish();
    this.#pending = null;
    this.tree.takeOver(tree);
    this.tree.history.isKept = level >= HISTORY_LEVEL;
    if (this.#directory !== null || directory.revision > 0) {
      this.directory.takeOver(directory);
      this.directory.history.isKept = level >= HISTORY_LEVEL;
    }
  }

  /** @internal */
  readonly ownsHandlers: boolean = true;

  encodeResult(result: KvResult): Buffer {
    return encodeResult(result);
  }

  decodeResult(bytes: Buffer): KvResult {
    return decodeResult(bytes);
  }

  /**
   * Returns the SHA-256 hash of the whole state. It is equal on replicas that have applied the same
   * entries. It blocks the event loop.
   */
  digest(): string {
    return digestTrees(this.tree, this.#directory?.tree ?? null);
  }

  #directoryWriter(): TreeWriter {
    this.#directory ??= new TreeWriter(new Tree());
    return this.#directory;
  }
}
