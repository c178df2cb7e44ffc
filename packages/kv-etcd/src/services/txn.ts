import type { TxnOperationResult } from "@dt/kv";
import { budgetExhausted } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import { withList, type EtcdResponse } from "../protocol/sliced-response.ts";
import type { EtcdOrigin } from "./auth.ts";
import { hasWritten, RESPONSE_DROPPED, runTxn } from "./run-txn.ts";
import {
  keyValues,
  sizeOfEntries,
  sizeOfNode,
  toKeyValue,
  toText,
  type EtcdStore,
} from "./store.ts";
import {
  toPut,
  type DeleteRequest,
  type Operation,
  type PutRequest,
  type TxnRequest,
} from "./txn-request.ts";

const SMALL_RESULT_BYTES = 64 << 10;
const EMPTY = new Uint8Array();

export async function put(store: EtcdStore, request: PutRequest): Promise<Plain> {
  const client = await store.client();
  const { revision, results } = await store.txns.run(client, { success: [toPut(request)] });
  return { ...putResponse(request, results[0]), header: store.header(revision) };
}

export async function deleteRange(
  store: EtcdStore,
  request: DeleteRequest,
  origin: EtcdOrigin,
): Promise<EtcdResponse> {
  const success = [{ request_delete_range: request }];
  const { revision, results } = await runTxn(store, { success }, origin.memory);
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
  const { revision, isSuccess, results } = await runTxn(store, request, origin.memory);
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
  const bytes = sizeOfResults(results) - memory.bytes;
  if (bytes > SMALL_RESULT_BYTES && !memory.tryKeep(bytes)) {
    throw budgetExhausted(RESPONSE_DROPPED);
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
      const { entries, hasMore } = result;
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
