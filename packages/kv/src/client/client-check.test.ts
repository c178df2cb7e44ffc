import { RpcError, Status } from "@dt/rpc";
import { describe, expect, it } from "vitest";
import { payload } from "../../test/payload.ts";
import { encodeBatchGetReply } from "../command/read/batch-get.ts";
import type { KvChannel } from "./channel.ts";
import { toKvError } from "./client-check.ts";
import { KvClient } from "./kv-client.ts";
import { MAX_VALUE_BYTES } from "../store/record.ts";

const MALFORMED = "DT_KV_REQUEST_MALFORMED";

const unreachable: KvChannel = {
  call: () => {
    throw new Error("a call that cannot be right was made");
  },
};
const kv = new KvClient(unreachable, { groupId: 1 });
const longKey = "k".repeat(8194);
const largeValue = Buffer.alloc(MAX_VALUE_BYTES + 1);
const largestValue = Buffer.alloc(MAX_VALUE_BYTES);
const manyKeys = Array.from({ length: 1025 }, () => "k");

describe("an invalid call", () => {
  it.each([
    ["a long key", () => kv.put(longKey, ""), "DT_KV_KEY_TOO_LONG"],
    ["a long key to get", () => kv.get(longKey), "DT_KV_KEY_TOO_LONG"],
    ["a lone surrogate in a key", () => kv.get("\ud800"), "DT_KV_KEY_UTF8"],
    ["a lone surrogate to delete", () => kv.delete("\ud800"), "DT_KV_KEY_UTF8"],
    ["a lone surrogate as a directory", () => kv.mkdir("\ud800"), "DT_KV_KEY_UTF8"],
    ["a large value", () => kv.put("k", largeValue), "DT_KV_VALUE_TOO_LARGE"],
    ["a lone surrogate in a value", () => kv.put("k", "\ud800"), "DT_KV_REQUEST_MALFORMED"],
    [
      "a large value to swap in",
      () => kv.cas("k", { revision: 0 }, largeValue),
      "DT_KV_VALUE_TOO_LARGE",
    ],
    [
      "a large value to compare",
      () => kv.cas("k", { value: largeValue }, ""),
      "DT_KV_VALUE_TOO_LARGE",
    ],
    ["a fractional revision", () => kv.cas("k", { revision: 0.5 }, ""), "DT_KV_REQUEST_MALFORMED"],
    ["a negative revision", () => kv.cas("k", { revision: -1 }, ""), "DT_KV_REQUEST_MALFORMED"],
    [
      "a revision and a value to compare at once",
      () => kv.cas("k", { revision: 1, value: "x" }, ""),
      "DT_KV_REQUEST_MALFORMED",
    ],
    ["nothing to compare", () => kv.cas("k", {} as never, ""), "DT_KV_REQUEST_MALFORMED"],
    ["a number as a key", () => kv.get(42 as never), "DT_KV_REQUEST_MALFORMED"],
    ["a number as a value", () => kv.put("k", 42 as never), "DT_KV_REQUEST_MALFORMED"],
    ["no value at all", () => kv.put("k", undefined as never), "DT_KV_REQUEST_MALFORMED"],
    [
      "words of two bytes as a value",
      () => kv.put("k", new Uint16Array([300]) as never),
      "DT_KV_REQUEST_MALFORMED",
    ],
    [
      "puts of too many bytes",
      () => kv.batchPut(["a", "b"].map((key) => ({ key, value: largestValue }))),
      "DT_KV_BATCH_TOO_LARGE",
    ],
    ["too many keys to get", () => kv.batchGet(manyKeys), "DT_KV_BATCH_TOO_LARGE"],
    [
      "too many puts",
      () => kv.batchPut(manyKeys.map((key) => ({ key, value: "" }))),
      "DT_KV_BATCH_TOO_LARGE",
    ],
    ["keys that are no array", () => kv.batchGet(new Set(["a"]) as never), MALFORMED],
    ["puts that are no array", () => kv.batchPut("a" as never), MALFORMED],
    ["a number among many keys", () => kv.batchGet(["a", 1 as never]), MALFORMED],
    ["nothing among many puts", () => kv.batchPut([null as never]), MALFORMED],
    ["options that are a number", () => kv.put("k", "", 500 as never), "DT_KV_OPTIONS"],
    ["no time at all", () => kv.get("k", { timeoutMs: 0 }), MALFORMED],
    ["a time that is a text", () => kv.get("k", { timeoutMs: "5" as never }), MALFORMED],
    ["nothing at all to compare", () => kv.cas("k", null as never, ""), MALFORMED],
    ["a directory that is a number", () => kv.list(1 as never), MALFORMED],
    ["a limit that is a text", () => kv.list("", { limit: "5" as never }), MALFORMED],
    ["a long key to start after", () => kv.list("", { startAfter: longKey }), "DT_KV_KEY_TOO_LONG"],
    ["a fractional limit", () => kv.list("", { limit: 0.5 }), "DT_KV_REQUEST_MALFORMED"],
    [
      "a limit of more than 32 bits",
      () => kv.listKeys("", { limit: 2 ** 32 }),
      "DT_KV_REQUEST_MALFORMED",
    ],
    ["a long key of a directory", () => kv.count(longKey), "DT_KV_KEY_TOO_LONG"],
  ])("is rejected without a request: %s", async (_name, call, code) => {
    await expect(call()).rejects.toMatchObject({ name: "KvError", code, mayHaveExecuted: false });
  });
});

describe("an unknown or invalid field", () => {
  const put = { op: "put", key: "k", value: "v" };
  const txn = (given: unknown) => () => kv.txn(given as never);
  const run = (operation: object) => txn({ success: [operation] });
  const compare = (fields: object) => txn({ compare: [{ key: "k", ...fields }], success: [put] });

  it.each([
    ["compares: unknown", txn({ compares: [], success: [put] })],
    ["txn: must be an object", txn([put])],
    ["success: an object", txn({ success: put })],
    ["compares: unknown", () => kv.batch([{}, { compares: [] } as never])],
    ["compares: unknown", txn({ failure: [{ op: "txn", compares: [], success: [put] }] })],
    ["ifRevision: unknown", run({ ...put, ifRevision: 99 })],
    ['ifAbsent: "true"', run({ ...put, ifAbsent: "true" })],
    ["val: unknown", run({ op: "put", key: "k", val: "v" })],
    ['op: "set"', run({ ...put, op: "set" })],
    ["key, prefix, from: exactly one", run({ op: "delete", key: "k", prefix: "k" })],
    ["end: unknown", run({ op: "delete", from: "a", end: "b" })],
    ["to: requires from", run({ op: "delete", prefix: "a", to: "b" })],
    ["limit: unknown", run({ op: "list", range: { prefix: "a", limit: 1 } })],
    ["op: unknown option; use is", compare({ op: "!=", value: "v" })],
    ['is: "<="', compare({ is: "<=", version: 1 })],
    ['exists: "false"', compare({ exists: "false" })],
    ["exists: is undefined", compare({ exists: undefined, version: 1 })],
    ["value: exactly one", compare({ version: 1, value: "v" })],
    ["ifAbsent: unknown", () => kv.batchPut([{ key: "k", value: "", ifAbsent: true } as never])],
    ["version: unknown", () => kv.cas("k", { value: "", version: 1 } as never, "")],
    ["end: unknown", () => kv.list({ from: "a", end: "b" } as never)],
    ['lease: "x"', () => kv.put("k", "", { lease: "x" as never })],
    ["signal: an object", () => kv.get("k", { signal: new AbortController() as never })],
  ])("is rejected without a request: %s", async (problem, call) => {
    await expect(call()).rejects.toMatchObject({
      code: "DT_KV_OPTIONS",
      message: expect.stringContaining(problem),
    });
  });
});

describe("the error for an invalid argument", () => {
  it("names the key, the batch item and the calling line", async () => {
    const error = await kv.put("app/port", 8080 as never).catch((reason: Error) => reason);
    expect(error).toMatchObject({
      message:
        'DT_KV_REQUEST_MALFORMED: the value must be a string or a Uint8Array, but is 8080 (key "app/port")',
      fault: { key: "app/port" },
    });
    expect(String((error as Error).stack).split("\n")[1]).toMatch(/put/);
    const puts = [{ key: "a", value: "" }, { key: "b" } as never];
    await expect(kv.batchPut(puts)).rejects.toThrow(/puts\[1\]: the value .*\(key "b"\)$/);
  });

  it.each([
    [{}, "groupId"],
    [{ groupId: "1" }, "groupId"],
    [{ groupId: 1, timeoutMs: -1 }, "timeoutMs"],
    [undefined, "groupId"],
  ])("covers invalid client options: %o", (options, name) => {
    const make = () => new KvClient(unreachable, options as never);
    expect(make).toThrow(expect.objectContaining({ code: "DT_KV_OPTIONS" }));
    expect(make).toThrow(name);
  });

  it("covers a client without a channel", () => {
    expect(() => new KvClient(undefined as never, { groupId: 1 })).toThrow("DT_KV_OPTIONS");
  });
});

describe("a call", () => {
  const retries: (boolean | undefined)[] = [];
  const noting: KvChannel = {
    call: (_command, _groupId, _encode, _argument, _decode, options) => {
      retries.push(options?.idempotent);
      return Promise.reject(new Error("no response"));
    },
  };
  const client = new KvClient(noting, { groupId: 1 });

  it.each([
    ["put", () => client.put("k", ""), false],
    ["delete", () => client.delete("k"), false],
    ["mkdir", () => client.mkdir("k"), false],
    ["cas", () => client.cas("k", { revision: 0 }, ""), false],
    ["batchPut", () => client.batchPut([]), false],
    ["get", () => client.get("k"), true],
    ["batchGet", () => client.batchGet(["k"]), true],
    ["list", () => client.list(""), true],
    ["listKeys", () => client.listKeys(""), true],
    ["count", () => client.count(""), true],
  ])("is retried after a lost response only if it is a read: %s", async (_name, call, isRead) => {
    await expect(call()).rejects.toThrow("no response");
    expect(retries.splice(0)).toEqual([isRead]);
  });
});

describe("options that are no object", () => {
  const channel: KvChannel = { call: () => Promise.reject(new Error("sent")) };
  const client = new KvClient(channel, { groupId: 1 });
  const calls: Record<string, (options: never) => Promise<unknown>> = {
    put: (options) => client.put("a", "b", options),
    get: (options) => client.get("a", options),
    list: (options) => client.list("a", options),
    delete: (options) => client.delete("a", options),
    batchGet: (options) => client.batchGet(["a"], options),
    revoke: (options) => client.leases.revoke(1n, options),
  };

  it.each(Object.entries(calls))("are rejected, except null: %s", async (_name, call) => {
    for (const options of [60, 7n, true, "recursive"]) {
      await expect(call(options as never)).rejects.toMatchObject({ code: "DT_KV_OPTIONS" });
    }
    await expect(call(null as never)).rejects.toThrow("sent");
  });
});

describe("a batch get response", () => {
  it.each([
    ["of none of them", []],
    ["of more than were asked for", [null, null]],
  ])("%s is invalid and is not retried forever", async (_name, outcomes) => {
    const reply = payload(encodeBatchGetReply, { revision: 1, outcomes, hasLeases: true });
    let calls = 0;
    const responding: KvChannel = {
      call: async (_command, _groupId, _encode, _argument, decode) => {
        calls++;
        if (calls > 3) {
          throw new Error("asked again and again");
        }
        return decode(reply, 0, reply.length);
      },
    };
    await expect(new KvClient(responding, { groupId: 1 }).batchGet(["k"])).rejects.toMatchObject({
      code: "DT_KV_BAD_REPLY",
    });
  });
});

describe("an error response", () => {
  const remote = {
    code: "DT_RPC_REMOTE",
    status: Status.invalid,
    remoteMessage: "the key is a directory",
    detail: null,
  } as const;

  it("from the store becomes a KvError with the store's message", () => {
    const cause = new RpcError({ ...remote, remoteCode: "DT_KV_IS_DIRECTORY" });
    const error = toKvError(cause);
    expect(error).toMatchObject({
      name: "KvError",
      code: "DT_KV_IS_DIRECTORY",
      message: "DT_KV_IS_DIRECTORY: the key is a directory",
      cause,
    });
  });

  it("from another layer is passed through", () => {
    for (const remoteCode of [null, "DT_RAFT_NOT_LEADER", "DT_KV_FROM_THE_FUTURE"]) {
      const error = new RpcError({ ...remote, remoteCode });
      expect(toKvError(error)).toBe(error);
    }
    const timeout = new RpcError({ code: "DT_RPC_TIMEOUT", timeoutMs: 1, wasSent: true });
    expect(toKvError(timeout)).toBe(timeout);
  });
});
