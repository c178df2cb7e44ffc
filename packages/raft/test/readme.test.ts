import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const PACKAGE = new URL("../../", import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, PACKAGE), "utf8");

test("the README example applies an entry", async () => {
  expect(read("README.md").replaceAll('"dt/', '"@dt/')).toContain(
    `\`\`\`ts\n${read("test/readme-example.ts")}\`\`\``,
  );
  const program = fileURLToPath(new URL("dist/test/readme-example.js", PACKAGE));
  const { stdout } = await promisify(execFile)(process.execPath, [program]);
  expect(stdout).toBe("42\n");
});
