import { expect, it } from "vitest";
import { readJson, writeJson } from "./json.ts";
import { decodeMessage, encodeMessage, messageType } from "./messages.ts";

it("round-trips a message through JSON and protobuf", () => {
  const type = messageType("TxnRequest");
  const json = {
    compare: [{ result: "NOT_EQUAL", target: "LEASE", key: "YQ==", lease: "9223372036854775807" }],
    success: [{ request_put: { key: "YQ==", value: "AP8=", prev_kv: true } }],
  };
  const message = readJson(type, json);
  const bytes = encodeMessage(type, message);
  expect(writeJson(type, decodeMessage(type, bytes))).toEqual(json);
});

it("accepts both field spellings and numeric enums, and ignores null and unknown fields", () => {
  expect(
    readJson(messageType("RangeRequest"), {
      rangeEnd: "Yg==",
      sort_order: 2,
      limit: 5,
      key: null,
      later: 1,
    }),
  ).toEqual({ range_end: Buffer.from("b"), sort_order: "DESCEND", limit: "5" });
});

it("omits default values", () => {
  const type = messageType("RangeResponse");
  const message = { header: { revision: 0 }, kvs: [], more: false, count: 0 };
  expect(writeJson(type, message)).toEqual({ header: {} });
});

it.each([
  [{ key: 1 }, "key: expected base64, but got 1"],
  [{ limit: "many" }, 'limit: expected int64, but got "many"'],
  [{ limit: 1.5 }, "limit: expected int64, but got 1.5"],
  [{ keys_only: "yes" }, 'keys_only: expected bool, but got "yes"'],
  [{ sort_order: "UP" }, 'sort_order: expected SortOrder, but got "UP"'],
  [[], "RangeRequest must be an object"],
])("rejects %j", (json, reason) => {
  expect(() => readJson(messageType("RangeRequest"), json)).toThrow(reason);
});
