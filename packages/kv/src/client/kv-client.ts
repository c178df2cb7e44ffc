import { is } from "@dt/codec/internal";
import { RaftClient } from "@dt/raft";
import type { Decode } from "@dt/rpc";
import type { BatchGetResult } from "../command/read/batch-get.ts";
import type { BatchPutResult } from "../command/write/batch-put.ts";
import { encodeCas, type CasExpectation, type CasResult } from "../command/write/cas.ts";
import { encodeDelete } from "../command/write/delete.ts";
import { decodeStaleGetReply, encodeGet, type StaleNode } from "../command/read/get.ts";
import type { ValueInput } from "../command/key-field.ts";
import { decodeKept, encodeKeep, type KeptHistory } from "../command/keep.ts";
import {
  encodeList,
  type CountResponse,
  type KvEntry,
  type KvKey,
  type KvPage,
  type ListRequest,
} from "../command/read/list.ts";
import { encodeMkdir } from "../command/write/mkdir.ts";
import type { KvNode } from "../command/node-record.ts";
import { FLAG_FRESHNESS, FLAG_REPLICA, FLAG_STALE, KvCommand } from "../command/numbers.ts";
import type { ReadReply } from "../command/read/range.ts";
import type { KeyRange } from "../command/selection.ts";
import type { BatchResult, TxnOperationResult, TxnResult } from "../command/txn/txn-response.ts";
import type { Txn, TxnDelete, TxnMkdir, TxnPut } from "../command/txn/txn-request.ts";
import { decodeRevision, type PutRequest } from "../command/write/put.ts";
import { checker, KvError } from "../errors.ts";
import { Rejection, rejectionWithCode } from "../rejection.ts";
import type { HistoryLimits } from "../store/history/history-limits.ts";
import { FLAT_KEYS, TREE_KEYS, type KeyRules } from "../store/key-rules.ts";
import type { KvChannel } from "./channel.ts";
import { checkKeys, checkPuts, mergeResults } from "./batch-check.ts";
import {
  badExpectation,
  badKey,
  badLimit,
  badLimits,
  badValue,
  malformed,
  rejection,
} from "./client-check.ts";
import { encodeMade, makeTxns, type MadeTxns } from "./txn-call.ts";
import {
  flagsOf,
  type CountOptions,
  type DeleteOptions,
  type KvCallOptions,
  type KvClientOptions,
  type LeaseOption,
  type ListOptions,
  type PreviousOption,
  type PutOptions,
  type ReadOptions,
  type RevisionOptions,
} from "./client-options.ts";
import { needsRange, readRange } from "./range-call.ts";
import { GroupCalls } from "./group-calls.ts";
import { KeyCalls } from "./key-calls.ts";
import { KvLeases } from "./leases/kv-leases.ts";
import { ClientWatches } from "./watch/client-watches.ts";
import type { KvWatch } from "./watch/kv-watch.ts";
import { badWatch, type WatchOptions } from "./watch/watch-options.ts";

/** What a write with `previous: true` resolves with. */
export interface Replaced<T> {
  /** Of the write; 0 when it has changed nothing. */
  readonly revision: number;
  /** What it found: for a `delete`, everything that it has deleted. */
  readonly previous: T;
}

/**
 * A tree of keys held by a raft group. Keys are `/`-separated text; a leading slash is ignored and "" is the root.
 *
 * Every call rejects with a `KvError` when the store refuses it, and otherwise with an error of the channel
 * (`RaftError`, `RpcError`), whose `mayHaveExecuted` tells whether a write may have been carried out. Reads are
 * repeated until the deadline; writes only when they certainly were not carried out.
 */
export class KvClient {
  /** Leases, which keys go with. */
  readonly leases: KvLeases;
  readonly #calls: GroupCalls;
  readonly #watches: ClientWatches;
  readonly #rules: KeyRules;
  readonly #keys: KeyCalls;

  /** Throws DT_KV_OPTIONS. */
  constructor(channel: KvChannel, options: KvClientOptions) {
    checkClient(channel, options);
    this.#rules = options.flat === true ? FLAT_KEYS : TREE_KEYS;
    this.#calls = new GroupCalls(channel, options);
    const channelMs = channel instanceof RaftClient ? channel.timeoutMs : Infinity;
    const patienceMs = options.timeoutMs ?? channelMs;
    const { joinPuts = true, session = false, tree = "users" } = options;
    const mayJoin = !session && tree === "users" && channel.gather !== undefined;
    this.#keys = new KeyCalls(this.#calls, patienceMs, joinPuts && mayJoin);
    this.leases = new KvLeases(this.#calls);
    this.#watches = new ClientWatches(channel, {
      command: this.#calls.numberOf(KvCommand.watch),
      groupId: options.groupId,
      timeoutMs: options.timeoutMs,
      onRevision: (revision) => this.#calls.responses.note(revision),
    });
  }

  /**
   * The highest revision that this client has seen, in answers and in watches. As `minRevision` it has reads by any replica
   * reflect all of that: they never go back.
   */
  get seenRevision(): number {
    return this.#calls.responses.revision;
  }

  /** Stores a value, creating the directories above it. Resolves with the revision of the write. */
  put(
    key: string,
    value: ValueInput,
    options: PutOptions & PreviousOption,
  ): Promise<Replaced<KvNode | null>>;
  put(key: string, value: ValueInput, options?: PutOptions): Promise<number>;
  put(
    key: string,
    value: ValueInput,
    options?: PutOptions & Partial<PreviousOption>,
  ): Promise<number | Replaced<KvNode | null>> {
    if (options?.previous === true) {
      const { lease, ifAbsent } = options;
      const operation = { op: "put", key, value, lease, ifAbsent, previous: true } as const;
      return this.#replace(operation, options, null);
    }
    if (options?.lease !== undefined || options?.ifAbsent === true || this.#isFlat) {
      const { lease, ifAbsent } = options ?? {};
      return this.#write({ op: "put", key, value, lease, ifAbsent }, options);
    }
    return this.#keys.put(key, value, options);
  }

  /** Null when nothing is there. */
  get(key: string, options?: RevisionOptions): Promise<KvNode | null> {
    if (needsRange(options) || this.#isFlat) {
      return readRange(
        this.#calls,
        { key },
        options,
        "entries",
        this.#calls.responses.entries,
      ).then(({ entries }) => entries[0]?.node ?? null);
    }
    return this.#keys.get(key, unlessIndex(options));
  }

  /** What the next replica has applied, with how far and how old that is. */
  getStale(key: string, options?: KvCallOptions): Promise<StaleNode> {
    return this.#calls.call(
      badKey(key),
      KvCommand.get,
      encodeGet,
      { key, flags: FLAG_STALE | FLAG_FRESHNESS },
      decodeStaleGetReply,
      this.#calls.kinds.readAnywhere,
      unlessIndex(options),
    );
  }

  /** Resolves with the revision of the write, 0 when nothing was there. */
  delete(
    key: string,
    options: DeleteOptions & PreviousOption,
  ): Promise<Replaced<readonly KvEntry[]>>;
  delete(key: string, options?: DeleteOptions): Promise<number>;
  delete(
    key: string,
    options?: DeleteOptions & Partial<PreviousOption>,
  ): Promise<number | Replaced<readonly KvEntry[]>> {
    const isRecursive = options?.recursive === true;
    if (options?.previous === true) {
      const operation = { op: "delete", key, recursive: isRecursive, previous: true } as const;
      return this.#replace(operation, options, []);
    }
    if (this.#isFlat) {
      return this.#write({ op: "delete", key }, options);
    }
    return this.#calls.call(
      badKey(key),
      KvCommand.delete,
      encodeDelete,
      { key, isRecursive },
      this.#calls.responses.write,
      this.#calls.kinds.write,
      unlessIndex(options),
    );
  }

  /** Creates a directory and those above it. Resolves with the revision of the write, 0 when it was there. */
  mkdir(key: string, options?: LeaseOption): Promise<number> {
    if (options?.lease !== undefined) {
      return this.#write({ op: "mkdir", key, lease: options.lease }, options);
    }
    return this.#calls.call(
      badKey(key),
      KvCommand.mkdir,
      encodeMkdir,
      key,
      this.#calls.responses.write,
      this.#calls.kinds.write,
      unlessIndex(options),
    );
  }

  /** Stores a value if the key holds what is expected. That it holds something else is not an error. */
  cas(
    key: string,
    expected: CasExpectation,
    value: ValueInput,
    options?: KvCallOptions,
  ): Promise<CasResult> {
    return this.#calls.call(
      badKey(key) ?? badExpectation(key, expected) ?? badValue(key, value),
      KvCommand.cas,
      encodeCas,
      { key, expected, value },
      this.#calls.responses.cas,
      this.#calls.kinds.write,
      options,
    );
  }

  /**
   * Carries out `success` if everything in `compare` holds, else `failure`: as one change with one revision, or not at all.
   * That the comparisons fail is not an error.
   */
  async txn(txn: Txn, options?: KvCallOptions): Promise<TxnResult> {
    const [result] = await this.batch([txn], options);
    if (result === undefined) {
      throw new KvError({ code: "DT_KV_BAD_REPLY" });
    }
    if (!result.isOk) {
      throw rejection(rejectionWithCode(result.code));
    }
    const { isSuccess, revision, results } = result;
    return { isSuccess, revision, results };
  }

  /**
   * Carries out transactions with one log entry, in the order given, each on its own: one that is refused does not keep the
   * others from being carried out. At most 1024, and 2 MiB.
   */
  batch(txns: readonly Txn[], options?: KvCallOptions): Promise<readonly BatchResult[]> {
    const made = makeTxns(txns, this.#rules);
    const [error, request] = "bytes" in made ? [null, made] : [made, NO_TXNS];
    return this.#calls.call(
      error,
      KvCommand.txn,
      encodeMade,
      request,
      this.#calls.responses.txns,
      this.#calls.kinds.write,
      unlessIndex(options),
    );
  }

  /**
   * Stores many values with one log entry, in the order given, each on its own: one that is refused does not keep
   * the others from being stored. At most 1024 values and 2 MiB.
   */
  async batchPut(
    puts: readonly PutRequest[],
    options?: KvCallOptions,
  ): Promise<readonly BatchPutResult[]> {
    const batch = checkPuts(puts);
    if (!("items" in batch)) {
      throw batch;
    }
    if (batch.items.length === 0 && batch.rejections !== null) {
      return mergeResults(batch, []);
    }
    return mergeResults(batch, await this.#keys.batchPut(batch.items, unlessIndex(options)));
  }

  /**
   * Reads many keys, at most 1024. Values of more than about 1 MiB together take further reads, which may see
   * later writes.
   */
  async batchGet(
    keys: readonly string[],
    options?: ReadOptions,
  ): Promise<readonly BatchGetResult[]> {
    const batch = checkKeys(keys);
    if (!("items" in batch)) {
      throw batch;
    }
    const { items } = batch;
    const { minRevision = 0 } = options ?? {};
    const results: BatchGetResult[] = [];
    let flags = flagsOf(options);
    while (results.length < items.length) {
      const request = { keys: items.slice(results.length), flags };
      const reply = await this.#keys.batchGet(request, unlessIndex(options));
      if (reply.revision < minRevision) {
        if ((flags & FLAG_STALE) === 0) {
          throw rejection(Rejection.futureRevision);
        }
        // A replica that has not come so far asks the leader.
        flags = (flags & ~FLAG_STALE) | FLAG_REPLICA;
        continue;
      }
      const { length } = reply.results;
      if (length === 0 || length > request.keys.length) {
        throw new KvError({ code: "DT_KV_BAD_REPLY" });
      }
      results.push(...reply.results);
    }
    return mergeResults(batch, results);
  }

  /**
   * One page of what is in a directory, of what begins with a prefix, or of what is between two keys; an empty one where
   * nothing is. Give the `revision` of the first page to the next ones to read all of one state.
   */
  list(range: string | KeyRange, options?: ListOptions): Promise<KvPage<KvEntry>> {
    return typeof range !== "object" && !needsRange(options)
      ? this.#list(listRequest(range, options, false, false), this.#calls.responses.list, options)
      : this.#page(rangeOf(range, options), options, "entries", this.#calls.responses.entries);
  }

  /** As `list`, without what the nodes hold. */
  listKeys(range: string | KeyRange, options?: ListOptions): Promise<KvPage<KvKey>> {
    return typeof range !== "object" && !needsRange(options)
      ? this.#list(
          listRequest(range, options, true, false),
          this.#calls.responses.listedKeys,
          options,
        )
      : this.#page(rangeOf(range, options), options, "keys", this.#calls.responses.keys);
  }

  /** How many nodes there are. The server goes through them, unless they are right in one directory. */
  count(range: string | KeyRange, options?: CountOptions): Promise<CountResponse> {
    if (typeof range !== "object" && !needsRange(options)) {
      return this.#list(
        listRequest(range, options, false, true),
        this.#calls.responses.count,
        options,
      );
    }
    const chosen = rangeOf(range, options);
    return readRange(this.#calls, chosen, options, "count", this.#calls.responses.keys).then(
      ({ revision, count }) => ({ revision, count }),
    );
  }

  /**
   * Forgets the history before a revision, in memory and for everybody. Resolves with the oldest revision whose changes can
   * still be read. Not for the directory. Rejects with DT_KV_FUTURE_REVISION above the one after the last write.
   */
  compact(revision: number, options?: KvCallOptions): Promise<number> {
    const isRevision = Number.isSafeInteger(revision) && revision >= 0;
    return this.#calls.call(
      isRevision ? null : malformed(`revision ${String(revision)} is not an integer in 0..2^53-1`),
      KvCommand.compact,
      (writer, floor: number) => writer.u64(floor),
      revision,
      decodeRevision,
      this.#calls.kinds.write,
      options,
    );
  }

  /**
   * Has the history kept for longer, or for less, from now on, at every replica; limits that are left out stay. Resolves with
   * all of them, and with how far the history goes back. Not for the directory.
   */
  keepHistory(limits: Partial<HistoryLimits> = {}, options?: KvCallOptions): Promise<KeptHistory> {
    return this.#calls.call(
      badLimits(limits),
      KvCommand.keep,
      encodeKeep,
      limits,
      decodeKept,
      this.#calls.kinds.write,
      options,
    );
  }

  /**
   * Follows a key, a directory or a prefix. Resolves when a member has taken the watch: what is written from then on will come.
   * `timeoutMs` is the time for that; `signal` ends the watch, also later. Rejects with DT_KV_COMPACTED, which has the
   * `oldestRevision`, when the history does not go back to `from`.
   */
  watch(key: string, options?: WatchOptions): Promise<KvWatch> {
    const error = badWatch(key, options);
    if (error === null) {
      return this.#watches.begin(key, options);
    }
    // oxlint-disable-next-line typescript/unbound-method -- it is only named, not called
    Error.captureStackTrace(error, this.watch);
    return Promise.reject(error);
  }

  /** One operation with what only a transaction has. Resolves with the revision, 0 when there was nothing to do. */
  async #write(
    operation: TxnPut | TxnMkdir | TxnDelete,
    options: KvCallOptions | undefined,
  ): Promise<number> {
    const { results, revision } = await this.txn({ success: [operation] }, options);
    return isDone(results[0]) ? revision : 0;
  }

  /** A write that tells what it found; `nothing` stands for a key that was not there. */
  async #replace<T>(
    operation: TxnPut | TxnDelete,
    options: KvCallOptions,
    nothing: T,
  ): Promise<Replaced<T>> {
    const { results, revision } = await this.txn({ success: [operation] }, options);
    const [result] = results;
    const previous = result !== undefined && "previous" in result ? result.previous : nothing;
    return { revision: isDone(result) ? revision : 0, previous: previous as T };
  }

  get #isFlat(): boolean {
    return !this.#rules.hasDirectories;
  }

  #page<T>(
    range: KeyRange,
    options: ListOptions | undefined,
    what: "entries" | "keys",
    decode: Decode<ReadReply<T>>,
  ): Promise<KvPage<T>> {
    return readRange(this.#calls, range, options, what, decode).then(
      ({ revision, entries, hasMore }) => ({ revision, entries, hasMore }),
    );
  }

  #list<T>(request: ListRequest, decode: Decode<T>, options: ListOptions | undefined): Promise<T> {
    return this.#calls.call(
      badKey(request.directory) ?? badKey(request.startAfter) ?? badLimit(request.limit),
      KvCommand.list,
      encodeList,
      request,
      decode,
      this.#calls.readOf(options),
      unlessIndex(options),
    );
  }
}

const RULES = {
  groupId: is.integer(0, Infinity),
  timeoutMs: is.optional(is.matching("a number above 0", (ms) => typeof ms === "number" && ms > 0)),
  tree: is.optional(is.oneOf("users", "directory")),
};

/** Throws DT_KV_OPTIONS with every problem. */
function checkClient(channel: KvChannel, options: KvClientOptions): void {
  const problems: string[] = [];
  if (typeof channel?.call !== "function") {
    problems.push("channel: has no call(), as the RaftClient of @dt/raft does");
  }
  const { tree, session, joinPuts } = options ?? {};
  if (joinPuts === true && session === true) {
    problems.push("joinPuts: a session carries out each put once, by itself");
  }
  if (tree === "directory" && session === true) {
    problems.push("session: the directory takes none");
  }
  checker.check(options, RULES, problems);
}

const NO_TXNS: MadeTxns = { keys: [], bytes: Buffer.alloc(0) };

/** `keys.map(kv.get, kv)` passes an index where the options are. */
function unlessIndex<T extends KvCallOptions>(options: T | undefined): T | undefined {
  return typeof options === "number" ? undefined : options;
}

function rangeOf(range: string | KeyRange, options: ListOptions | undefined): KeyRange {
  return typeof range === "object" ? range : { directory: range, recursive: options?.recursive };
}

function listRequest(
  directory: string,
  options: ListOptions | undefined,
  isKeysOnly: boolean,
  isCountOnly: boolean,
): ListRequest {
  return {
    directory,
    startAfter: options?.startAfter ?? "",
    limit: options?.limit ?? 0,
    isRecursive: options?.recursive === true,
    flags: flagsOf(options),
    isKeysOnly,
    isCountOnly,
  };
}

/** Whether an operation has changed something. */
function isDone(result: TxnOperationResult | undefined): boolean {
  return (
    (result?.op === "put" && result.isStored) ||
    (result?.op === "mkdir" && result.isMade) ||
    (result?.op === "delete" && result.count > 0)
  );
}
