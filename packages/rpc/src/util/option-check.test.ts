import { expect, test } from "vitest";
import { OptionCheck } from "./option-check.ts";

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
  const check = new OptionCheck();
  check.spelling("", { [given]: 1 }, known);
  expect(check.problems).toEqual(
    meant === "" ? [] : [`${given}: unknown option, ${meant} is meant`],
  );
});

test("a name beside the one that it is like is one of its own", () => {
  const check = new OptionCheck();
  check.spelling("", { timeoutMs: 1, timeout: 1 }, known);
  expect(check.problems).toEqual([]);
});
