import { ByteWriter } from "@dt/codec";
import { readTxns } from "../command/txn/txn-fields.ts";
import { MAX_TXN_OPERATIONS, MAX_TXNS } from "../command/txn/txn-numbers.ts";
import {
  encodeTxns,
  type Txn,
  type TxnOperation,
  type TxnTarget,
} from "../command/txn/txn-request.ts";
import { Rejection } from "../rejection.ts";
import type { KeyRules } from "../store/key-rules.ts";
import { badKey, badLimit, badValue, malformed, rejection } from "./client-check.ts";
import { badCompareFields, badOperationFields, badTxnFields } from "./field-check.ts";

/** Encoded transactions. */
export interface MadeTxns {
  /** Used in error messages. */
  readonly keys: readonly string[];
  readonly bytes: Buffer;
}

export function encodeMade(writer: ByteWriter, { bytes }: MadeTxns): void {
  writer.bytes(bytes);
}

/**
 * Encodes the transactions at call time, so the caller may reuse its value buffers. Then parses
 * them with the server's code, so client and server reject the same input.
 */
export function makeTxns(txns: readonly Txn[], rules: KeyRules): MadeTxns | Error {
  const keys: string[] = [];
  try {
    const error =
      txns.length > MAX_TXNS
        ? rejection(Rejection.batchTooLarge)
        : firstError(txns, (txn) => badTxnFields(txn) ?? checkTxn(txn, keys));
    if (error !== null) {
      return error;
    }
    const writer = new ByteWriter();
    encodeTxns(writer, txns);
    const bytes = writer.buf.subarray(0, writer.pos);
    const fields = readTxns(bytes, 0, bytes.length, rules);
    return typeof fields === "number" ? rejection(fields, keys[0]) : { keys, bytes };
  } catch (cause) {
    // A number, an ID or an operation has the wrong type.
    return malformed(`the transaction cannot be encoded: ${String(cause)}`, keys[0]);
  }
}

/** Rejects input that cannot be encoded, or whose encoding would change its meaning. */
function checkTxn({ compare = [], success = [], failure = [] }: Txn, keys: string[]): Error | null {
  if (Math.max(compare.length, success.length, failure.length) > MAX_TXN_OPERATIONS) {
    return rejection(Rejection.tooManyOperations);
  }
  const badComparison = firstError(compare, (each) => {
    const key = firstKey(each);
    keys.push(key);
    return (
      badCompareFields(each) ??
      badTarget(each) ??
      ("value" in each ? badValue(key, each.value) : null)
    );
  });
  return (
    badComparison ??
    firstError(
      [...success, ...failure],
      (each) => badOperationFields(each) ?? checkOperation(each, keys),
    )
  );
}

function checkOperation(operation: TxnOperation, keys: string[]): Error | null {
  switch (operation.op) {
    case "txn":
      return checkTxn(operation, keys);
    case "list": {
      if (typeof operation.range !== "object") {
        return malformed(
          'the range of a list operation must be an object, such as { directory: "app" }',
        );
      }
      const { directory, prefix, from, to }: Partial<Record<string, string>> = {
        ...operation.range,
        recursive: undefined,
      };
      const texts = [directory, prefix, from, to].filter((text) => text !== undefined);
      keys.push(...texts);
      return firstError(texts, badKey) ?? badLimit(operation.limit ?? 0);
    }
    default: {
      const key = firstKey(operation);
      const value = operation.op === "put" ? operation.value : undefined;
      keys.push(key);
      return badTarget(operation) ?? (value === undefined ? null : badValue(key, value));
    }
  }
}

function firstKey(target: TxnTarget): string {
  if ("key" in target) {
    return target.key;
  }
  return "from" in target ? target.from : target.prefix;
}

function badTarget(target: TxnTarget): Error | null {
  return badKey(firstKey(target)) ?? badKey(("to" in target ? target.to : undefined) ?? "");
}

function firstError<T>(items: readonly T[], check: (item: T) => Error | null): Error | null {
  for (const item of items) {
    const error = check(item);
    if (error !== null) {
      return error;
    }
  }
  return null;
}
