import fc from "fast-check";
import { expect, test } from "vitest";

test("a generator reaches its stated length", () => {
  const lists = fc.sample(fc.array(fc.boolean(), { maxLength: 400 }), 200);
  expect(Math.max(...lists.map(({ length }) => length))).toBeGreaterThan(300);
});
