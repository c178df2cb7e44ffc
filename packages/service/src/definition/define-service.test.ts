import { methodCommand } from "@dt/rpc";
import { expect, test } from "vitest";
import { reject } from "./reject.ts";
import { defineService } from "./define-service.ts";
import type { StateBuilders } from "./service.ts";

const shared = {};
const base = { name: "shop", state: () => ({}), methods: () => ({}) };
const withMethods = (methods: (builders: StateBuilders<object>) => object) => ({ methods });

test.each([
  [{ name: "Shop" }, "name:"],
  [{ shard: 2 }, "shard: unknown option"],
  [{ shards: 0 }, "shards:"],
  [{ state: "sqlite" }, 'set database: "sqlite" instead'],
  [{ database: "sqlite" }, "state: cannot be combined with database"],
  [{ state: undefined, database: "postgres" }, "database:"],
  [
    withMethods(({ write }) => ({ add: write(() => 1, { version: 2 } as never) })),
    "version: unknown option; remove it",
  ],
  [{ state: () => 0 }, "must return an object"],
  [{ state: () => shared }, "a new object for each replica"],
  [{ state: () => ({ list: [new URLSearchParams()] }) }, "an instance of URLSearchParams"],
  [{ state: () => ({ index: Object.create(null) as object }) }, "without a prototype"],
  [{ state: () => ({ run: () => 1 }) }, "a function"],
  [{ migrations: ["CREATE TABLE t (a)"] }, "migrations[0]: must be a synchronous function"],
  [withMethods(({ write }) => ({ add: write(async () => 1) })), "add: a write must be synchronous"],
  [withMethods(({ read }) => ({ close: read(() => 1) })), "close: this name is reserved"],
  [withMethods(({ read }) => ({ get: read({} as never, () => 1) })), "a Standard Schema"],
  [withMethods(() => ({ get: () => 1 })), "get: must be created with write or read"],
  [
    { state: undefined, ...withMethods(({ read }) => ({ get: read(() => 1) })) },
    "must be created with call",
  ],
])("rejects the definition %#", (change, problem) => {
  expect(() => defineService({ ...base, ...change } as typeof base)).toThrow(problem);
});

test("an id must not have the number of another method", () => {
  const names = new Map<number, string>();
  let second = "m0";
  for (let at = 1; !names.has(methodCommand("shop", second)); second = `m${at++}`) {
    names.set(methodCommand("shop", second), second);
  }
  const first = names.get(methodCommand("shop", second))!;
  const define = (id?: string) =>
    defineService({
      ...base,
      methods: ({ read }) => ({ [first]: read(() => 1), [second]: read(() => 2, { id }) }),
    });
  expect(() => define()).not.toThrow();
  expect(() => define(first)).toThrow(`${second}: has the same number as ${first}`);
  expect(Object.keys(define("other").methods)).toEqual([first, second]);
});

test("a method cannot reject with one of dt's codes, on which clients retry", () => {
  expect(() => reject("DT_RAFT_NOT_LEADER")).toThrow("do not start with DT_");
});
