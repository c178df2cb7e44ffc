import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { freePorts } from "@dt/raft/testing";
import { expect, test } from "vitest";
import { scratch } from "./scratch.ts";

const PACKAGE = new URL("../../", import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, PACKAGE), "utf8");

test("the example counts, and keeps its counters across runs", async () => {
  expect(read("README.md").replaceAll('"dt/', '"@dt/')).toContain(
    `\`\`\`ts\n${read("examples/counters.ts")}\`\`\``,
  );
  const program = fileURLToPath(new URL("dist/examples/counters.js", PACKAGE));
  const args = [program, scratch(), String(await freePorts(1))];
  for (const count of [1, 2]) {
    const { stdout } = await promisify(execFile)(process.execPath, args);
    expect(stdout).toBe(`counter 2 is ${count}\ncounter 3 is ${count}\n`);
  }
});
