import { expect, test } from "vitest";
import { received } from "../examples/frames.ts";

test("the README example decodes a frame", () => {
  expect(received).toEqual(["42 hello"]);
});
