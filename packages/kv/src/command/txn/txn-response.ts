import type { ByteReader } from "@dt/codec";
import { rejectionCode, rejectionFromWire, type RejectionCode } from "../../rejection.ts";
import { readEntry, readNode } from "../entry.ts";
import type { KvEntry } from "../read/list.ts";
import type { KvNode } from "../node-record.ts";
import { decodeReply } from "../reply.ts";
import { OperationKind, TxnOutcome } from "./txn-numbers.ts";

/** The result of one operation of a transaction. */
export type TxnOperationResult =
  | {
      readonly op: "put";
      /** False if the key existed and `ifAbsent` left it unchanged. */
      readonly isStored: boolean;
      /** The previous node. Present only if requested. */
      readonly previous?: KvNode | null;
    }
  /** `isMade` is false if the directory already existed. */
  | { readonly op: "mkdir"; readonly isMade: boolean }
  | {
      readonly op: "delete";
      /** The number of deleted values and directories, including descendants. */
      readonly count: number;
      /** The deleted entries in tree order. Empty unless requested. */
      readonly previous: readonly KvEntry[];
    }
  | { readonly op: "get"; readonly node: KvNode | null }
  | {
      readonly op: "list";
      readonly entries: readonly KvEntry[];
      readonly hasMore: boolean;
      /** The total number of matches, ignoring the limit. 0 unless requested. */
      readonly count: number;
    }
  | {
      readonly op: "txn";
      readonly isSuccess: boolean;
      readonly results: readonly TxnOperationResult[];
    };

/** The result of a transaction. */
export interface TxnResult {
  /** True if all comparisons held and `success` was executed, false if `failure` was executed. */
  readonly isSuccess: boolean;
  /** The revision of the change, or the current revision if the transaction wrote nothing. */
  readonly revision: number;
  /** One result per executed operation, in order. */
  readonly results: readonly TxnOperationResult[];
}

/** The result of one transaction in a batch. */
export type BatchResult =
  | ({ readonly isOk: true } & TxnResult)
  | { readonly isOk: false; readonly code: RejectionCode };

export function decodeTxns(body: Buffer, start: number, end: number): readonly BatchResult[] {
  return decodeReply(body, start, end, (reader) =>
    Array.from({ length: reader.u16() }, () => readOutcome(reader)),
  );
}

function readOutcome(reader: ByteReader): BatchResult {
  const outcome = reader.u8();
  if (outcome === TxnOutcome.refused) {
    return { isOk: false, code: rejectionCode(rejectionFromWire(reader.u8())) };
  }
  const revision = reader.u64();
  return {
    isOk: true,
    isSuccess: outcome === TxnOutcome.success,
    revision,
    results: readResults(reader),
  };
}

function readResults(reader: ByteReader): readonly TxnOperationResult[] {
  return Array.from({ length: reader.u8() }, () => readResult(reader));
}

function readResult(reader: ByteReader): TxnOperationResult {
  const kind = reader.u8();
  switch (kind) {
    case OperationKind.put: {
      const flags = reader.u8();
      const isStored = (flags & 1) !== 0;
      return (flags & 2) === 0
        ? { op: "put", isStored }
        : { op: "put", isStored, previous: readNode(reader) };
    }
    case OperationKind.mkdir:
      return { op: "mkdir", isMade: reader.u8() === 1 };
    case OperationKind.delete: {
      const count = reader.u64();
      return { op: "delete", count, previous: readEntries(reader) };
    }
    case OperationKind.get:
      return { op: "get", node: readNode(reader) };
    case OperationKind.list: {
      const hasMore = (reader.u8() & 1) !== 0;
      const count = reader.u64();
      return { op: "list", hasMore, count, entries: readEntries(reader) };
    }
    case OperationKind.txn: {
      const isSuccess = reader.u8() === TxnOutcome.success;
      return { op: "txn", isSuccess, results: readResults(reader) };
    }
    default:
      throw new RangeError(`unknown operation kind ${kind}`);
  }
}

function readEntries(reader: ByteReader): readonly KvEntry[] {
  return Array.from({ length: reader.u32() }, () => readEntry(reader));
}
