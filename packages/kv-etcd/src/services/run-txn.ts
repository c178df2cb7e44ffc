// The store's transactions read only the current state, and return little. Other reads run separately, at a revision of
// the history. They cannot be part of the log entry, because replicas retain different amounts of history.
import { KvError, type KvClient, type TxnOperationResult, type TxnResult } from "@dt/kv";
import { memoryBudget, type Reservation } from "@dt/rpc/internal";
import { EtcdError, GrpcStatus, rejected } from "../protocol/etcd-error.ts";
import { allHold } from "./comparison.ts";
import { overlap, toSpan } from "./key-range.ts";
import { toRevision } from "./numbers.ts";
import { choose, hasBounds, pagesOf, readWhole, type RangeResult } from "./range.ts";
import { sizeOfEntries, type EtcdStore } from "./store.ts";
import type { TxnBatcher } from "./txn-batcher.ts";
import { toTxn, type Operation, type TxnRequest } from "./txn-request.ts";

export const RESPONSE_DROPPED = "the request was executed, but its response was dropped";
/** The store's limit for each branch. */
const MAX_OPERATIONS = 128;
/** The limit for the separate reads of a branch. Its response may have to be encoded in one turn. */
const MAX_RESULT_BYTES = 16 << 20;

/** The result of a separate read, or whether it needs the state before or after the transaction. */
type Separate = RangeResult | "before" | "after";

/** Runs a transaction. The entries of its ranges are filtered and sorted. */
export async function runTxn(
  store: EtcdStore,
  request: TxnRequest,
  memory: Reservation,
): Promise<TxnResult> {
  const { compare = [], success = [], failure = [] } = request;
  if ([compare, success, failure].some(({ length }) => length > MAX_OPERATIONS)) {
    throw rejected("too many operations in txn request");
  }
  const run = new TxnRun(await store.client(), memory);
  if (isSerializable(request)) {
    await store.catchUp();
    try {
      return await run.onReplica(request, await store.revision(true));
    } catch (error) {
      // The log can serve the current state without any history.
      if (!hasCode(error, "DT_KV_COMPACTED")) {
        throw error;
      }
    }
  }
  return run.inLog(request, store.txns);
}

/** Whether a transaction consists of serializable ranges. */
export function isSerializable({ success = [], failure = [] }: TxnRequest): boolean {
  const operations = [...success, ...failure];
  return (
    operations.length > 0 &&
    operations.every(
      (operation) =>
        operation.request_range?.serializable === true && Object.keys(operation).length === 1,
    )
  );
}

class TxnRun {
  readonly #client: KvClient;
  readonly #memory: Reservation;
  readonly #separate = new Map<Operation, Separate>();
  #resultBytes = 0;

  constructor(client: KvClient, memory: Reservation) {
    this.#client = client;
    this.#memory = memory;
  }

  /** Runs a transaction of serializable ranges without a quorum. */
  async onReplica(
    { compare = [], success = [], failure = [] }: TxnRequest,
    revision: number,
  ): Promise<TxnResult> {
    const isSuccess = await allHold(this.#client, compare, { stale: true, revision });
    const results: TxnOperationResult[] = [];
    for (const operation of isSuccess ? success : failure) {
      results.push({
        op: "list",
        ...(await this.#read(operation, revisionOf(operation) || revision)),
      });
    }
    return { isSuccess, revision, results };
  }

  async inLog(request: TxnRequest, txns: TxnBatcher): Promise<TxnResult> {
    const [success, failure] = [flatten(request.success), flatten(request.failure)];
    // A branch with an unreadable revision writes nothing, and fails the request only if it is taken.
    const errors = [await this.#readPast(success), await this.#readPast(failure)];
    const valid = {
      ...request,
      ...(errors[0] === null ? {} : { success: [] }),
      ...(errors[1] === null ? {} : { failure: [] }),
    };
    const { isSuccess, revision, results } = await txns
      .run(this.#client, toTxn(valid, this.#separate))
      .catch(async (error: unknown) => {
        if (!hasCode(error, "DT_KV_ANSWER_TOO_LARGE")) {
          throw error;
        }
        // The store has rolled the transaction back.
        await this.#postpone(success);
        await this.#postpone(failure);
        return this.#client.txn(toTxn(valid, this.#separate));
      });
    const error = errors[isSuccess ? 0 : 1];
    if (error instanceof Error) {
      throw error;
    }
    const before = results.some(hasWritten) ? revision - 1 : revision;
    this.#resultBytes = 0;
    try {
      const taken = isSuccess ? request.success : request.failure;
      return {
        isSuccess,
        revision,
        results: await this.#complete(taken ?? [], results, { before, after: revision }),
      };
    } catch (cause) {
      // Clients must not retry a write, as they may after `Unavailable`.
      throw before === revision
        ? cause
        : new EtcdError(GrpcStatus.unknown, `etcdserver: ${RESPONSE_DROPPED}`, { cause });
    }
  }

  /** Reads the ranges that name a revision. Returns the store's rejection of one, or null. */
  async #readPast(branch: readonly Operation[]): Promise<KvError | null> {
    this.#resultBytes = 0;
    try {
      for (const operation of branch.filter((each) => revisionOf(each) > 0)) {
        this.#separate.set(operation, await this.#read(operation, revisionOf(operation)));
      }
      return null;
    } catch (error) {
      if (hasCode(error, "DT_KV_COMPACTED") || hasCode(error, "DT_KV_FUTURE_REVISION")) {
        return error as KvError;
      }
      throw error;
    }
  }

  /** Moves the reads of a branch out of the log entry, except those between two writes to their keys. */
  async #postpone(branch: readonly Operation[]): Promise<void> {
    // Nesting allows thousands of operations, and the search for overlaps is quadratic.
    if (branch.length > 2 * MAX_OPERATIONS) {
      return;
    }
    const postponed = branch.filter((operation, at) => {
      const { request_range: range, request_delete_range: deletion } = operation;
      const read = deletion?.prev_kv === true ? deletion : range;
      if (read === undefined || revisionOf(operation) > 0) {
        return false;
      }
      const affects = (other: Operation): boolean => {
        const write = other.request_put ?? other.request_delete_range;
        return write !== undefined && overlap(toSpan(write), toSpan(read));
      };
      if (!branch.slice(0, at).some(affects)) {
        this.#separate.set(operation, "before");
      } else if (!branch.slice(at).some(affects)) {
        this.#separate.set(operation, "after");
      }
      return this.#separate.has(operation);
    });
    if (postponed.length > 0 && branch.some(({ request_range: range }) => range === undefined)) {
      await this.#checkSizes(branch, postponed);
    }
  }

  /** Rejects before the write if its response would not fit, or if it would push its old state out of the history. */
  async #checkSizes(branch: readonly Operation[], postponed: readonly Operation[]): Promise<void> {
    const client = this.#client;
    const heldBytes = this.#memory.bytes;
    this.#resultBytes = 0;
    for (const operation of postponed) {
      await this.#read(operation, 0);
    }
    this.#memory.resize(heldBytes);
    let leftBytes =
      Math.min((await client.keepHistory()).bytes, memoryBudget.historyLimitBytes) / 2;
    for (const write of branch.flatMap(
      (each) => each.request_put ?? each.request_delete_range ?? [],
    )) {
      const span = toSpan(write);
      for await (const { entries } of pagesOf(client, span, await client.list(span), {})) {
        leftBytes -= sizeOfEntries(entries);
        if (leftBytes <= 0) {
          throw rejected("response is too large");
        }
      }
    }
  }

  /** Merges the separate reads into the store's results. */
  async #complete(
    operations: readonly Operation[],
    results: readonly TxnOperationResult[],
    revisions: Readonly<Record<"before" | "after", number>>,
  ): Promise<TxnOperationResult[]> {
    const complete = [...results];
    for (const [at, result] of results.entries()) {
      const operation = operations[at] ?? {};
      const { request_range: range = {}, request_txn: { success = [], failure = [] } = {} } =
        operation;
      const separate = this.#separate.get(operation);
      if (separate !== undefined) {
        const read =
          typeof separate === "string"
            ? await this.#read(operation, revisions[separate])
            : separate;
        complete[at] =
          result.op === "delete" ? { ...result, previous: read.entries } : { op: "list", ...read };
      } else if (result.op === "txn") {
        const taken = result.isSuccess ? success : failure;
        complete[at] = {
          ...result,
          results: await this.#complete(taken, result.results, revisions),
        };
      } else if (result.op === "list" && hasBounds(range)) {
        complete[at] = { ...result, ...choose(result.entries, range) };
      }
    }
    return complete;
  }

  /** All replicas have the same state at a revision, so any may respond. Revision 0 is the current one. */
  async #read(operation: Operation, revision: number): Promise<RangeResult> {
    const request = operation.request_range ?? operation.request_delete_range ?? {};
    const result = await readWhole(
      this.#client,
      request,
      { stale: revision > 0, revision },
      this.#memory,
    );
    this.#resultBytes += sizeOfEntries(result.entries);
    if (this.#resultBytes > MAX_RESULT_BYTES) {
      throw rejected("response is too large");
    }
    return result;
  }
}

/** Lists the operations that a branch may execute, in order, including both branches of nested transactions. */
function flatten(operations: readonly Operation[] = []): Operation[] {
  return operations.flatMap((operation) => {
    const nested = operation.request_txn;
    return nested === undefined
      ? operation
      : [...flatten(nested.success), ...flatten(nested.failure)];
  });
}

function revisionOf(operation: Operation): number {
  return toRevision(operation.request_range?.revision);
}

function hasCode(error: unknown, code: KvError["code"]): boolean {
  return error instanceof KvError && error.code === code;
}

export function hasWritten(result: TxnOperationResult): boolean {
  return (
    result.op === "put" ||
    (result.op === "delete" && result.count > 0) ||
    (result.op === "txn" && result.results.some(hasWritten))
  );
}
