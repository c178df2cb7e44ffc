import { mutations, RUNS, split } from "@dt/test-kit/property";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { GrpcFrames, toFrame } from "../../src/port/grpc-frames.ts";
import { EtcdError } from "../../src/protocol/etcd-error.ts";
import { parseBody } from "../../src/protocol/json-body.ts";
import { readJson, writeJson } from "../../src/protocol/json.ts";
import {
  decodeMessage,
  encodeMessage,
  MAX_VALUES,
  messageType,
  type Plain,
} from "../../src/protocol/messages.ts";
import { GRPC_METHODS, WATCH_REQUEST } from "../../src/services/methods.ts";

const TXN = messageType("TxnRequest");
const TYPES = fc.constantFrom(
  WATCH_REQUEST,
  ...[...GRPC_METHODS.values()].map(({ request }) => request),
);
const BYTES = fc.uint8Array({ maxLength: 100 }).map((bytes) => Buffer.from(bytes));
const SIZES = fc.array(fc.integer({ min: 1, max: 50 }), { minLength: 1 });
const INT64 = fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n);
const { txn: TXNS } = fc.letrec<{ txn: Plain; operation: Plain }>((tie) => ({
  txn: fc.record({
    compare: fc.array(fc.record({ key: BYTES, version: INT64.map(String) }), { maxLength: 2 }),
    success: fc.array(tie("operation"), { maxLength: 3 }),
  }),
  operation: fc.oneof(
    { maxDepth: 3 },
    fc.record({ request_put: fc.record({ key: BYTES, value: BYTES, prev_kv: fc.boolean() }) }),
    fc.record({ request_txn: tie("txn") }),
  ),
}));

/** Returns the result, or the text of an EtcdError. Fails for any other error and for a long text. */
function attempt<T>(parse: () => T): T | string {
  try {
    return parse();
  } catch (error) {
    expect(error).toBeInstanceOf(EtcdError);
    expect((error as Error).message.length).toBeLessThan(600);
    return (error as Error).message;
  }
}

test("any byte stream gives the same gRPC messages or error in chunks of any size", async () => {
  const stream = fc
    .array(BYTES, { minLength: 1 })
    .map((all) => Buffer.concat(all.map((each) => toFrame(each))));
  const messagesOf = (chunks: readonly Buffer[]): readonly Buffer[] | string => {
    const frames = new GrpcFrames();
    return attempt(() => chunks.flatMap((chunk) => [...frames.add(chunk)]));
  };
  const property = fc.property(fc.oneof(BYTES, mutations(stream)), SIZES, (bytes, sizes) => {
    expect(messagesOf(split(bytes, sizes))).toEqual(messagesOf([bytes]));
  });
  await fc.assert(property, RUNS);
});

test("any protobuf message gives a request of bounded size or an etcd error", async () => {
  const valid = TXNS.map((txn) => Buffer.from(encodeMessage(TXN, txn)));
  const input = fc.oneof(fc.tuple(TYPES, BYTES), fc.tuple(fc.constant(TXN), mutations(valid)));
  // Concatenated messages merge, so repetition reaches the limit on values.
  const property = fc.property(input, fc.constantFrom(1, 1, 1, 300), ([type, bytes], length) => {
    const whole = Buffer.concat(Array.from({ length }, () => bytes));
    const text = JSON.stringify(attempt(() => writeJson(type, decodeMessage(type, whole))));
    expect(text.split("{").length).toBeLessThanOrEqual(Math.min(whole.length, MAX_VALUES) + 2);
  });
  await fc.assert(property, RUNS);
});

test("any JSON body gives requests or an etcd error", async () => {
  const valid = TXNS.map((txn) => Buffer.from(JSON.stringify(writeJson(TXN, txn))));
  const names = fc.constantFrom(
    "key",
    "limit",
    "lease",
    "sort_order",
    "success",
    "ID",
    "name",
    "toString",
  );
  const mistyped = fc
    .dictionary(names, fc.oneof(fc.jsonValue(), fc.dictionary(names, fc.jsonValue())))
    .map((value) => Buffer.from(JSON.stringify(value)));
  const input = fc.oneof(
    fc.tuple(TYPES, fc.oneof(BYTES, mistyped)),
    fc.tuple(fc.constant(TXN), mutations(valid)),
  );
  const property = fc.property(input, ([type, body]) => {
    const result = attempt(() => parseBody(body).map((value) => readJson(type, value)));
    expect(typeof result === "string" ? 0 : result.length).toBeLessThanOrEqual(body.length + 1);
  });
  await fc.assert(property, RUNS);
});

test("a body of several JSON values gives each of them, with 64-bit integers exact", async () => {
  const property = fc.property(
    fc.array(fc.tuple(fc.string({ unit: "grapheme" }), INT64), { minLength: 1 }),
    fc.constantFrom("", "\n"),
    (pairs, gap) => {
      const body = pairs
        .map(([name, id]) => `{"name":${JSON.stringify(name)},"ID":${id}}`)
        .join(gap);
      const values = parseBody(Buffer.from(body)) as { name: string; ID: string | number }[];
      expect(values.map(({ name, ID }) => [name, BigInt(ID)])).toEqual(pairs);
    },
  );
  await fc.assert(property, RUNS);
});
