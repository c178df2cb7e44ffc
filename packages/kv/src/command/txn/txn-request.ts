import type { ByteWriter } from "@dt/codec";
import { writeBigUint64 } from "@dt/codec/internal";
import { writeKeyField, writeValueInput, type ValueInput } from "../key-field.ts";
import { encodeRange, type SortField } from "../read/range.ts";
import { encodeKey, encodeKeyRange, type KeyRange } from "../selection.ts";
import { CompareWith, OperationKind, PutFlag, Relation } from "./txn-numbers.ts";

/** One key, all that begin with a text, or those from one on, up to another one that is not meant any more. */
export type TxnTarget =
  | { readonly key: string }
  | { readonly prefix: string }
  | { readonly from: string; readonly to?: string | undefined };

/**
 * What has to hold of a key, or of every value that a prefix or a range selects. Exactly one of the fields below the key
 * is there. A key that is absent has the versions and revisions 0, and never a value.
 */
export type TxnCompare = TxnTarget & {
  /** Default `=`. */
  readonly is?: keyof typeof Relation | undefined;
} & (
    | { readonly exists: boolean }
    | { readonly version: number }
    | { readonly createRevision: number }
    | { readonly modRevision: number }
    /** The id of a lease, 0n for none. */
    | { readonly lease: bigint }
    | { readonly value: ValueInput }
  );

export interface TxnPut {
  readonly op: "put";
  readonly key: string;
  /** Left out: the key keeps its value, and has to be there. */
  readonly value?: ValueInput | undefined;
  /** The key goes when this lease does. Left out: it belongs to none from now on. */
  readonly lease?: bigint | undefined;
  /** The key stays with the lease that it has. Default false. */
  readonly keepLease?: boolean | undefined;
  /** Leave a key as it is that is there already. Default false. */
  readonly ifAbsent?: boolean | undefined;
  /** Tell what was there before. Default false. */
  readonly previous?: boolean | undefined;
}

export interface TxnMkdir {
  readonly op: "mkdir";
  readonly key: string;
  /** The directory goes when this lease does, with everything in it. */
  readonly lease?: bigint | undefined;
}

export type TxnDelete = TxnTarget & {
  readonly op: "delete";
  /** Delete a directory with everything in it. Default false: one that is not empty is refused. */
  readonly recursive?: boolean | undefined;
  /** Tell what was there before. Default false. */
  readonly previous?: boolean | undefined;
};

export interface TxnGet {
  readonly op: "get";
  readonly key: string;
}

export interface TxnList {
  readonly op: "list";
  readonly range: KeyRange;
  /** Default: as many as fit, 10 000 at most. A higher limit that is not reached for that reason refuses the transaction. */
  readonly limit?: number | undefined;
  readonly sortBy?: SortField | undefined;
  readonly descending?: boolean | undefined;
  /** Tell how many there are without the limit. Default false. */
  readonly counted?: boolean | undefined;
}

/** Another transaction inside: it is carried out with the others, or none of them is. */
export interface TxnNested extends Txn {
  readonly op: "txn";
}

export type TxnOperation = TxnPut | TxnMkdir | TxnDelete | TxnGet | TxnList | TxnNested;

/** If everything in `compare` holds, `success` is carried out, else `failure`: in order, as one change with one revision. */
export interface Txn {
  readonly compare?: readonly TxnCompare[] | undefined;
  readonly success?: readonly TxnOperation[] | undefined;
  readonly failure?: readonly TxnOperation[] | undefined;
}

/**
 * `u16 count`, then each transaction: `u8 count · comparisons · u8 count · operations · u8 count · operations`, the last ones
 * for when a comparison fails. What each consists of is said where it is written.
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
      // `u8 flags (1 recursive, 2 tell what was there) · selection`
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
