import { readFileSync } from "node:fs";
import { expect, it } from "vitest";

const read = (path: string): string =>
  readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

it("shows the example in the README exactly as it is run", () => {
  expect(read("README.md").replaceAll('"dt/', '"@dt/')).toContain(
    `\`\`\`ts\n${read("examples/embedded.ts")}\`\`\``,
  );
});
