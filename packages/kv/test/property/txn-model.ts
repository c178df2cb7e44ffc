import type { BatchResult, TxnOperationResult } from "../../src/command/txn/txn-response.ts";
import type { KeyRange } from "../../src/command/selection.ts";
import type { Txn, TxnCompare, TxnOperation } from "../../src/command/txn/txn-request.ts";
import { Rejection, rejectionCode } from "../../src/rejection.ts";
import { compareInTreeOrder, plain, type MapModel, type ModelNode } from "./map-model.ts";

type Entry = readonly [string, ModelNode];

/** Thrown to abort a transaction. */
class Rejected extends Error {
  readonly rejection: Rejection;

  constructor(rejection: Rejection) {
    super("rejected");
    this.rejection = rejection;
  }
}

/** Applies a transaction to the model and returns its result. Entries have the form that `nodeOf` returns. */
export function applyTxn(model: MapModel, txn: Txn, nowMs: number): BatchResult {
  const before = new Map(model.nodes);
  const { revision } = model;
  const written = new Set<string>();
  try {
    const { isSuccess, results } = carryOut(model, txn, nowMs, revision, written);
    model.revision = written.size > 0 ? revision + 1 : revision;
    return { isOk: true, isSuccess, revision: model.revision, results };
  } catch (error) {
    if (!(error instanceof Rejected)) {
      throw error;
    }
    model.nodes.clear();
    before.forEach((node, key) => model.nodes.set(key, node));
    model.revision = revision;
    return { isOk: false, code: rejectionCode(error.rejection) };
  }
}

function carryOut(
  model: MapModel,
  { compare = [], success = [], failure = [] }: Txn,
  nowMs: number,
  revision: number,
  written: Set<string>,
): { isSuccess: boolean; results: TxnOperationResult[] } {
  const isSuccess = compare.every((each) => holds(model, each));
  const results = (isSuccess ? success : failure).map((operation) => {
    const before = new Map(model.nodes);
    if (operation.op === "txn") {
      return { op: "txn" as const, ...carryOut(model, operation, nowMs, revision, written) };
    }
    const result = operate(model, operation, nowMs);
    model.revision = revision;
    for (const key of new Set([...before.keys(), ...model.nodes.keys()])) {
      if (before.get(key) !== model.nodes.get(key)) {
        if (written.has(key)) {
          throw new Rejected(Rejection.keyWrittenTwice);
        }
        written.add(key);
      }
    }
    return result;
  });
  return { isSuccess, results };
}

function operate(
  model: MapModel,
  operation: Exclude<TxnOperation, { readonly op: "txn" }>,
  nowMs: number,
): TxnOperationResult {
  switch (operation.op) {
    case "put": {
      const key = plain(operation.key);
      const old = model.nodes.get(key) ?? null;
      const notified = operation.previous === true ? { previous: nodeOf(old) } : {};
      if (operation.ifAbsent === true && old !== null && old.value !== null) {
        return { op: "put", isStored: false, ...notified };
      }
      const isRejected = key === "" || old?.value === null;
      checked(isRejected ? Rejection.isDirectory : checkLease(model, operation.lease));
      checked(model.put(key, String(operation.value), nowMs));
      lend(model, key, operation.lease);
      return { op: "put", isStored: true, ...notified };
    }
    case "mkdir": {
      checked(checkLease(model, operation.lease));
      const isMade = checked(model.mkdir(plain(operation.key), nowMs)) > 0;
      lend(model, plain(operation.key), isMade ? operation.lease : undefined);
      return { op: "mkdir", isMade };
    }
    case "delete": {
      const doomed =
        "key" in operation ? subtree(model, plain(operation.key)) : select(model, operation);
      if ("key" in operation) {
        checked(model.delete(plain(operation.key), operation.recursive === true));
      } else {
        doomed.forEach(([key]) => model.nodes.delete(key));
      }
      const previous = operation.previous === true ? doomed.map(entryOf) : [];
      return { op: "delete", count: doomed.length, previous };
    }
    case "get": {
      const key = plain(operation.key);
      return { op: "get", node: key === "" ? ROOT : nodeOf(model.nodes.get(key) ?? null) };
    }
    case "list": {
      const all = sorted(select(model, operation.range), operation.sortBy ?? "key");
      const ordered =
        operation.descending === true
          ? sorted(select(model, operation.range), operation.sortBy ?? "key", true)
          : all;
      const entries = ordered.slice(0, operation.limit || Infinity);
      return {
        op: "list",
        entries: entries.map(entryOf),
        hasMore: entries.length < all.length,
        count: operation.counted === true ? all.length : 0,
      };
    }
  }
}

function sorted(entries: readonly Entry[], by: string, isDescending = false): readonly Entry[] {
  if (by === "key") {
    return isDescending ? entries.toReversed() : entries;
  }
  const order = ([, a]: Entry, [, b]: Entry): number =>
    by === "value"
      ? Buffer.compare(Buffer.from(a.value ?? ""), Buffer.from(b.value ?? ""))
      : Number(a[by as "version"]) - Number(b[by as "version"]);
  return entries.toSorted((a, b) => (isDescending ? order(b, a) : order(a, b)));
}

function select(model: MapModel, range: KeyRange): readonly Entry[] {
  const all = [...model.nodes].toSorted(([a], [b]) => compareInTreeOrder(a, b));
  if ("directory" in range) {
    const directory = plain(range.directory);
    const isThere = directory === "" || model.nodes.get(directory)?.value === null;
    const keys = new Set(isThere ? model.below(directory, range.recursive === true) : []);
    return all.filter(([key]) => keys.has(key));
  }
  if ("prefix" in range) {
    return all.filter(([key]) => key.startsWith(range.prefix));
  }
  const from = plain(range.from);
  const to = plain(range.to ?? "");
  return all.filter(
    ([key]) =>
      (from === "" || compareInTreeOrder(key, from) >= 0) &&
      (to === "" || compareInTreeOrder(key, to) < 0),
  );
}

function subtree(model: MapModel, key: string): readonly Entry[] {
  return [key, ...model.below(key, true)]
    .filter((each) => model.nodes.has(each))
    .map((each) => [each, model.nodes.get(each) as ModelNode]);
}

function holds(model: MapModel, compare: TxnCompare): boolean {
  if ("key" in compare) {
    const key = plain(compare.key);
    return holdsOf(key === "" ? ROOT_NODE : (model.nodes.get(key) ?? null), compare);
  }
  const values = select(model, compare).filter(([, node]) => node.value !== null);
  return values.length === 0
    ? holdsOf(null, compare)
    : values.every(([, node]) => holdsOf(node, compare));
}

function holdsOf(node: ModelNode | null, compare: TxnCompare): boolean {
  const matches = (order: number): boolean =>
    ({ "=": order === 0, "!=": order !== 0, "<": order < 0, ">": order > 0 })[compare.is ?? "="];
  if ("value" in compare) {
    return (
      node !== null &&
      node.value !== null &&
      matches(Buffer.compare(Buffer.from(node.value), Buffer.from(String(compare.value))))
    );
  }
  if ("exists" in compare) {
    return matches(Number(node !== null) - Number(compare.exists));
  }
  if ("version" in compare) {
    return matches((node?.version ?? 0) - compare.version);
  }
  if ("createRevision" in compare) {
    return matches((node?.createRevision ?? 0) - compare.createRevision);
  }
  if ("modRevision" in compare) {
    return matches((node?.modRevision ?? 0) - compare.modRevision);
  }
  return matches(Number((node?.lease ?? 0n) - compare.lease));
}

/** Whether two operations that can both run write the same key. Such a transaction is always rejected. */
export function writesTwice(txn: Txn): boolean {
  try {
    checkWrites(txn);
    return false;
  } catch {
    return true;
  }
}

function checkWrites({ success = [], failure = [] }: Txn): Set<string> {
  const all = new Set<string>();
  for (const operations of [success, failure]) {
    const seen = new Set<string>();
    for (const operation of operations) {
      const ownKeys = operation.op !== "get" && "key" in operation ? [plain(operation.key)] : [];
      const keys = operation.op === "txn" ? checkWrites(operation) : ownKeys;
      for (const key of keys) {
        if (seen.has(key)) {
          throw new Rejected(Rejection.keyWrittenTwice);
        }
        seen.add(key);
        all.add(key);
      }
    }
  }
  return all;
}

function checkLease(model: MapModel, lease: bigint | undefined): number {
  return lease === undefined || model.leases.has(lease) ? 0 : Rejection.leaseUnknown;
}

function lend(model: MapModel, key: string, lease: bigint | undefined): void {
  if (lease !== undefined) {
    model.lend(key, lease);
  }
}

function checked(outcome: number): number {
  if (outcome < 0) {
    throw new Rejected(outcome as Rejection);
  }
  return outcome;
}

const ROOT_NODE: ModelNode = {
  value: null,
  createRevision: 0,
  modRevision: 0,
  version: 1,
  createdMs: 0,
  updatedMs: 0,
};
const ROOT = nodeOf(ROOT_NODE);

function entryOf([key, node]: Entry): { key: string; node: never } {
  return { key, node: nodeOf(node) as never };
}

/** Returns a node in the form that `decodeTxns` produces. */
function nodeOf(node: ModelNode | null): never {
  if (node === null) {
    return null as never;
  }
  const { value, ...fields } = node;
  return (
    value === null
      ? { kind: "directory", ...fields }
      : { kind: "value", ...fields, value: Buffer.from(value) }
  ) as never;
}
