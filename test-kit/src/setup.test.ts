import * as fc from "fast-check";
import { expect, test } from "vitest";

test("a generator reaches its stated length", async () => {
  const lists = await fc.sample(fc.array(fc.boolean(), { maxLength: 400 }), { numRuns: 200 });
  expect(Math.max(...lists.map(({ length }) => length))).toBeGreaterThan(300);
});
