import { expect, test } from "vitest";
import { checkQueueHistory } from "../../src/queue-histories/check-queue-history.ts";
import { parseQueueHistory } from "../../src/queue-histories/parse-queue-history.ts";

const VANISHED = "a vanished: it was not completed, listed as failed or removed";

const add = (value: string, outcome = "added", more = {}) => ({
  event: "add",
  value,
  outcome,
  ...more,
});
const unique = (value: string, outcome: string) =>
  add(value, outcome, { id: "id", replaces: true });
const ordered = (value: string, outcome = "added") => add(value, outcome, { orderKey: "key" });
const run = (value: string, isDone = true) => ({ event: "run", value, isDone });
const remove = (value: string, outcome: string) => ({ event: "remove", value, outcome });
const result = (value: string, returned = value) => ({ event: "result", value, result: returned });
const retry = (value: string) => ({ event: "retry", value, outcome: "retried" });
const failed = (value: string) => ({ event: "failed", value });

/** The events happen one after the other. */
function check(events: readonly object[]): string[] {
  const lines = events.map((each, at) =>
    JSON.stringify({ startMs: 2 * at, endMs: 2 * at + 1, ...each }),
  );
  return checkQueueHistory(parseQueueHistory(lines.join("\n")));
}

test.each([
  ["a job that runs twice", [add("a"), run("a", false), run("a"), run("a"), result("a")]],
  ["a failed job that is listed", [add("a"), run("a", false), failed("a")]],
  ["a failed job that is removed", [add("a"), run("a", false), remove("a", "removed")]],
  [
    "a retry after later jobs of the key",
    [ordered("a"), ordered("b"), run("a", false), run("b"), retry("a"), run("a")],
  ],
  ["the id of a failed job", [unique("a", "added"), unique("b", "added"), run("b"), failed("a")]],
  ["unknown outcomes", [add("a", "unknown"), add("b"), remove("b", "unknown")]],
  [
    "a replacement",
    [unique("a", "added"), unique("b", "replaced"), run("b"), unique("c", "ignored")],
  ],
  ["a late send of a key", [ordered("a", "unknown"), ordered("b"), run("b"), run("a")]],
])("accepts %s", (_, events) => {
  expect(check(events)).toEqual([]);
});

test.each([
  ["a was never sent", [run("a")]],
  [VANISHED, [add("a"), run("a", false), remove("a", "kept")]],
  [VANISHED, [add("a"), run("a", false), retry("a"), run("a", false)]],
  [
    "a is listed as failed, but its outcome was ignored",
    [unique("b", "added"), unique("a", "ignored"), run("b"), failed("a")],
  ],
  [
    "a is listed as failed after its removal or its result",
    [add("a"), remove("a", "removed"), failed("a")],
  ],
  ["a is listed as failed 2 times", [add("a"), failed("a"), failed("a")]],
  ["a ran, but its outcome was failed", [add("a", "failed"), run("a")]],
  ["a ran after its removal or its result", [add("a"), remove("a", "removed"), run("a")]],
  [
    "a was removed, but had already ended",
    [add("a"), run("a"), result("a"), remove("a", "removed")],
  ],
  ["a had the result b, which no run of it had returned", [add("a"), run("a"), result("a", "b")]],
  [
    "b was added while a had its id",
    [unique("a", "added"), unique("b", "added"), run("a"), run("b")],
  ],
  [
    "b was a duplicate, but its id was free",
    [unique("a", "added"), run("a"), result("a"), unique("b", "ignored")],
  ],
  [
    "b was sent after a but started before its last run",
    [ordered("a"), ordered("b"), run("a", false), run("b"), run("a")],
  ],
])("reports that %s", (problem, events) => {
  expect(check(events)).toEqual([problem]);
});
