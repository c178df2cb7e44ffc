import type { ByteWriter } from "@dt/codec";
import { writeBigUint64 } from "@dt/codec/internal";
import { writeKeyField, writeValueInput, type ValueInput } from "../key-field.ts";
import { encodeRange, type SortField } from "../read/range.ts";
import { encodeKey, encodeKeyRange, type KeyRange } from "../selection.ts";
import { CompareWith, OperationKind, PutFlag, Relation } from "./txn-numbers.ts";

/** Selects one key, all keys with a prefix, or the keys from `from` (inclusive) to `to` (exclusive). */
export type TxnTarget =
  | { readonly key: string }
  | { readonly prefix: string }
  | { readonly from: string; readonly to?: string | undefined };

/**
 * A condition on a key, or on every value in a prefix or range. Set exactly one of `exists`, `version`,
 * `createRevision`, `modRevision`, `lease` and `value`. An absent key has version and revisions 0, and fails every
 * value comparison.
 */
export type TxnCompare = TxnTarget & {
  /** The comparison operator. Default `=`. */
  readonly is?: keyof typeof Relation | undefined;
} & (
    | { readonly exists: boolean }
    | { readonly version: number }
    | { readonly createRevision: number }
    | { readonly modRevision: number }
    /** A lease ID, or 0n for no lease. */
    | { readonly lease: bigint }
    | { readonly value: ValueInput }
  );

/** A transaction operation that stores a value. */
export interface TxnPut {
  readonly op: "put";
  readonly key: string;
  /** If omitted, the key must exist and keeps its value. */
  readonly value?: ValueInput | undefined;
  /** Attaches the key to this lease. If omitted, the key is detached from its lease. */
  readonly lease?: bigint | undefined;
  /** Keeps the key's current lease. Default false. */
  readonly keepLease?: boolean | undefined;
  /** Leaves an existing key unchanged. Default false. */
  readonly ifAbsent?: boolean | undefined;
  /** Returns the previous node. Default false. */
  readonly previous?: boolean | undefined;
}

/** A transaction operation that creates a directory. */
export interface TxnMkdir {
  readonly op: "mkdir";
  readonly key: string;
  /** The directory and its contents are deleted when this lease ends. */
  readonly lease?: bigint | undefined;
}

/** A transaction operation that deletes a key, a prefix or a range. */
export type TxnDelete = TxnTarget & {
  readonly op: "delete";
  /** Deletes a directory with its contents. Default false: deleting a non-empty directory is rejected. */
  readonly recursive?: boolean | undefined;
  /** Returns the deleted entries. Default false. */
  readonly previous?: boolean | undefined;
};

/** A transaction operation that reads a key. */
export interface TxnGet {
  readonly op: "get";
  readonly key: string;
}

/** A transaction operation that reads a range. */
export interface TxnList {
  readonly op: "list";
  readonly range: KeyRange;
  /**
   * Default: as many entries as fit in the response, up to 10 000. If these bounds cut the result
   * short of an explicit limit, the transaction is rejected.
   */
  readonly limit?: number | undefined;
  readonly sortBy?: SortField | undefined;
  readonly descending?: boolean | undefined;
  /** Also returns the total number of matches, ignoring the limit. Default false. */
  readonly counted?: boolean | undefined;
}

/** A nested transaction. It is atomic with the enclosing transaction. */
export interface TxnNested extends Txn {
  readonly op: "txn";
}

/** An operation in a branch of a transaction. */
export type TxnOperation = TxnPut | TxnMkdir | TxnDelete | TxnGet | TxnList | TxnNested;

/**
 * A transaction. It executes `success` if all comparisons hold, and `failure` otherwise. The
 * operations run in order, as one atomic change with one revision.
 */
export interface Txn {
  readonly compare?: readonly TxnCompare[] | undefined;
  readonly success?: readonly TxnOperation[] | undefined;
  readonly failure?: readonly TxnOperation[] | undefined;
}

/**
 * `u16 count`, then per transaction `u8 count · comparisons · u8 count · success operations · u8
 * count · failure operations`. The functions below document each part.
 */
export function encodeTxns(writer: ByteWriter, txns: readonly Txn[]): void {
  writer.u16(txns.length);
  for (const txn of txns) {
    encodeTxn(writer, txn);
  }
}

function encodeTxn(writer: ByteWriter, { compare = [], success = [], failure = [] }: Txn): void {
  writer.u8(compare.length);
  for (const each of compare) {
    encodeCompare(writer, each);
  }
  for (const operations of [success, failure]) {
    writer.u8(operations.length);
    for (const operation of operations) {
      encodeOperation(writer, operation);
    }
  }
}

/** `u8 with · u8 relation · selection · operand`: a u64, or for a value `u32 length · bytes`. */
function encodeCompare(writer: ByteWriter, compare: TxnCompare): void {
  const relation = Relation[compare.is ?? "="];
  const begin = (target: number): void => {
    writer.u8(target);
    writer.u8(relation);
    encodeTarget(writer, compare);
  };
  if ("exists" in compare) {
    begin(CompareWith.exists);
    writer.u64(compare.exists ? 1 : 0);
  } else if ("version" in compare) {
    begin(CompareWith.version);
    writer.u64(compare.version);
  } else if ("createRevision" in compare) {
    begin(CompareWith.createRevision);
    writer.u64(compare.createRevision);
  } else if ("modRevision" in compare) {
    begin(CompareWith.modRevision);
    writer.u64(compare.modRevision);
  } else if ("lease" in compare) {
    begin(CompareWith.lease);
    writeBigUint64(writer, compare.lease);
  } else {
    begin(CompareWith.value);
    writeValueField(writer, compare.value);
  }
}

function encodeOperation(writer: ByteWriter, operation: TxnOperation): void {
  writer.u8(OperationKind[operation.op]);
  switch (operation.op) {
    case "put":
      encodePutOperation(writer, operation);
      break;
    case "mkdir":
      // `u16 keyLength · key · u64 lease`
      writeKeyField(writer, operation.key);
      writeBigUint64(writer, operation.lease ?? 0n);
      break;
    case "delete":
      // Encodes `u8 flags (1 recursive, 2 return previous) · selection`.
      writer.u8((operation.recursive === true ? 1 : 0) | (operation.previous === true ? 2 : 0));
      encodeTarget(writer, operation);
      break;
    case "get":
      writeKeyField(writer, operation.key);
      break;
    case "list":
      encodeRange(writer, {
        range: operation.range,
        startAfter: "",
        limit: operation.limit ?? 0,
        isKeysOnly: false,
        isCounted: operation.counted === true,
        sortBy: operation.sortBy ?? "key",
        isDescending: operation.descending === true,
      });
      break;
    case "txn":
      encodeTxn(writer, operation);
      break;
  }
}

/** `u8 flags (txn-numbers.ts) · u16 keyLength · key · u64 lease · u32 length · value` */
function encodePutOperation(writer: ByteWriter, put: TxnPut): void {
  writer.u8(
    (put.value === undefined ? PutFlag.keepValue : 0) |
      (put.keepLease === true ? PutFlag.keepLease : 0) |
      (put.ifAbsent === true ? PutFlag.ifAbsent : 0) |
      (put.previous === true ? PutFlag.previous : 0),
  );
  writeKeyField(writer, put.key);
  writeBigUint64(writer, put.lease ?? 0n);
  writeValueField(writer, put.value ?? "");
}

function encodeTarget(writer: ByteWriter, target: TxnTarget): void {
  if ("key" in target) {
    encodeKey(writer, target.key);
  } else {
    encodeKeyRange(writer, target);
  }
}

function writeValueField(writer: ByteWriter, value: ValueInput): void {
  const at = writer.pos;
  writer.u32(0);
  writeValueInput(writer, value);
  writer.buf.writeUInt32BE(writer.pos - at - 4, at);
}
