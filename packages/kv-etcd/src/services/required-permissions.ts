import type { KvPermission } from "@dt/kv";
import type { RequiredPermission } from "./auth.ts";
import { commonBegin, toSpan, type SpanFields } from "./key-range.ts";
import { toText } from "./store.ts";
import type { DeleteRequest, PutRequest, TxnRequest } from "./txn-request.ts";

interface QueueRequest {
  readonly name?: Uint8Array;
}

const NOTHING = new Uint8Array();

export function toRead(fields: SpanFields): readonly RequiredPermission[] {
  return [spanned("read", fields)];
}

export function toWrite({ key }: PutRequest): readonly RequiredPermission[] {
  return key === undefined ? [] : [{ right: "write", key: toText(key), isPrefix: false }];
}

export function toDelete(fields: DeleteRequest): readonly RequiredPermission[] {
  return [spanned("write", fields)];
}

/** For acquiring a lock or campaigning. */
export function toWriteQueue({ name }: QueueRequest): readonly RequiredPermission[] {
  return [{ right: "write", key: `${toText(name ?? NOTHING)}/`, isPrefix: true }];
}

export function toReadQueue({ name }: QueueRequest): readonly RequiredPermission[] {
  return [{ right: "read", key: `${toText(name ?? NOTHING)}/`, isPrefix: true }];
}

export function toLead({
  leader = {},
}: {
  readonly leader?: PutRequest;
}): readonly RequiredPermission[] {
  return toWrite(leader);
}

export function toAdministrate(): readonly RequiredPermission[] {
  return [{ right: "admin", key: "", isPrefix: true }];
}

/** Compaction affects all keys. */
export function toCompact(): readonly RequiredPermission[] {
  return [{ right: "write", key: "", isPrefix: true }];
}

/** Covers the operations of every branch, and also the comparisons, because their outcome reveals a key's state. */
export function toTransact({
  compare = [],
  success = [],
  failure = [],
}: TxnRequest): readonly RequiredPermission[] {
  const operations = [...success, ...failure].flatMap((operation) => [
    ...(operation.request_range === undefined ? [] : toRead(operation.request_range)),
    ...(operation.request_put === undefined ? [] : toWrite(operation.request_put)),
    ...(operation.request_delete_range === undefined
      ? []
      : toDelete(operation.request_delete_range)),
    ...(operation.request_txn === undefined ? [] : toTransact(operation.request_txn)),
  ]);
  return [...compare.flatMap(toRead), ...operations];
}

function spanned(right: KvPermission, fields: SpanFields): RequiredPermission {
  const span = toSpan(fields);
  const isPrefix = (fields.range_end?.length ?? 0) > 0;
  return { right, key: isPrefix ? commonBegin(span) : span.from, isPrefix };
}
