import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { DEFAULT_GROUP_OPTIONS } from "../src/index.ts";

const PACKAGE = new URL("../../", import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, PACKAGE), "utf8");

/** Returns the names in the first column of the reference's tables between two headings. */
function listedBetween(heading: string, nextHeading: string): Set<string> {
  const page = read("../../docs/reference/raft.md");
  const section = page.slice(page.indexOf(`# ${heading}\n`), page.indexOf(`# ${nextHeading}\n`));
  const cells = section.match(/^\| `[^|]+/gmu) ?? [];
  return new Set(cells.join("").match(/\w+/gu));
}

test("the README example applies an entry", async () => {
  expect(read("README.md").replaceAll('"dt/', '"@dt/')).toContain(
    `\`\`\`ts\n${read("test/readme-example.ts")}\`\`\``,
  );
  const program = fileURLToPath(new URL("dist/test/readme-example.js", PACKAGE));
  const { stdout } = await promisify(execFile)(process.execPath, [program]);
  expect(stdout).toBe("42\n");
});

test("the reference lists every error code", () => {
  const declared = read("src/errors.ts").match(/(?<=readonly code: ")DT_RAFT_\w+/gu);
  expect(listedBetween("Errors", "Protocol errors")).toEqual(new Set(declared));
});

test("the reference lists every group option", () => {
  const options = Object.keys(DEFAULT_GROUP_OPTIONS);
  expect(listedBetween("Group options", "Limits")).toEqual(new Set(options));
});
