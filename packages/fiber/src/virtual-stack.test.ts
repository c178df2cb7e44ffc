import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { fiberFrames } from "./virtual-stack.ts";

test("finds the frames of an error of another context", () => {
  const error: unknown = runInNewContext("(function foreign() { return new Error(); })()");
  expect(fiberFrames(error)).toContain("at foreign");
});
