import { Rejection } from "../../rejection.ts";
import type { ByteKey } from "../../store/byte-key.ts";
import type { KeyRules } from "../../store/key-rules.ts";
import type { RangeQuery } from "../../store/query/range-page.ts";
import { Scope, type Selection } from "../../store/query/selection.ts";
import { readRange } from "../read/range.ts";
import { readRequest, type RequestReader, type ValueRange } from "../request-reader.ts";
import { readSelection } from "../selection.ts";
import {
  CompareWith,
  MAX_TXN_OPERATIONS,
  MAX_TXNS,
  OperationKind,
  Relation,
} from "./txn-numbers.ts";

/** A parsed and validated transaction. Values still refer to the request buffer. */
export interface TxnFields {
  readonly compare: readonly CompareFields[];
  readonly success: readonly OperationFields[];
  readonly failure: readonly OperationFields[];
}

export interface CompareFields {
  readonly selection: Selection;
  readonly relation: number;
  readonly target: number;
  /** The operand, unless the target is a lease or a value. */
  readonly number: number;
  readonly lease: bigint;
  readonly value: ValueRange;
}

export type OperationFields =
  | {
      readonly kind: typeof OperationKind.put;
      readonly key: ByteKey;
      /** 0n for none. */
      readonly lease: bigint;
      readonly value: ValueRange;
      /** PutFlag bits. */
      readonly flags: number;
    }
  | { readonly kind: typeof OperationKind.mkdir; readonly key: ByteKey; readonly lease: bigint }
  | {
      readonly kind: typeof OperationKind.delete;
      readonly selection: Selection;
      /** DeleteFlag bits. */
      readonly flags: number;
    }
  | { readonly kind: typeof OperationKind.get; readonly key: ByteKey }
  | { readonly kind: typeof OperationKind.list; readonly query: RangeQuery }
  | { readonly kind: typeof OperationKind.txn; readonly txn: TxnFields };

const NO_VALUE: ValueRange = { start: 0, end: 0 };

/** Parses transactions and performs all checks that do not need the tree. */
export function readTxns(
  buf: Buffer,
  start: number,
  end: number,
  rules: KeyRules,
): readonly TxnFields[] | Rejection {
  return readRequest(buf, start, end, rules, (reader) => {
    const count = reader.bytes.u16();
    if (count > MAX_TXNS) {
      reader.rejectRequest(Rejection.batchTooLarge);
    }
    const txns: TxnFields[] = [];
    for (let i = 0; i < count; i++) {
      const txn = readTxn(reader, 0);
      const operations = operationCount(txn);
      if (operations > MAX_TXN_OPERATIONS) {
        reader.rejectRequest(Rejection.tooManyOperations);
      }
      if (operations > 1) {
        writtenKeys(reader, txn);
      }
      txns.push(txn);
    }
    return txns;
  });
}

/** `depth` is the number of enclosing transactions. */
function readTxn(reader: RequestReader, depth: number): TxnFields {
  if (depth > MAX_TXN_OPERATIONS) {
    reader.rejectRequest(Rejection.tooManyOperations);
  }
  return {
    compare: readAll(reader, depth, readCompare),
    success: readAll(reader, depth, readOperation),
    failure: readAll(reader, depth, readOperation),
  };
}

function readAll<T>(
  reader: RequestReader,
  depth: number,
  read: (reader: RequestReader, depth: number) => T,
): readonly T[] {
  const count = reader.bytes.u8();
  if (count > MAX_TXN_OPERATIONS) {
    reader.rejectRequest(Rejection.tooManyOperations);
  }
  const items: T[] = [];
  for (let i = 0; i < count; i++) {
    items.push(read(reader, depth));
  }
  return items;
}

/** Returns the maximum number of operations that the transaction can execute. */
function operationCount({ success, failure }: TxnFields): number {
  const countOf = (operations: readonly OperationFields[]): number =>
    operations.reduce(
      (sum, each) => sum + 1 + (each.kind === OperationKind.txn ? operationCount(each.txn) : 0),
      0,
    );
  return Math.max(countOf(success), countOf(failure));
}

/** Returns the keys that a transaction may write. Rejects it if one execution could write a key twice. */
function writtenKeys(reader: RequestReader, { success, failure }: TxnFields): Set<ByteKey> {
  const all = new Set<ByteKey>();
  for (const operations of [success, failure]) {
    const written = new Set<ByteKey>();
    for (const operation of operations) {
      for (const key of keysOf(reader, operation)) {
        if (written.has(key)) {
          reader.rejectRequest(Rejection.keyWrittenTwice);
        }
        written.add(key);
        all.add(key);
      }
    }
  }
  return all;
}

function keysOf(reader: RequestReader, operation: OperationFields): Iterable<ByteKey> {
  switch (operation.kind) {
    case OperationKind.put:
    case OperationKind.mkdir:
      return [operation.key];
    case OperationKind.delete:
      return operation.selection.scope === Scope.key ? [operation.selection.key] : [];
    case OperationKind.txn:
      return writtenKeys(reader, operation.txn);
    default:
      return [];
  }
}

function readCompare(reader: RequestReader): CompareFields {
  const { bytes } = reader;
  const target = bytes.u8();
  const relation = bytes.u8();
  const selection = readSelection(reader);
  if (target > CompareWith.value || relation > Relation[">"]) {
    reader.rejectRequest(Rejection.requestMalformed);
  }
  return {
    selection,
    relation,
    target,
    number: target < CompareWith.lease ? bytes.u64() : 0,
    lease: target === CompareWith.lease ? reader.id() : 0n,
    value: target === CompareWith.value ? reader.value() : NO_VALUE,
  };
}

function readOperation(reader: RequestReader, depth: number): OperationFields {
  const kind = reader.bytes.u8();
  switch (kind) {
    case OperationKind.put: {
      const flags = reader.bytes.u8();
      return { kind, flags, key: reader.key(), lease: reader.id(), value: reader.value() };
    }
    case OperationKind.mkdir:
      return reader.rules.hasDirectories
        ? { kind, key: reader.key(), lease: reader.id() }
        : reader.rejectRequest(Rejection.notDirectory);
    case OperationKind.delete: {
      const flags = reader.bytes.u8();
      const selection = readSelection(reader);
      // The contents of a directory are deleted by prefix instead.
      return selection.scope === Scope.children || selection.scope === Scope.below
        ? reader.rejectRequest(Rejection.requestMalformed)
        : { kind, flags, selection };
    }
    case OperationKind.get:
      return { kind, key: reader.key() };
    case OperationKind.list:
      return { kind, query: readRange(reader) };
    case OperationKind.txn:
      return { kind, txn: readTxn(reader, depth + 1) };
    default:
      return reader.rejectRequest(Rejection.requestMalformed);
  }
}
