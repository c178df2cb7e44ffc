import { expect, it } from "vitest";
import { compare, type ExpectedFailure, type FileResult } from "./compare.ts";

function listed(...tests: string[]): ExpectedFailure {
  return { releases: [], file: "a.test.ts", tests, kind: "corrected", reason: "why" };
}

function failed(name: string, tests: Readonly<Record<string, string>>): FileResult {
  const assertionResults = Object.entries(tests).map(([fullName, status]) => ({
    fullName,
    status,
  }));
  return { name, status: "failed", assertionResults };
}

it("separates listed failures from others, and names listed tests that pass", () => {
  const results = [
    failed("a.test.ts", { "puts a key": "failed", gets: "failed", lists: "passed" }),
    failed("b.test.ts", { puts: "failed" }),
  ];
  expect(compare(results, [listed("puts", "lists")])).toEqual({
    passed: 1,
    expected: ["a.test.ts: puts a key (corrected: why)"],
    unexpected: ["a.test.ts: gets", "b.test.ts: puts"],
    outdated: ["a.test.ts: lists"],
  });
});

it.for(["passed", "failed"])("accepts a test that depends on timing and has %s", (status) => {
  const results = [failed("a.test.ts", { puts: status, gets: "failed" })];
  expect(compare(results, [{ ...listed("puts"), kind: "timing" }])).toMatchObject({
    unexpected: ["a.test.ts: gets"],
    outdated: [],
  });
});

it("does not confuse a file that cannot be loaded with its tests", () => {
  const unloaded = [failed("a.test.ts", {})];
  expect(compare(unloaded, [listed()]).unexpected).toEqual([]);
  expect(compare(unloaded, [listed("puts")]).unexpected).toEqual(["a.test.ts: the file itself"]);
  expect(compare([failed("a.test.ts", { puts: "failed" })], [listed()]).unexpected).toEqual([
    "a.test.ts: puts",
  ]);
});
