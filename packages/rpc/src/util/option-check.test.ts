import { expect, test } from "vitest";
import { checkSpelling } from "./option-check.ts";

const known = ["timeoutMs", "groupId", "signal", "parent"];

test.each([
  ["timeoutMS", "timeoutMs"],
  ["timeout_ms", "timeoutMs"],
  ["timeout", "timeoutMs"],
  ["timeotMs", "timeoutMs"],
  ["groupID", "groupId"],
  ["group", "groupId"],
  ["singal", "signal"],
  ["signl", "signal"],
  ["retries", ""],
  ["deadline", ""],
  ["id", ""],
])("%s is %j, misspelt", (given, meant) => {
  const problems: string[] = [];
  checkSpelling({ [given]: 1 }, known, problems);
  expect(problems).toEqual(
    meant === "" ? [] : [`${given}: unknown option, did you mean ${meant}?`],
  );
});

test("a name beside the one that it is like is one of its own", () => {
  const problems: string[] = [];
  checkSpelling({ timeoutMs: 1, timeout: 1 }, known, problems);
  expect(problems).toEqual([]);
});
