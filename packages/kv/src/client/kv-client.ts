import { is, pickKnown, FLAG, type OptionRules } from "@dt/codec/internal";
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
import { decodeRelatedSecrets } from "../command/read/related-secrets.ts";
import type { KeyRange } from "../command/selection.ts";
import type { BatchResult, TxnOperationResult, TxnResult } from "../command/txn/txn-response.ts";
import type { Txn, TxnDelete, TxnMkdir, TxnPut } from "../command/txn/txn-request.ts";
import { decodeRevision, type PutRequest } from "../command/write/put.ts";
import { checker, KvError } from "../errors.ts";
import { Rejection, rejectionWithCode } from "../rejection.ts";
import type { HistoryLimits } from "../store/history/history-limits.ts";
import { FLAT_KEYS, TREE_KEYS, type KeyRules } from "../store/key-rules.ts";
import { maxTtlMsOf } from "../store/leases.ts";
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
import { badRangeFields } from "./field-check.ts";
import { GroupCalls } from "./group-calls.ts";
import { KeyCalls } from "./key-calls.ts";
import { KvLeases } from "./leases/kv-leases.ts";
import { ClientWatches } from "./watch/client-watches.ts";
import type { KvWatch } from "./watch/kv-watch.ts";
import { badWatch, type WatchOptions } from "./watch/watch-options.ts";
import {
  COUNT_RULES,
  DELETE_RULES,
  EXPECTATION_RULES,
  KV_CALL_RULES,
  LEASE_RULES,
  LIST_RULES,
  PUT_RULES,
  READ_RULES,
  REVISION_RULES,
  WATCH_RULES,
  REMEDIES,
} from "./option-rules.ts";

/** The result of a write with `previous: true`. */
export interface Replaced<T> {
  /** The revision of the write, or 0 if it changed nothing. */
  readonly revision: number;
  /** The state before the write. For a `delete`, all deleted entries. */
  readonly previous: T;
}

/**
 * A client for a tree of keys that a raft group replicates. Keys are `/`-separated strings. A
 * leading slash is ignored, and "" is the root.
 *
 * A call rejects with a `KvError` if the store rejects it. Other failures are channel errors (`RaftError`,
 * `RpcError`), whose `mayHaveExecuted` reports whether a write may have been applied. Reads are retried until
 * the deadline. Without `session`, a write is retried only if it was certainly not applied.
 *
 * Do not modify a buffer that you have passed until the call completes. Most calls do not copy it.
 */
export class KvClient {
  /** Grants, renews and revokes leases. */
  readonly leases: KvLeases;
  readonly #calls: GroupCalls;
  readonly #watches: ClientWatches;
  readonly #rules: KeyRules;
  readonly #keys: KeyCalls;

  /** Throws DT_KV_OPTIONS if the options are invalid. */
  constructor(channel: KvChannel, options: KvClientOptions) {
    checkClient(channel, options);
    this.#rules = options.flat === true ? FLAT_KEYS : TREE_KEYS;
    this.#calls = new GroupCalls(channel, options);
    const channelMs = channel instanceof RaftClient ? channel.timeoutMs : Infinity;
    const defaultTimeoutMs = options.timeoutMs ?? channelMs;
    const { joinPuts = true, session = false, tree = "users" } = options;
    const mayJoin = !session && tree === "users" && channel.gather !== undefined;
    this.#keys = new KeyCalls(this.#calls, defaultTimeoutMs, joinPuts && mayJoin);
    this.leases = new KvLeases(this.#calls, maxTtlMsOf(this.#rules));
    this.#watches = new ClientWatches(channel, {
      command: this.#calls.numberOf(KvCommand.watch),
      groupId: options.groupId,
      timeoutMs: options.timeoutMs,
      onRevision: (revision) => this.#calls.responses.note(revision),
    });
  }

  /**
   * The highest revision that this client has seen in responses and watches. Pass it as `minRevision` to
   * get monotonic reads from any replica. A `get` that finds nothing does not advance it.
   */
  get seenRevision(): number {
    return this.#calls.responses.revision;
  }

  /** Stores a value and creates missing parent directories. Resolves with the revision of the write. */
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
    const invalid = checker.errorIn(options, PUT_RULES, REMEDIES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
    if (options?.previous === true) {
      const { lease, ifAbsent } = options;
      const operation = { op: "put", key, value, lease, ifAbsent, previous: true } as const;
      return this.#replace(operation, options, null);
    }
    if (options?.lease !== undefined || options?.ifAbsent === true || this.#isFlat()) {
      const { lease, ifAbsent } = options ?? {};
      return this.#write({ op: "put", key, value, lease, ifAbsent }, options);
    }
    return this.#keys.put(key, value, options);
  }

  /** Reads a key. Resolves with null if it does not exist. */
  get(key: string, options?: RevisionOptions): Promise<KvNode | null> {
    const invalid = checker.errorIn(options, REVISION_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
    if (needsRange(options) || this.#isFlat()) {
      return readRange(
        this.#calls,
        { key },
        options,
        "entries",
        this.#calls.responses.entries,
      ).then(({ entries }) => entries[0]?.node ?? null);
    }
    return this.#keys.get(key, options);
  }

  /** Reads a key from any replica's local state. Also returns the replica's applied index and the age of its data. */
  getStale(key: string, options?: KvCallOptions): Promise<StaleNode> {
    const invalid = checker.errorIn(options, KV_CALL_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
    return this.#calls.call(
      badKey(key),
      KvCommand.get,
      encodeGet,
      { key, flags: FLAG_STALE | FLAG_FRESHNESS },
      decodeStaleGetReply,
      this.#calls.kinds.readAnywhere,
      options,
    );
  }

  /** Deletes a key. Resolves with the revision of the write, or 0 if the key did not exist. */
  delete(
    key: string,
    options: DeleteOptions & PreviousOption,
  ): Promise<Replaced<readonly KvEntry[]>>;
  delete(key: string, options?: DeleteOptions): Promise<number>;
  delete(
    key: string,
    options?: DeleteOptions & Partial<PreviousOption>,
  ): Promise<number | Replaced<readonly KvEntry[]>> {
    const invalid = checker.errorIn(options, DELETE_RULES, REMEDIES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
    const isRecursive = options?.recursive === true;
    if (options?.previous === true) {
      const operation = { op: "delete", key, recursive: isRecursive, previous: true } as const;
      return this.#replace(operation, options, []);
    }
    if (this.#isFlat()) {
      return this.#write({ op: "delete", key }, options);
    }
    return this.#calls.call(
      badKey(key),
      KvCommand.delete,
      encodeDelete,
      { key, isRecursive },
      this.#calls.responses.write,
      this.#calls.kinds.write,
      options,
    );
  }

  /** Creates a directory and its parents. Resolves with the revision of the write, or 0 if it already existed. */
  mkdir(key: string, options?: LeaseOption): Promise<number> {
    const invalid = checker.errorIn(options, LEASE_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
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
      options,
    );
  }

  /** Compare-and-swap: stores the value if the key matches `expected`. A mismatch is a result, not an error. */
  cas(
    key: string,
    expected: CasExpectation,
    value: ValueInput,
    options?: KvCallOptions,
  ): Promise<CasResult> {
    const invalid =
      checker.errorIn(options, KV_CALL_RULES) ??
      checker.errorIn<object>(expected, EXPECTATION_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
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
   * Executes `success` if all comparisons hold, and `failure` otherwise. The transaction is atomic
   * and has one revision. A failed comparison is a result, not an error.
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
   * Executes transactions in order, in one log entry. They are independent: a rejected transaction
   * does not affect the others. The limits are 1024 transactions and 2 MiB.
   */
  batch(txns: readonly Txn[], options?: KvCallOptions): Promise<readonly BatchResult[]> {
    const invalid = checker.errorIn(options, KV_CALL_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
    const encoded = makeTxns(txns, this.#rules);
    const [error, request] = "bytes" in encoded ? [null, encoded] : [encoded, NO_TXNS];
    return this.#calls.call(
      error,
      KvCommand.txn,
      encodeMade,
      request,
      this.#calls.responses.txns,
      this.#calls.kinds.write,
      options,
    );
  }

  /**
   * Stores values in order, in one log entry. The puts are independent: a rejected put does not affect the
   * others. The limits are 1024 values and 2 MiB. A malformed item rejects the whole call.
   */
  async batchPut(
    puts: readonly PutRequest[],
    options?: KvCallOptions,
  ): Promise<readonly BatchPutResult[]> {
    checker.checkOptions(options, KV_CALL_RULES);
    const batch = checkPuts(puts);
    if (!("items" in batch)) {
      throw batch;
    }
    if (batch.items.length === 0 && batch.rejections !== null) {
      return mergeResults(batch, []);
    }
    return mergeResults(batch, await this.#keys.batchPut(batch.items, options));
  }

  /**
   * Reads up to 1024 keys. If the values exceed about 1 MiB in total, the client sends further
   * requests, which may see later writes.
   */
  async batchGet(
    keys: readonly string[],
    options?: ReadOptions,
  ): Promise<readonly BatchGetResult[]> {
    checker.checkOptions(options, READ_RULES);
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
      const reply = await this.#keys.batchGet(request, options);
      if (reply.revision < minRevision) {
        if ((flags & FLAG_STALE) === 0) {
          throw rejection(Rejection.futureRevision);
        }
        // The replica is behind `minRevision`, so retry as a linearizable read.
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
   * Reads one page of a directory, a prefix or a key range. The page is empty if nothing matches. For a
   * consistent view, pass the `revision` of the first page when reading the following pages.
   */
  list(range: string | KeyRange, options?: ListOptions): Promise<KvPage<KvEntry>> {
    const invalid = checker.errorIn(options, LIST_RULES) ?? badRangeFields(range);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
    return typeof range !== "object" && !needsRange(options)
      ? this.#list(listRequest(range, options, false, false), this.#calls.responses.list, options)
      : this.#page(rangeOf(range, options), options, "entries", this.#calls.responses.entries);
  }

  /** Like `list`, but returns only keys and their kinds. */
  listKeys(range: string | KeyRange, options?: ListOptions): Promise<KvPage<KvKey>> {
    const invalid = checker.errorIn(options, LIST_RULES) ?? badRangeFields(range);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
    return typeof range !== "object" && !needsRange(options)
      ? this.#list(
          listRequest(range, options, true, false),
          this.#calls.responses.listedKeys,
          options,
        )
      : this.#page(rangeOf(range, options), options, "keys", this.#calls.responses.keys);
  }

  /** Counts the nodes in a range. The server scans the range, unless it is the direct children of one directory. */
  count(range: string | KeyRange, options?: CountOptions): Promise<CountResponse> {
    const invalid = checker.errorIn(options, COUNT_RULES) ?? badRangeFields(range);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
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
   * Discards the in-memory history before a revision, for all clients. Resolves with the oldest
   * revision whose changes can still be read. Rejects with DT_KV_FUTURE_REVISION if `revision`
   * exceeds the current revision + 1. Not available for the cluster metadata.
   */
  compact(revision: number, options?: KvCallOptions): Promise<number> {
    const invalid = checker.errorIn(options, KV_CALL_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
    const isRevision = Number.isSafeInteger(revision) && revision >= 0;
    return this.#calls.call(
      isRevision
        ? null
        : malformed(`revision must be an integer in 0..2^53-1, but is ${String(revision)}`),
      KvCommand.compact,
      (writer, floor: number) => writer.u64(floor),
      revision,
      decodeRevision,
      this.#calls.kinds.write,
      options,
    );
  }

  /**
   * Changes the history retention limits on all replicas. Omitted limits are unchanged. Resolves with all
   * limits and the oldest retained revision. Not available for the cluster metadata.
   *
   * A write that exceeds these limits, such as a large delete, does not end running watches. The node
   * retains their changes until they are sent, unless a watch lags too far or `compact` passes it.
   */
  keepHistory(limits: Partial<HistoryLimits> = {}, options?: KvCallOptions): Promise<KeptHistory> {
    const invalid = checker.errorIn(options, KV_CALL_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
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
   * Watches a key, a directory or a prefix. Resolves when a member has accepted the watch; all later writes
   * are delivered. `timeoutMs` limits only this setup, while `signal` cancels the watch at any time. Rejects
   * with DT_KV_COMPACTED, which includes `oldestRevision`, if `from` has been compacted.
   */
  watch(key: string, options?: WatchOptions): Promise<KvWatch> {
    const invalid = checker.errorIn(options, WATCH_RULES);
    if (invalid !== null) {
      return Promise.reject(invalid);
    }
    const error = badWatch(key, options);
    if (error === null) {
      return this.#watches.begin(key, options);
    }
    // oxlint-disable-next-line typescript/unbound-method -- it is only named, not called
    Error.captureStackTrace(error, this.watch);
    return Promise.reject(error);
  }

  /** Returns the secret keys of the namespaces that are related to the one with this policy key. Needs permission on only that key. @internal */
  relatedSecrets(policy: string, options?: ReadOptions): Promise<readonly string[]> {
    return this.#calls.call(
      badKey(policy),
      KvCommand.relatedSecrets,
      encodeGet,
      { key: policy, flags: flagsOf(options) },
      decodeRelatedSecrets,
      this.#calls.readOf(options),
      undefined,
    );
  }

  /** Makes the watches with `bookmarks` reach an existing revision without waiting for the next periodic bookmark. @internal */
  requestBookmark(revision: number): void {
    this.#watches.requestBookmark(revision);
  }

  /**
   * Runs one operation as a transaction, for features that only transactions have. Resolves with
   * the revision, or 0 if nothing changed.
   */
  async #write(
    operation: TxnPut | TxnMkdir | TxnDelete,
    options: KvCallOptions | undefined,
  ): Promise<number> {
    const { results, revision } = await this.txn(
      { success: [operation] },
      options && pickKnown(options, KV_CALL_RULES),
    );
    return isDone(results[0]) ? revision : 0;
  }

  /** Runs a write that returns the previous state. `nothing` is returned for an absent key. */
  async #replace<T>(
    operation: TxnPut | TxnDelete,
    options: KvCallOptions,
    nothing: T,
  ): Promise<Replaced<T>> {
    const { results, revision } = await this.txn(
      { success: [operation] },
      options && pickKnown(options, KV_CALL_RULES),
    );
    const [result] = results;
    const previous = result !== undefined && "previous" in result ? result.previous : nothing;
    return { revision: isDone(result) ? revision : 0, previous: previous as T };
  }

  #isFlat(): boolean {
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
      options,
    );
  }
}

const RULES: OptionRules<KvClientOptions> = {
  session: FLAG,
  joinPuts: FLAG,
  flat: FLAG,
  groupId: is.integer(0, Infinity),
  timeoutMs: is.optional(is.matching("a number above 0", (ms) => typeof ms === "number" && ms > 0)),
  tree: is.optional(is.oneOf("users", "directory")),
};

/** Throws DT_KV_OPTIONS with all problems found. */
function checkClient(channel: KvChannel, options: KvClientOptions): void {
  const problems: string[] = [];
  if (typeof channel?.call !== "function") {
    problems.push("channel: must have a call() method, like RaftClient from @dt/raft");
  }
  const { tree, session, joinPuts } = options ?? {};
  if (joinPuts === true && session === true) {
    problems.push("joinPuts: cannot be combined with session");
  }
  if (tree === "directory" && session === true) {
    problems.push('session: not supported with tree "directory"');
  }
  checker.checkOptions(options, RULES, {}, problems);
}

const NO_TXNS: MadeTxns = { keys: [], bytes: Buffer.alloc(0) };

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

/** Whether an operation changed anything. */
function isDone(result: TxnOperationResult | undefined): boolean {
  return (
    (result?.op === "put" && result.isStored) ||
    (result?.op === "mkdir" && result.isMade) ||
    (result?.op === "delete" && result.count > 0)
  );
}
