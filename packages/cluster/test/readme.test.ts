import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { freePorts } from "@dt/raft/testing/internal";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";

const PACKAGE = new URL("../../", import.meta.url);

test("the example counts, and keeps its counters across runs", async () => {
  const program = fileURLToPath(new URL("dist/examples/counters.js", PACKAGE));
  const args = [program, scratchDirectory(), String(await freePorts(1))];
  for (const count of [1, 2]) {
    const { stdout } = await promisify(execFile)(process.execPath, args);
    expect(stdout).toBe(`counter 2 is ${count}\ncounter 3 is ${count}\n`);
  }
});
