// Hot path: per applied entry. Bench: bench/store.bench.ts. No closures, no promises, no views.
import type { EntryCursor, SnapshotSource, StateMachine } from "@dt/raft";
import {
  DIRECTORY_KINDS,
  DIRECTORY_LEVEL,
  EntryKind,
  HISTORY_LEVEL,
  TXN_LEVEL,
} from "./command/numbers.ts";
import { Rejection } from "./rejection.ts";
import { decodeResult, encodeResult } from "./apply/result-codec.ts";
import { TreeRestore } from "./snapshot/tree-restore.ts";
import { TreeSnapshot } from "./snapshot/tree-snapshot.ts";
import { digestTrees } from "./store/digest.ts";
import { FLAT_KEYS } from "./store/key-rules.ts";
import { MAX_NODES, Tree } from "./store/tree.ts";
import { TreeWriter, type KvResult } from "./apply/tree-writer.ts";

/** One snapshot right behind the other. Both are of the moment when they were made. */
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

const KINDS: ReadonlySet<number> = new Set(Object.values(EntryKind));

/**
 * The tree as a state machine. Entries may hold anything: what cannot be carried out is refused by a result, the
 * same on every replica, and changes nothing.
 */
export class KvStateMachine implements StateMachine<KvResult> {
  readonly copiesChunks = true;
  readonly tree: Tree;
  readonly #writer: TreeWriter;
  /** Null until it is needed: most groups have none, and an empty tree takes memory, too. */
  #directory: TreeWriter | null = null;

  constructor(tree: Tree = new Tree()) {
    this.tree = tree;
    this.#writer = new TreeWriter(tree);
  }

  /**
   * A store without directories, where any text is a key. A `KvClient` has to know of it: `flat`. Lists of directories
   * and batches are refused.
   */
  static flat(): KvStateMachine {
    const tree = new Tree(MAX_NODES, FLAT_KEYS);
    // To programs that expect such a store, 0 says that there is no revision.
    tree.startAt(1);
    return new KvStateMachine(tree);
  }

  /**
   * A second tree with revisions of its own, apart from the keys of users: what a cluster knows of itself, such as its
   * groups. Its commands are added by `addDirectoryCommands`.
   */
  get directory(): Tree {
    return this.#directoryWriter().tree;
  }

  /** Somebody watches the tree at this replica. */
  get isAwaited(): boolean {
    return (
      this.tree.history.listener?.isUrgent === true ||
      this.#directory?.tree.history.listener?.isUrgent === true
    );
  }

  applyBatch(entries: EntryCursor, results: KvResult[]): void {
    let prefetched = 0;
    while (entries.next()) {
      const { bizType, buf, start, end, timestampMs, level, term } = entries;
      if (bizType === EntryKind.put && prefetched-- === 0) {
        prefetched = this.#writer.prefetchPuts(entries) - 1;
      }
      results.push(
        bizType > DIRECTORY_KINDS && level < DIRECTORY_LEVEL
          ? Rejection.unknownCommand
          : this.apply(bizType, buf, start, end, timestampMs, level, term),
      );
    }
    this.tree.history.listener?.changed();
    this.#directory?.tree.history.listener?.changed();
  }

  /** Kinds that are not here are those of later versions: a replica must not answer them and go on. */
  accepts(kind: number, level: number = 0): boolean {
    const plain = kind > DIRECTORY_KINDS ? kind - DIRECTORY_KINDS : kind;
    const isLater = kind > DIRECTORY_KINDS ? level < DIRECTORY_LEVEL : false;
    // The first kinds are about trees.
    const isFitting = plain < EntryKind.txn ? this.tree.rules.hasDirectories : level >= TXN_LEVEL;
    return KINDS.has(plain) && !isLater && isFitting;
  }

  /**
   * Applies one command; `kind` is an EntryKind, with DIRECTORY_KINDS added for one on the directory, `level` that of the
   * group at this entry, and `term` the entry's own.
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
    return kind > DIRECTORY_KINDS
      ? this.#directoryWriter().apply(
          kind - DIRECTORY_KINDS,
          buf,
          start,
          end,
          timestampMs,
          level,
          term,
        )
      : this.#writer.apply(kind, buf, start, end, timestampMs, level, term);
  }

  /** The state as it is now, in the format of `snapshot/format.ts`; the directory is in it from its level on. */
  takeSnapshot(level: number = 0): SnapshotSource {
    const hasHistory = level >= HISTORY_LEVEL;
    const users = new TreeSnapshot(this.tree, hasHistory);
    if (level < DIRECTORY_LEVEL) {
      return users;
    }
    return new TwoTrees(users, new TreeSnapshot(this.#directory?.tree ?? new Tree(), hasHistory));
  }

  /** Rejects with DT_KV_BAD_SNAPSHOT, and then the state is as it was. */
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
    this.tree.takeOver(tree);
    this.tree.history.isKept = level >= HISTORY_LEVEL;
    if (this.#directory !== null || directory.revision > 0) {
      this.directory.takeOver(directory);
      this.directory.history.isKept = level >= HISTORY_LEVEL;
    }
  }

  encodeResult(result: KvResult): Buffer {
    return encodeResult(result);
  }

  decodeResult(bytes: Buffer): KvResult {
    return decodeResult(bytes);
  }

  /** SHA-256 of the whole state: equal on replicas that have applied the same entries. */
  digest(): string {
    return digestTrees(this.tree, this.#directory?.tree ?? null);
  }

  #directoryWriter(): TreeWriter {
    this.#directory ??= new TreeWriter(new Tree());
    return this.#directory;
  }
}
