import { beforeEach, describe, expect, it } from "vitest";
import { payload } from "../test/payload.ts";
import { encodeBatchPut } from "./command/write/batch-put.ts";
import { encodeCas, type CasExpectation } from "./command/write/cas.ts";
import { EntryKind, LARGE_VALUE_LEVEL, TXN_LEVEL } from "./command/numbers.ts";
import { encodePut } from "./command/write/put.ts";
import { Rejection } from "./rejection.ts";
import { KvStateMachine, type KvResult } from "./state-machine.ts";
import { MAX_KEY_BYTES, toByteKey } from "./store/byte-key.ts";
import { ValueNode } from "./store/node.ts";
import { FIRST_MAX_VALUE_BYTES, MAX_VALUE_BYTES } from "./store/record.ts";

let stateMachine: KvStateMachine;

beforeEach(() => {
  stateMachine = new KvStateMachine();
});

function apply(kind: number, body: Buffer, level: number = TXN_LEVEL): KvResult {
  return stateMachine.apply(kind, body, 0, body.length, 1, level);
}

function put(key: string, value = "v"): KvResult {
  return apply(EntryKind.put, payload(encodePut, { key, value }));
}

function cas(key: string, expected: CasExpectation, value = "new"): KvResult {
  return apply(EntryKind.cas, payload(encodeCas, { key, expected, value }));
}

describe("an entry", () => {
  it("of an unknown kind is rejected", () => {
    expect(apply(0, Buffer.from("x"))).toBe(Rejection.unknownCommand);
    expect(apply(999, Buffer.from("x"))).toBe(Rejection.unknownCommand);
    // From feature level 1, such entries never reach the state machine.
    expect([0, 999].map((kind) => stateMachine.accepts(kind))).toEqual([false, false]);
    const kinds = Object.values(EntryKind);
    expect(kinds.every((kind) => stateMachine.accepts(kind, TXN_LEVEL))).toBe(true);
  });

  it("of a kind from a later feature level is rejected as in the previous version", () => {
    const later = Object.values(EntryKind).filter((kind) => !stateMachine.accepts(kind, 0));
    expect(later).not.toHaveLength(0);
    for (const kind of later) {
      expect(apply(kind, Buffer.alloc(2), TXN_LEVEL - 1)).toBe(Rejection.unknownCommand);
    }
  });

  it.each(Object.entries(EntryKind).filter(([name]) => name !== "mkdir"))(
    "of kind %s without a body is rejected",
    (_name, kind) => {
      expect(apply(kind, Buffer.alloc(0))).toBe(Rejection.requestMalformed);
    },
  );

  it("is validated on apply even if no handler checked it", () => {
    const long = "k".repeat(MAX_KEY_BYTES + 1);
    expect(put("a//b")).toBe(Rejection.keyEmptySegment);
    expect(put(long)).toBe(Rejection.keyTooLong);
    expect(put("a", "v".repeat(MAX_VALUE_BYTES + 1))).toBe(Rejection.valueTooLarge);
    expect(cas("a//b", { revision: 0 })).toBe(Rejection.keyEmptySegment);
    expect(cas(long, { revision: 7 })).toBe(Rejection.keyTooLong);
    expect(apply(EntryKind.mkdir, Buffer.from("a/"))).toBe(Rejection.keyEmptySegment);
    expect(apply(EntryKind.delete, Buffer.from("\0a/"))).toBe(Rejection.keyEmptySegment);
    expect(apply(EntryKind.put, Buffer.from([0, 1, 0xff]))).toBe(Rejection.keyNotUtf8);
    expect(stateMachine.tree.revision).toBe(0);
    expect(stateMachine.tree.nodeCount).toBe(0);
  });

  it("with a value above 1 MiB is rejected below its feature level, as in the previous version", () => {
    const body = (bytes: number): Buffer =>
      payload(encodePut, { key: "a", value: Buffer.alloc(bytes) });
    const swap = payload(encodeCas, {
      key: "a",
      expected: { revision: 1 },
      value: Buffer.alloc(FIRST_MAX_VALUE_BYTES + 1),
    });
    expect(apply(EntryKind.put, body(FIRST_MAX_VALUE_BYTES), 0)).toBe(1);
    expect(apply(EntryKind.put, body(FIRST_MAX_VALUE_BYTES + 1), 0)).toBe(Rejection.valueTooLarge);
    expect(apply(EntryKind.cas, swap, 0)).toBe(Rejection.valueTooLarge);
    expect(apply(EntryKind.cas, swap, LARGE_VALUE_LEVEL)).toEqual({ isSwapped: true, revision: 2 });
    expect(apply(EntryKind.put, body(MAX_VALUE_BYTES), LARGE_VALUE_LEVEL)).toBe(3);
  });

  it("is not aliased by the tree", () => {
    const body = payload(encodePut, { key: "a/b", value: "value" });
    apply(EntryKind.put, body);
    body.fill(0x78);
    const node = stateMachine.tree.find(toByteKey("a/b"));
    expect(node?.key).toBe("a/b");
    expect(node instanceof ValueNode && node.holds(Buffer.from("value"), 0, 5)).toBe(true);
  });
});

describe("a put", () => {
  it("takes the next revision if it succeeds, and none if it is rejected", () => {
    expect(put("a")).toBe(1);
    expect(put("a/b")).toBe(Rejection.parentIsValue);
    expect(put("")).toBe(Rejection.isDirectory);
    expect(put("/")).toBe(Rejection.isDirectory);
    expect(put("a")).toBe(2);
    expect(put("b/c")).toBe(3);
    expect(put("b")).toBe(Rejection.isDirectory);
    expect(put("/b/c")).toBe(4);
  });
});

describe("a cas", () => {
  it("by revision swaps if the key was last written at that revision", () => {
    put("a");
    expect(cas("a", { revision: 2 })).toEqual({ isSwapped: false, modRevision: 1 });
    expect(cas("a", { revision: 0 })).toEqual({ isSwapped: false, modRevision: 1 });
    expect(cas("a", { revision: 1 })).toEqual({ isSwapped: true, revision: 2 });
    expect(cas("a", { revision: 1 })).toEqual({ isSwapped: false, modRevision: 2 });
  });

  it("by value swaps when the key holds these bytes", () => {
    put("a", "old");
    put("empty", "");
    expect(cas("a", { value: "olD" })).toEqual({ isSwapped: false, modRevision: 1 });
    expect(cas("a", { value: "" })).toEqual({ isSwapped: false, modRevision: 1 });
    expect(cas("a", { value: "old" })).toEqual({ isSwapped: true, revision: 3 });
    expect(cas("empty", { value: "" })).toEqual({ isSwapped: true, revision: 4 });
  });

  it.each([{ revision: 0 }, { value: null }])(
    "creates a key that is expected to be absent: %o",
    (none) => {
      expect(cas("d/a", none)).toEqual({ isSwapped: true, revision: 1 });
      expect(cas("d/a", none)).toEqual({ isSwapped: false, modRevision: 1 });
    },
  );

  it("of an absent key does not swap if a value is expected", () => {
    expect(cas("a", { revision: 1 })).toEqual({ isSwapped: false, modRevision: 0 });
    expect(cas("a", { value: "" })).toEqual({ isSwapped: false, modRevision: 0 });
    expect(stateMachine.tree.nodeCount).toBe(0);
  });

  it("of a directory, or below a value, is rejected", () => {
    put("d/a");
    expect(cas("d", { revision: 1 })).toBe(Rejection.isDirectory);
    expect(cas("", { revision: 0 })).toBe(Rejection.isDirectory);
    expect(cas("d/a/b", { revision: 0 })).toBe(Rejection.parentIsValue);
    expect(stateMachine.tree.revision).toBe(1);
  });
});

describe("a batch of puts", () => {
  it("applies each put independently and in order, with a result for each", () => {
    const body = payload(
      encodeBatchPut,
      ["a", "a/b", "c//d", "a", "d/e", "d"].map((key) => ({ key, value: key })),
    );
    expect(apply(EntryKind.batchPut, body)).toEqual([
      1,
      Rejection.parentIsValue,
      Rejection.keyEmptySegment,
      2,
      3,
      Rejection.isDirectory,
    ]);
    expect(stateMachine.tree.revision).toBe(3);
  });

  it("with a malformed tail changes nothing", () => {
    const body = payload(encodeBatchPut, [
      { key: "a", value: "x" },
      { key: "b", value: "y" },
    ]);
    expect(apply(EntryKind.batchPut, body.subarray(0, -1))).toBe(Rejection.requestMalformed);
    expect(stateMachine.tree.nodeCount).toBe(0);
  });
});
