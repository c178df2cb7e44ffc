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
])("%s is a misspelling of %j", (given, meant) => {
  const problems: string[] = [];
  checkSpelling({ [given]: 1 }, known, problems);
  expect(problems).toEqual(
    meant === "" ? [] : [`${given}: unknown option, did you mean ${meant}?`],
  );
});

test("a similar name is not a misspelling if the correct name is also present", () => {
  const problems: string[] = [];
  checkSpelling({ timeoutMs: 1, timeout: 1 }, known, problems);
  expect(problems).toEqual([]);
});
