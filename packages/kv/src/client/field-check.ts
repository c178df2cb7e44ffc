// Hot path: per operation. Checks the fields of transactions and ranges, and allocates nothing for valid ones.
import {
  ANY,
  FLAG,
  is,
  isRecord,
  type OptionRules,
  type Remedies,
  type Rules,
} from "@dt/codec/internal";
import { SORT_FIELDS } from "../command/read/range.ts";
import type { KeyRange } from "../command/selection.ts";
import { Relation } from "../command/txn/txn-numbers.ts";
import type {
  Txn,
  TxnCompare,
  TxnGet,
  TxnList,
  TxnMkdir,
  TxnOperation,
  TxnPut,
} from "../command/txn/txn-request.ts";
import { checker, KvError } from "../errors.ts";
import { LEASE } from "./option-rules.ts";

const TARGETS = ["key", "prefix", "from"];
const RANGES = ["directory", "prefix", "from"];
/** In the order in which the encoder looks for them. */
const OPERANDS = ["exists", "version", "createRevision", "modRevision", "lease", "value"];

const TARGET_RULES: Rules = { key: ANY, prefix: ANY, from: ANY, to: ANY };
const RANGE_RULES: Rules = { directory: ANY, recursive: FLAG, prefix: ANY, from: ANY, to: ANY };
const TXN_RULES: OptionRules<Txn> = { compare: is.array, success: is.array, failure: is.array };
const COMPARE_RULES: Rules = {
  ...TARGET_RULES,
  is: is.nullable(is.oneOf(...Object.keys(Relation))),
  exists: is.boolean,
  version: is.number,
  createRevision: is.number,
  modRevision: is.number,
  lease: LEASE,
  value: ANY,
};
const OPERATION_RULES: Readonly<Record<TxnOperation["op"], Rules>> = {
  put: {
    op: ANY,
    key: ANY,
    value: ANY,
    lease: LEASE,
    keepLease: FLAG,
    ifAbsent: FLAG,
    previous: FLAG,
  } satisfies OptionRules<TxnPut>,
  mkdir: { op: ANY, key: ANY, lease: LEASE } satisfies OptionRules<TxnMkdir>,
  delete: { op: ANY, ...TARGET_RULES, recursive: FLAG, previous: FLAG },
  get: { op: ANY, key: ANY } satisfies OptionRules<TxnGet>,
  list: {
    op: ANY,
    range: ANY,
    limit: ANY,
    sortBy: is.nullable(is.oneOf(...SORT_FIELDS)),
    descending: FLAG,
    counted: FLAG,
  } satisfies OptionRules<TxnList>,
  txn: { op: ANY, ...TXN_RULES },
};
const COMPARE_REMEDIES: Remedies = { op: "use is", revision: "use modRevision" };
const OPERATION_REMEDIES: Remedies = { ifRevision: "compare modRevision in the transaction" };

/** Checks the transaction's own fields, but not its comparisons and operations. */
export function badTxnFields(txn: Txn): Error | null {
  return isRecord(txn) ? checker.errorIn<Txn>(txn, TXN_RULES) : invalid("txn: must be an object");
}

export function badCompareFields(compare: TxnCompare): Error | null {
  return (
    checker.errorIn<object>(compare, COMPARE_RULES, COMPARE_REMEDIES) ??
    notOneOf(compare, TARGETS) ??
    badEnd(compare) ??
    notOneOf(compare, OPERANDS)
  );
}

export function badOperationFields(operation: TxnOperation): Error | null {
  if (!Object.hasOwn(OPERATION_RULES, operation.op)) {
    return invalid(
      `op: ${is.describeValue(operation.op)} is not one of ${Object.keys(OPERATION_RULES).join(", ")}`,
    );
  }
  const error = checker.errorIn<object>(
    operation,
    OPERATION_RULES[operation.op],
    OPERATION_REMEDIES,
  );
  if (operation.op === "list" && isRecord(operation.range)) {
    return error ?? badRangeFields(operation.range) ?? notOneOf(operation.range, RANGES);
  }
  return operation.op === "delete"
    ? (error ?? notOneOf(operation, TARGETS) ?? badEnd(operation))
    : error;
}

export function badRangeFields(range: string | KeyRange): Error | null {
  return isRecord(range) ? (checker.errorIn<object>(range, RANGE_RULES) ?? badEnd(range)) : null;
}

function badEnd(target: object): Error | null {
  const { from, to }: { from?: unknown; to?: unknown } = target;
  return to !== undefined && from === undefined ? invalid("to: requires from") : null;
}

/** The encoder takes the first of these fields that is present, even if it is undefined, and ignores the others. */
function notOneOf(fields: object, names: readonly string[]): Error | null {
  let count = 0;
  for (const name of names) {
    if (Reflect.get(fields, name) !== undefined) {
      count++;
    } else if (count === 0 && name in fields) {
      return invalid(`${name}: is undefined`);
    }
  }
  return count === 1 ? null : invalid(`${names.join(", ")}: exactly one must be set`);
}

function invalid(problem: string): KvError {
  return new KvError({ code: "DT_KV_OPTIONS", problems: [problem] });
}
