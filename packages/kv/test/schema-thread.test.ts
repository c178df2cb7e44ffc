import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { SchemaThread } from "../src/releases/schemas/schema-thread.ts";

const LIMITS = { maxChecks: 2, timeoutMs: 60_000, heapMiB: 32, idleMs: 1 };
const VALID = { violations: [], others: [] };
const values = new Map([["name", Buffer.from(`${"a".repeat(60)}b`)]]);

it("ends a slow check while the event loop runs, and continues with the next one", async () => {
  const limits = { ...LIMITS, timeoutMs: 4000 };
  const thread = new SchemaThread(limits);
  const slow = thread.check(values, { properties: { name: { pattern: "^(a+)+$" } } }, false);
  const next = thread.check(values, {}, false);
  expect(await Promise.race([slow, next, sleep(1000, "timer")])).toBe("timer");
  // The next check includes the start of a thread, which is slow on a busy machine.
  limits.timeoutMs = LIMITS.timeoutMs;
  await expect(slow).rejects.toThrow(/^DT_KV_RELEASE_INVALID: .* more than 4000 ms/u);
  expect(await next).toEqual(VALID);
});

it("ends a check that needs too much memory", async () => {
  const thread = new SchemaThread(LIMITS);
  const items = new Map(Array.from({ length: 10_000 }, (_, at) => [`k${at}`, null]));
  const schema = { additionalProperties: { required: [...items.keys()].slice(0, 1000) } };
  await expect(thread.check(items, schema, false)).rejects.toThrow(
    /^DT_KV_RELEASE_INVALID: .* more than 32 MiB/u,
  );
  expect(await thread.check(values, {}, false)).toEqual(VALID);
});

it("compiles a definition once, however often it is referenced", async () => {
  const objectOf = (each: object): object => ({
    properties: Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`k${at}`, each])),
  });
  const $defs = { wide: objectOf({ type: "integer", maximum: 9 }) };
  const schema = { ...objectOf({ $ref: "#/$defs/wide" }), $defs };
  // A copy of the definition for each reference would exceed the thread's memory.
  const thread = new SchemaThread(LIMITS);
  const outcome = await thread.check(new Map([["k7/k1", Buffer.from("80")]]), schema, false);
  expect(outcome.violations).toEqual(["k7/k1: must be <= 9"]);
});

it("rejects a check while the queue is full, and restarts after an idle period", async () => {
  const thread = new SchemaThread(LIMITS);
  const check = (schema: object) => thread.check(values, schema, false);
  const pending = Promise.all([check({}), check({ type: "array" })]);
  await expect(check({})).rejects.toMatchObject({
    code: "DT_KV_RELEASE_UNCHECKED",
    mayHaveExecuted: false,
  });
  expect(await pending).toMatchObject([VALID, { violations: ["must be array"] }]);
  await sleep(20);
  expect(await check({})).toEqual(VALID);
});

it("keeps a process alive only during a check", async () => {
  const module = new URL("../src/releases/schemas/schema-thread.js", import.meta.url);
  const program = `
    import { SchemaThread } from ${JSON.stringify(module)};
    const thread = new SchemaThread(${JSON.stringify({ ...LIMITS, idleMs: 1e9 })});
    await thread.check(new Map(), {}, false);
    console.log(JSON.stringify(await thread.check(new Map(), {}, false)));`;
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--input-type=module", "-e", program],
    { timeout: 20_000 },
  );
  expect(JSON.parse(stdout)).toEqual(VALID);
});
