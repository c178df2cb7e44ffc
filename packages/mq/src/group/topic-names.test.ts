import { expect, test } from "vitest";
import { isNamed } from "./topic-names.ts";

test("matches names exactly, and asterisks as wildcards", () => {
  const topics = ["orders", "orders.eu", "orders.us.old", "a", "aa", "aba", "abab", "x.y"];
  const found = (...names: string[]): string[] => topics.filter((topic) => isNamed(topic, names));
  expect(found("orders")).toEqual(["orders"]);
  expect(found("orders*")).toEqual(["orders", "orders.eu", "orders.us.old"]);
  expect(found("orders.*", "a")).toEqual(["orders.eu", "orders.us.old", "a"]);
  expect(found("*.old", "x.*")).toEqual(["orders.us.old", "x.y"]);
  expect(found("a*a")).toEqual(["aa", "aba"]);
  expect(found("*b*b*")).toEqual(["abab"]);
  expect(found("x*.*.y")).toEqual([]);
  expect(found("*")).toEqual(topics);
  expect(found("order", "")).toEqual([]);
});
