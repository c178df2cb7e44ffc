import * as fc from "fast-check";
import type { Txn, TxnCompare, TxnOperation } from "../../src/command/txn/txn-request.ts";
import { keyArbitrary, leaseArbitrary, valueArbitrary } from "./commands.ts";

// Versions and revisions that occur in a short test.
const number = fc.nat({ max: 6 });
const is = fc.constantFrom("=", "!=", "<", ">" as const);
const prefixArbitrary = fc.constantFrom("", "a", "a/", "a-", "a/b", "ä/");
const target = fc.oneof(
  { weight: 3, arbitrary: fc.record({ key: keyArbitrary }) },
  fc.record({ prefix: prefixArbitrary }),
);

export const compareArbitrary: fc.Arbitrary<TxnCompare> = fc
  .tuple(
    target,
    fc.record({ is }),
    fc.oneof(
      fc.record({ exists: fc.boolean() }),
      fc.record({ version: number }),
      fc.record({ createRevision: number }),
      fc.record({ modRevision: number }),
      fc.record({ lease: leaseArbitrary }),
      fc.record({ value: valueArbitrary }),
    ),
  )
  .map((parts) => Object.assign({}, ...parts) as TxnCompare);

/** Most keys have no lease. */
const lease = fc.oneof({ weight: 5, arbitrary: fc.constant(undefined) }, leaseArbitrary);

const range = fc.oneof(
  fc.record({ directory: keyArbitrary, recursive: fc.boolean() }),
  fc.record({ prefix: prefixArbitrary }),
  fc.record({ from: keyArbitrary, to: keyArbitrary }),
);

const { operation, txn } = fc.letrec<{ operation: TxnOperation; txn: Txn }>((tie) => ({
  operation: fc.oneof(
    { depthSize: "small", withCrossShrink: true },
    fc.record({
      op: fc.constant("put" as const),
      key: keyArbitrary,
      value: valueArbitrary,
      lease,
      ifAbsent: fc.boolean(),
      previous: fc.boolean(),
    }),
    fc.record({ op: fc.constant("mkdir" as const), key: keyArbitrary, lease }),
    fc
      .tuple(target, fc.record({ recursive: fc.boolean(), previous: fc.boolean() }))
      .map(([where, options]): TxnOperation => ({ op: "delete", ...where, ...options })),
    fc.record({ op: fc.constant("get" as const), key: keyArbitrary }),
    fc.record({
      op: fc.constant("list" as const),
      range,
      limit: fc.nat({ max: 3 }),
      sortBy: fc.constantFrom("key", "version", "createRevision", "modRevision", "value" as const),
      descending: fc.boolean(),
      counted: fc.boolean(),
    }),
    tie("txn").map((nested): TxnOperation => ({ op: "txn", ...nested })),
  ),
  txn: fc.record({
    compare: fc.array(compareArbitrary, { maxLength: 2 }),
    success: fc.array(tie("operation"), { maxLength: 4 }),
    failure: fc.array(tie("operation"), { maxLength: 2 }),
  }),
}));

export const operationArbitrary: fc.Arbitrary<TxnOperation> = operation;
export const txnArbitrary: fc.Arbitrary<Txn> = txn;
