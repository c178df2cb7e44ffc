// Hot path: `visit`, per write. Bench: bench/handlers.bench.ts. Nothing is allocated for a put.
import { readKeep } from "../command/keep.ts";
import { KEY_LENGTH_BYTES, keyFieldEnd } from "../command/key-field.ts";
import { LeaseAction } from "../command/lease.ts";
import { DIRECTORY_KINDS, EntryKind, KvCommand, TXN_LEVEL } from "../command/numbers.ts";
import { readTxns, type OperationFields } from "../command/txn/txn-fields.ts";
import { OperationKind } from "../command/txn/txn-numbers.ts";
import { BatchPutWalk } from "../command/write/batch-put.ts";
import { checkCas, readCas } from "../command/write/cas.ts";
import { checkDelete, deleteKeyStart, isRecursiveDelete } from "../command/write/delete.ts";
import { checkMkdir } from "../command/write/mkdir.ts";
import { checkPut } from "../command/write/put.ts";
import { Rejection } from "../rejection.ts";
import type { KeyRules } from "../store/key-rules.ts";
import { ACCESS, type Access } from "./access/access.ts";

/** An operation of a transaction that changes the tree. */
export type TxnWrite = Extract<
  OperationFields,
  { readonly kind: (typeof OperationKind)["put" | "mkdir" | "delete"] }
>;

/** Receives the changes that a request may make. A key is body[from, to), and may have a leading slash. */
export interface WriteVisitor {
  put(body: Buffer, from: number, to: number, valueStart: number, valueEnd: number): void;
  /** The batch is only as valid as the request. */
  batch(body: Buffer, walk: BatchPutWalk): void;
  mkdir(body: Buffer, from: number, to: number): void;
  delete(body: Buffer, from: number, to: number, isRecursive: boolean): void;
  /** Called for both branches of the transaction at position `txn`, because the one that will execute is not known yet. */
  operation(operation: TxnWrite, body: Buffer, txn: number, isSuccess: boolean): void;
  grantLease(): void;
}

/** Describes a write command to the checks of disk space, memory and quotas, and to the observer. */
export interface Write {
  readonly command: number;
  readonly kind: number;
  /** The feature level that enables the entry kind. */
  readonly level: number;
  /** The trees that serve it: all, those with directories, or all but the cluster metadata. */
  readonly trees: "all" | "hierarchical" | "users";
  /** The most that it adds. Directories and leases are overhead, which needs space but no quota. */
  readonly stores: "values" | "overhead" | "nothing";
  /** Reports no change for a request that cannot be parsed. */
  visit(visitor: WriteVisitor, body: Buffer, start: number, end: number, rules: KeyRules): void;
}

/** A write whose body is proposed unchanged once it is permitted and valid. */
export interface PlainWrite extends Write {
  readonly access: Access;
  readonly check: (body: Buffer, start: number, end: number, rules: KeyRules) => Rejection | 0;
}

/** An entry kind without a descriptor does not compile. */
export const PLAIN_WRITES: Readonly<Record<Exclude<keyof typeof EntryKind, "lease">, PlainWrite>> =
  {
    put: {
      command: KvCommand.put,
      kind: EntryKind.put,
      level: 0,
      trees: "hierarchical",
      stores: "values",
      access: ACCESS.put,
      check: checkPut,
      visit(visitor, body, start, end) {
        const keyEnd = keyFieldEnd(body, start, end);
        if (keyEnd >= 0) {
          visitor.put(body, start + KEY_LENGTH_BYTES, keyEnd, keyEnd, end);
        }
      },
    },
    delete: {
      command: KvCommand.delete,
      kind: EntryKind.delete,
      level: 0,
      trees: "hierarchical",
      stores: "nothing",
      access: ACCESS.delete,
      check: checkDelete,
      visit: (visitor, body, start, end) =>
        visitor.delete(body, deleteKeyStart(body, start, end), end, isRecursiveDelete(body, start)),
    },
    cas: {
      command: KvCommand.cas,
      kind: EntryKind.cas,
      level: 0,
      trees: "hierarchical",
      stores: "values",
      access: ACCESS.cas,
      check: checkCas,
      visit(visitor, body, start, end) {
        const fields = readCas(body, start, end);
        if (typeof fields !== "number") {
          visitor.put(body, fields.keyStart, fields.keyEnd, fields.expectedEnd, end);
        }
      },
    },
    batchPut: {
      command: KvCommand.batchPut,
      kind: EntryKind.batchPut,
      level: 0,
      trees: "hierarchical",
      stores: "values",
      access: ACCESS.batchPut,
      check: (body, start, end) => new BatchPutWalk(body, start, end).check(),
      visit: (visitor, body, start, end) => visitor.batch(body, new BatchPutWalk(body, start, end)),
    },
    mkdir: {
      command: KvCommand.mkdir,
      kind: EntryKind.mkdir,
      level: 0,
      trees: "hierarchical",
      stores: "overhead",
      access: ACCESS.mkdir,
      check: checkMkdir,
      visit: (visitor, body, start, end) => visitor.mkdir(body, start, end),
    },
    txn: {
      command: KvCommand.txn,
      kind: EntryKind.txn,
      level: TXN_LEVEL,
      trees: "all",
      stores: "values",
      access: ACCESS.txn,
      check: (body, start, end, rules) => rejectionIn(readTxns(body, start, end, rules)),
      visit(visitor, body, start, end, rules) {
        const txns = readTxns(body, start, end, rules);
        let at = 0;
        for (const { success, failure } of typeof txns === "number" ? [] : txns) {
          visitBranch(visitor, success, body, at, true);
          visitBranch(visitor, failure, body, at++, false);
        }
      },
    },
    compact: {
      command: KvCommand.compact,
      kind: EntryKind.compact,
      level: TXN_LEVEL,
      trees: "users",
      stores: "nothing",
      access: ACCESS.wholeTree,
      check: (_body, start, end) => (end - start === 8 ? 0 : Rejection.requestMalformed),
      visit() {},
    },
    keep: {
      command: KvCommand.keep,
      kind: EntryKind.keep,
      level: TXN_LEVEL,
      trees: "users",
      stores: "nothing",
      access: ACCESS.wholeTree,
      check: (body, start, end, rules) => rejectionIn(readKeep(body, start, end, rules)),
      visit() {},
    },
  };

/** `leaseHandler` validates the request and checks access, which depends on the keys of the lease. */
export const LEASE_WRITE: Write = {
  command: KvCommand.lease,
  kind: EntryKind.lease,
  level: TXN_LEVEL,
  trees: "all",
  stores: "overhead",
  visit(visitor, body, start, end) {
    if (start < end && body[start] === LeaseAction.grant) {
      visitor.grantLease();
    }
  },
};

const BY_KIND: Write[] = [];
for (const write of [...Object.values(PLAIN_WRITES), LEASE_WRITE]) {
  BY_KIND[write.kind] = write;
  BY_KIND[write.kind + DIRECTORY_KINDS] = write;
}

/** Returns the descriptor of an entry kind of either tree. */
export function writeOf(kind: number): Write | undefined {
  return BY_KIND[kind];
}

function visitBranch(
  visitor: WriteVisitor,
  operations: readonly OperationFields[],
  body: Buffer,
  txn: number,
  isSuccess: boolean,
): void {
  for (const operation of operations) {
    if (operation.kind === OperationKind.txn) {
      visitBranch(visitor, operation.txn.success, body, txn, isSuccess);
      visitBranch(visitor, operation.txn.failure, body, txn, isSuccess);
    } else if (operation.kind !== OperationKind.get && operation.kind !== OperationKind.list) {
      visitor.operation(operation, body, txn, isSuccess);
    }
  }
}

function rejectionIn(parsed: object | Rejection): Rejection | 0 {
  return typeof parsed === "number" ? parsed : 0;
}
