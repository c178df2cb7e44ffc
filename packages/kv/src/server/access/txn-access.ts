import type { IncomingRequest } from "@dt/rpc";
import { readTxns, type OperationFields, type TxnFields } from "../../command/txn/txn-fields.ts";
import { OperationKind } from "../../command/txn/txn-numbers.ts";
import { keyText, type ByteKey } from "../../store/byte-key.ts";
import type { KeyRules } from "../../store/key-rules.ts";
import { Scope, type Selection } from "../../store/query/selection.ts";
import type { KvGuard, KvPermission } from "./guard.ts";

type Allows = (permission: KvPermission, key: ByteKey, isPrefix: boolean) => boolean;

/** Checks the operations of every branch, and also the comparisons, because their outcome reveals a key's state. */
export function allowsTxns(
  guard: Pick<KvGuard, "allows">,
  request: IncomingRequest,
  body: Buffer,
  start: number,
  end: number,
  rules: KeyRules,
): boolean {
  const txns = readTxns(body, start, end, rules);
  const allows: Allows = (permission, key, isPrefix) =>
    guard.allows(request, permission, keyText(key), isPrefix);
  return typeof txns === "number" || txns.every((txn) => allowsTxn(txn, allows));
}

function allowsTxn({ compare, success, failure }: TxnFields, allows: Allows): boolean {
  return (
    compare.every(({ selection }) => allowsSelection(selection, "read", allows)) &&
    [...success, ...failure].every((operation) => allowsOperation(operation, allows))
  );
}

function allowsOperation(operation: OperationFields, allows: Allows): boolean {
  switch (operation.kind) {
    case OperationKind.put:
    case OperationKind.mkdir:
      return allows("write", operation.key, false);
    case OperationKind.delete:
      return allowsSelection(operation.selection, "write", allows);
    case OperationKind.get:
      return allows("read", operation.key, false);
    case OperationKind.list:
      return allowsSelection(operation.query.selection, "read", allows);
    case OperationKind.txn:
      return allowsTxn(operation.txn, allows);
  }
}

export function allowsSelection(
  { scope, key, end }: Selection,
  permission: KvPermission,
  allows: Allows,
): boolean {
  return scope === Scope.range
    ? allows(permission, commonPrefix(key, end), true)
    : allows(permission, key, scope === Scope.prefix);
}

/** Returns the common prefix of all keys in a range. */
export function commonPrefix(from: ByteKey, end: ByteKey): ByteKey {
  let length = 0;
  while (length < from.length && from.charCodeAt(length) === end.charCodeAt(length)) {
    length++;
  }
  // Do not split a UTF-8 sequence.
  while (length > 0 && (from.charCodeAt(length) & 0xc0) === 0x80) {
    length--;
  }
  return from.slice(0, length) as ByteKey;
}
