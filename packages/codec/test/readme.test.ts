import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { received } from "../examples/frames.ts";

const PACKAGE = new URL("../../", import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, PACKAGE), "utf8");

test("the README example decodes a frame", () => {
  expect(read("README.md").replaceAll('"dt/', '"@dt/')).toContain(
    `\`\`\`ts\n${read("examples/frames.ts")}\`\`\``,
  );
  expect(received).toEqual(["42 hello"]);
});
