import type { Txn, TxnCompare, TxnDelete, TxnList, TxnOperation, TxnPut } from "@dt/kv";
import { rejected } from "../protocol/etcd-error.ts";
import { toSpan, type SpanFields } from "./key-range.ts";
import { toLeaseId, toRevision } from "./numbers.ts";
import { hasBounds, limitOf, sortingOf, type RangeRequest } from "./range.ts";
import { toText } from "./store.ts";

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

export interface Operation {
  readonly request_range?: RangeRequest;
  readonly request_put?: PutRequest;
  readonly request_delete_range?: DeleteRequest;
  readonly request_txn?: TxnRequest;
}

export interface Comparison extends SpanFields {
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
const EMPTY = new Uint8Array();

/** Converts a request. The result returns no entries for the operations in `separate`. */
export function toTxn(
  { compare = [], success = [], failure = [] }: TxnRequest,
  separate: ReadonlyMap<Operation, unknown>,
): Txn {
  return {
    compare: compare.map(toCompare),
    success: success.map((operation) => toOperation(operation, separate)),
    failure: failure.map((operation) => toOperation(operation, separate)),
  };
}

/** Returns the number with which a comparison compares. */
export function operandOf(given: Comparison): string {
  const { version: VERSION, create_revision: CREATE, mod_revision: MOD, lease: LEASE } = given;
  return { VERSION, CREATE, MOD, LEASE, VALUE: "0" }[given.target ?? "VERSION"] ?? "0";
}

function toCompare(given: Comparison): TxnCompare {
  const span = toSpan(given);
  const isOne = given.range_end === undefined || given.range_end.length === 0;
  const about = { ...(isOne ? { key: span.from } : span), is: RELATIONS[given.result ?? "EQUAL"] };
  const { target = "VERSION" } = given;
  const operand = operandOf(given);
  const isOrder = about.is === "<" || about.is === ">";
  if (operand.startsWith("-") && (target !== "LEASE" || isOrder)) {
    // The store has no negative numbers, so substitute a comparison with the same constant outcome.
    const holds = about.is === ">" || about.is === "!=";
    return { ...about, is: "<", version: holds ? Number.MAX_SAFE_INTEGER : 0 };
  }
  switch (target) {
    case "VERSION":
      return { ...about, version: toRevision(operand) };
    case "CREATE":
      return { ...about, createRevision: toRevision(operand) };
    case "MOD":
      return { ...about, modRevision: toRevision(operand) };
    case "LEASE":
      return { ...about, lease: toLeaseId(operand) };
    case "VALUE":
      return { ...about, value: given.value ?? EMPTY };
  }
}

function toOperation(
  operation: Operation,
  separate: ReadonlyMap<Operation, unknown>,
): TxnOperation {
  if (Object.keys(operation).length > 1) {
    throw rejected("an operation has more than one request");
  }
  if (operation.request_put !== undefined) {
    return toPut(operation.request_put);
  }
  if (operation.request_delete_range !== undefined) {
    return toDelete(operation.request_delete_range, separate.has(operation));
  }
  if (operation.request_txn !== undefined) {
    return { op: "txn", ...toTxn(operation.request_txn, separate) };
  }
  if (operation.request_range !== undefined) {
    // An empty transaction keeps the position of the result.
    return separate.has(operation) ? { op: "txn" } : toList(operation.request_range);
  }
  throw rejected("key not found");
}

export function toPut(request: PutRequest): TxnPut {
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
    lease: lease === "0" ? undefined : toLeaseId(lease),
    keepLease,
    previous: request.prev_kv,
  };
}

function toDelete(request: DeleteRequest, isSeparate: boolean): TxnDelete {
  return { op: "delete", ...toSpan(request), previous: request.prev_kv === true && !isSeparate };
}

/** Revision bounds cannot be sent to the store, so `runTxn` applies them. */
function toList(request: RangeRequest): TxnList {
  // Without a limit, the client expects all keys or an error.
  const limit = (hasBounds(request) ? 0 : limitOf(request)) || 0xffff_ffff;
  const all = { op: "list", range: toSpan(request), counted: true, limit } as const;
  if (request.count_only === true) {
    return { ...all, limit: 1 };
  }
  return hasBounds(request) ? all : { ...all, ...sortingOf(request) };
}
