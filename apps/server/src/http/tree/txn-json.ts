import { describeJsonError } from "@dt/codec/internal";
import type {
  Txn,
  TxnCompare,
  TxnDelete,
  TxnOperation,
  TxnOperationResult,
  TxnResult,
} from "@dt/kv";
import * as z from "zod";
import { jsonExcess } from "../json-limits.ts";
import { boundedMessage } from "../response.ts";
import { nodeJson, nodeOrNull } from "./node-json.ts";

const revision = z.int().min(0).optional();
/** A string, because JSON numbers cannot hold 64 bits. */
const lease = z
  .string()
  .regex(/^\d{1,20}$/u, "must be a lease id in decimal digits")
  .transform(BigInt)
  .optional();
const flag = z.boolean().optional();
const text = z.string();
const valueFields = { value: text.optional(), valueBase64: z.base64().optional() };
const targetFields = {
  key: text.optional(),
  prefix: text.optional(),
  from: text.optional(),
  to: text.optional(),
};
const MAX_PROBLEMS = 20;
const ONE_TARGET = "must have exactly one of key, prefix and from";

const COMPARE = z
  .strictObject({
    ...targetFields,
    ...valueFields,
    is: z.enum(["=", "!=", "<", ">"]).optional(),
    exists: flag,
    version: revision,
    createRevision: revision,
    modRevision: revision,
    lease,
  })
  .refine(hasOneTarget, ONE_TARGET)
  .refine(hasOneOperand, "must compare exactly one field")
  .transform((given) => withBytes(given) as TxnCompare);

const RANGE = z.union([
  z.strictObject({ directory: text, recursive: flag }),
  z.strictObject({ prefix: text }),
  z.strictObject({ from: text, to: text.optional() }),
]);

const OPERATION: z.ZodType<TxnOperation> = z.lazy(() =>
  z.discriminatedUnion("op", [
    z
      .strictObject({
        op: z.literal("put"),
        key: text,
        ...valueFields,
        lease,
        keepLease: flag,
        ifAbsent: flag,
        previous: flag,
      })
      .refine(
        (given) => !("value" in given && "valueBase64" in given),
        "cannot have both value and valueBase64",
      )
      .transform(withBytes),
    z.strictObject({ op: z.literal("mkdir"), key: text, lease }),
    z
      .strictObject({ op: z.literal("delete"), ...targetFields, recursive: flag, previous: flag })
      .refine(hasOneTarget, ONE_TARGET)
      .transform((given) => given as TxnDelete),
    z.strictObject({ op: z.literal("get"), key: text }),
    z.strictObject({
      op: z.literal("list"),
      range: RANGE,
      limit: z.int().min(1).optional(),
      sortBy: z.enum(["key", "version", "createRevision", "modRevision", "value"]).optional(),
      descending: flag,
      counted: flag,
    }),
    z.strictObject({ op: z.literal("txn"), ...branches() }),
  ]),
);

const TXN = z.strictObject(branches());

function branches() {
  const operations = z.array(OPERATION).optional();
  return { compare: z.array(COMPARE).optional(), success: operations, failure: operations };
}

interface GivenTarget {
  readonly key?: unknown;
  readonly prefix?: unknown;
  readonly from?: unknown;
  readonly to?: unknown;
}

/** `to` requires `from`. */
function hasOneTarget({ key, prefix, from, to }: GivenTarget): boolean {
  const count = [key, prefix, from].filter((given) => given !== undefined).length;
  return count === 1 && (to === undefined || from !== undefined);
}

/** The operand is any field other than the target and the relation. */
function hasOneOperand(given: object): boolean {
  const names = Object.keys(given).filter((name) => name !== "is" && !(name in targetFields));
  return names.length === 1;
}

function withBytes<T extends { readonly valueBase64?: string | undefined }>({
  valueBase64,
  ...others
}: T) {
  return valueBase64 === undefined
    ? others
    : { ...others, value: Buffer.from(valueBase64, "base64") };
}

/** Parses a transaction in the JSON format of the HTTP API. Returns a description of its first problems if it is invalid. */
export function parseTxn(json: Uint8Array): Txn | string {
  return jsonExcess(json) ?? parseBoundedTxn(json);
}

/** Like `parseTxn`, for a text that has passed `jsonExcess`. */
export function parseBoundedTxn(json: Uint8Array): Txn | string {
  let given: unknown;
  try {
    given = JSON.parse(new TextDecoder("utf8", { fatal: true }).decode(json));
  } catch (cause) {
    return boundedMessage(`not valid JSON: ${describeJsonError(cause)}`);
  }
  const result = TXN.safeParse(given);
  return result.success
    ? result.data
    : boundedMessage(z.prettifyError({ issues: result.error.issues.slice(0, MAX_PROBLEMS) }));
}

/** Converts a transaction's result to the JSON of the HTTP API. Nodes are formatted as by `nodeJson`. */
export function txnJson(txn: Txn, { isSuccess, revision: at, results }: TxnResult): object {
  return { isSuccess, revision: at, results: resultsJson(txn, isSuccess, results) };
}

function resultsJson(
  { success = [], failure = [] }: Txn,
  isSuccess: boolean,
  results: readonly TxnOperationResult[],
): object[] {
  const operations = isSuccess ? success : failure;
  return results.map((result, i) => resultJson(operations[i], result));
}

function resultJson(operation: TxnOperation | undefined, result: TxnOperationResult): object {
  const key = operation !== undefined && "key" in operation ? (operation.key ?? "") : "";
  switch (result.op) {
    case "put":
      return result.previous === undefined
        ? result
        : { ...result, previous: nodeOrNull(key, result.previous) };
    case "get":
      return { op: "get", node: nodeOrNull(key, result.node) };
    case "delete":
      return { ...result, previous: result.previous.map((each) => nodeJson(each.key, each.node)) };
    case "list": {
      const { op, hasMore, count } = result;
      const entries = result.entries.map((each) => nodeJson(each.key, each.node));
      const isCounted = operation?.op === "list" && operation.counted === true;
      return isCounted ? { op, hasMore, count, entries } : { op, hasMore, entries };
    }
    case "mkdir":
      return result;
    case "txn": {
      const inner = operation?.op === "txn" ? operation : {};
      return { ...result, results: resultsJson(inner, result.isSuccess, result.results) };
    }
  }
}
