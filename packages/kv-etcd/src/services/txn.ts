import type {
  Txn,
  TxnCompare,
  TxnDelete,
  TxnList,
  TxnOperation,
  TxnOperationResult,
  TxnPut,
} from "@dt/kv";
import { budgetExhausted, EtcdError, GrpcStatus, rejected } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import { withList, type EtcdResponse } from "../protocol/sliced-response.ts";
import type { EtcdOrigin } from "./auth.ts";
import { toSpan, type SpanFields } from "./key-range.ts";
import { choose, hasBounds, limitOf, sortingOf, type RangeRequest } from "./range.ts";
import {
  keyValues,
  sizeOfEntries,
  sizeOfNode,
  toKeyValue,
  toText,
  type EtcdStore,
} from "./store.ts";

export interface PutRequest {
  readonly key?: Uint8Array;
  readonly value?: Uint8Array;
  readonly lease?: string;
  readonly prev_kv?: boolean;
  readonly ignore_value?: boolean;
  readonly ignore_lease?: boolean;
}

export interface DeleteRequest extends SpanFields {
  readonly prev_kv?: boolean;
}

interface Operation {
  readonly request_range?: RangeRequest;
  readonly request_put?: PutRequest;
  readonly request_delete_range?: DeleteRequest;
  readonly request_txn?: TxnRequest;
}

interface Comparison extends SpanFields {
  readonly result?: keyof typeof RELATIONS;
  readonly target?: "VERSION" | "CREATE" | "MOD" | "VALUE" | "LEASE";
  readonly version?: string;
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly value?: Uint8Array;
  readonly lease?: string;
}

export interface TxnRequest {
  readonly compare?: readonly Comparison[];
  readonly success?: readonly Operation[];
  readonly failure?: readonly Operation[];
}

const RELATIONS = { EQUAL: "=", GREATER: ">", LESS: "<", NOT_EQUAL: "!=" } as const;
const SMALL_RESULT_BYTES = 64 << 10;
const EMPTY = new Uint8Array();

export async function put(store: EtcdStore, request: PutRequest): Promise<Plain> {
  const client = await store.client();
  const { revision, results } = await client.txn({ success: [toPut(request)] });
  return { ...putResponse(request, results[0]), header: store.header(revision) };
}

export async function deleteRange(
  store: EtcdStore,
  request: DeleteRequest,
  origin: EtcdOrigin,
): Promise<EtcdResponse> {
  const client = await store.client();
  const { revision, results } = await client.txn({ success: [toDelete(request)] });
  keep(results, origin);
  const [result] = results;
  const { count = 0, previous = [] } = result?.op === "delete" ? result : {};
  return withList(
    { header: store.header(revision), deleted: count },
    keyValues("prev_kvs", previous),
  );
}

export async function txn(
  store: EtcdStore,
  request: TxnRequest,
  origin: EtcdOrigin,
): Promise<EtcdResponse> {
  const client = await store.client();
  const { revision, isSuccess, results } = await client.txn(toTxn(request));
  keep(results, origin);
  const revisions = new TxnRevision(revision, results);
  const asked = (isSuccess ? request.success : request.failure) ?? [];
  return withList(
    { header: store.header(revision), succeeded: isSuccess },
    {
      field: "responses",
      items: results.map((result, at) => ({ result, at })),
      sizeOf: ({ result }) => sizeOfResult(result),
      convert: ({ result, at }) => toResponse(asked[at] ?? {}, result, revisions),
    },
  );
}

/** Accounts for large results until they are sent. The transaction has been applied, so small ones always pass. */
function keep(results: readonly TxnOperationResult[], { memory }: EtcdOrigin): void {
  const bytes = sizeOfResults(results);
  if (bytes > SMALL_RESULT_BYTES && !memory.tryKeep(bytes)) {
    throw budgetExhausted("the request was executed, but its response was dropped");
  }
}

function sizeOfResults(results: readonly TxnOperationResult[]): number {
  return results.reduce((sum, result) => sum + sizeOfResult(result), 0);
}

function sizeOfResult(result: TxnOperationResult): number {
  switch (result.op) {
    case "txn":
      return sizeOfResults(result.results);
    case "list":
      return sizeOfEntries(result.entries);
    case "delete":
      return sizeOfEntries(result.previous);
    default:
      return sizeOfNode("", result.op === "put" ? (result.previous ?? null) : null);
  }
}

function toTxn({ compare = [], success = [], failure = [] }: TxnRequest): Txn {
  return {
    compare: compare.map(toCompare),
    success: success.map(toOperation),
    failure: failure.map(toOperation),
  };
}

function toCompare(given: Comparison): TxnCompare {
  const span = toSpan(given);
  const isOne = given.range_end === undefined || given.range_end.length === 0;
  const about = { ...(isOne ? { key: span.from } : span), is: RELATIONS[given.result ?? "EQUAL"] };
  switch (given.target ?? "VERSION") {
    case "VERSION":
      return { ...about, version: Number(given.version ?? 0) };
    case "CREATE":
      return { ...about, createRevision: Number(given.create_revision ?? 0) };
    case "MOD":
      return { ...about, modRevision: Number(given.mod_revision ?? 0) };
    case "LEASE":
      return { ...about, lease: BigInt(given.lease ?? 0) };
    case "VALUE":
      return { ...about, value: given.value ?? EMPTY };
  }
}

function toOperation(operation: Operation): TxnOperation {
  if (operation.request_put !== undefined) {
    return toPut(operation.request_put);
  }
  if (operation.request_delete_range !== undefined) {
    return toDelete(operation.request_delete_range);
  }
  if (operation.request_txn !== undefined) {
    return { op: "txn", ...toTxn(operation.request_txn) };
  }
  if (operation.request_range !== undefined) {
    return toList(operation.request_range);
  }
  throw rejected("key not found");
}

function toPut(request: PutRequest): TxnPut {
  const { key = EMPTY, value = EMPTY, lease = "0" } = request;
  const { ignore_value: keepsValue = false, ignore_lease: keepLease = false } = request;
  if (key.length === 0) {
    throw rejected("key is not provided");
  }
  if (keepsValue && value.length > 0) {
    throw rejected("value is provided");
  }
  if (keepLease && lease !== "0") {
    throw rejected("lease is provided");
  }
  return {
    op: "put",
    key: toText(key),
    value: keepsValue ? undefined : value,
    lease: lease === "0" ? undefined : BigInt.asUintN(64, BigInt(lease)),
    keepLease,
    previous: request.prev_kv,
  };
}

function toDelete(request: DeleteRequest): TxnDelete {
  return { op: "delete", ...toSpan(request), previous: request.prev_kv };
}

/** Revision bounds cannot be sent to the store, so `toResponse` applies them. */
function toList(request: RangeRequest): TxnList {
  if (Number(request.revision ?? 0) > 0) {
    const text = "reads at a past revision are not supported in a transaction";
    throw new EtcdError(GrpcStatus.unimplemented, `etcdserver: ${text}`);
  }
  // Without a limit, the client expects all keys or an error.
  const limit = (hasBounds(request) ? 0 : limitOf(request)) || 0xffff_ffff;
  const all = { op: "list", range: toSpan(request), counted: true, limit } as const;
  if (request.count_only === true) {
    return { ...all, limit: 1 };
  }
  return hasBounds(request) ? all : { ...all, ...sortingOf(request) };
}

/** Tracks the revision of each response in a transaction. It advances at the first write. */
class TxnRevision {
  readonly #revisions = new Map<TxnOperationResult, number>();

  constructor(after: number, results: readonly TxnOperationResult[]) {
    let now = results.some(hasWritten) ? after - 1 : after;
    const visit = (result: TxnOperationResult): void => {
      if (result.op === "txn") {
        result.results.forEach(visit);
      } else {
        now = hasWritten(result) ? after : now;
        this.#revisions.set(result, now);
      }
    };
    results.forEach(visit);
  }

  headerOf(result: TxnOperationResult): Plain {
    return { revision: this.#revisions.get(result) };
  }
}

function hasWritten(result: TxnOperationResult): boolean {
  return (
    result.op === "put" ||
    (result.op === "delete" && result.count > 0) ||
    (result.op === "txn" && result.results.some(hasWritten))
  );
}

function nestedResponse(
  { success = [], failure = [] }: TxnRequest,
  isSuccess: boolean,
  results: readonly TxnOperationResult[],
  revision: TxnRevision,
): Plain {
  const asked = isSuccess ? success : failure;
  return {
    header: {},
    succeeded: isSuccess,
    responses: results.map((result, at) => toResponse(asked[at] ?? {}, result, revision)),
  };
}

function toResponse(asked: Operation, result: TxnOperationResult, revision: TxnRevision): Plain {
  if (result.op === "txn") {
    const { isSuccess, results } = result;
    const request = asked.request_txn ?? {};
    return { response_txn: nestedResponse(request, isSuccess, results, revision) };
  }
  const header = revision.headerOf(result);
  switch (result.op) {
    case "put":
      return { response_put: { ...putResponse(asked.request_put ?? {}, result), header } };
    case "delete":
      return { response_delete_range: { ...deleteResponse(result), header } };
    case "list": {
      const request = asked.request_range ?? {};
      const { count } = result;
      if (request.count_only === true) {
        return { response_range: { header, count } };
      }
      const { entries, hasMore } = hasBounds(request) ? choose(result.entries, request) : result;
      const kvs = entries.map(({ key, node }) => toKeyValue(key, node, request.keys_only));
      return { response_range: { header, kvs, more: hasMore, count } };
    }
    default:
      throw new Error(`unexpected result for an etcd request: ${result.op}`);
  }
}

function putResponse({ key = EMPTY }: PutRequest, result: TxnOperationResult | undefined): Plain {
  const previous = result?.op === "put" ? (result.previous ?? null) : null;
  return previous === null ? {} : { prev_kv: toKeyValue(toText(key), previous) };
}

function deleteResponse(result: TxnOperationResult | undefined): Plain {
  return result?.op === "delete"
    ? {
        deleted: result.count,
        prev_kvs: result.previous.map(({ key, node }) => toKeyValue(key, node)),
      }
    : {};
}
