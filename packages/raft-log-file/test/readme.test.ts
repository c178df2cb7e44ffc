import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { scratchDirectory } from "@dt/test-kit/scratch";
import { expect, test } from "vitest";

const packageRoot = new URL("../../", import.meta.url);

test("the standalone example keeps its log across runs", async () => {
  const program = fileURLToPath(new URL("dist/examples/standalone-log.js", packageRoot));
  const cwd = scratchDirectory();
  const run = promisify(execFile);
  expect((await run(process.execPath, [program], { cwd })).stdout).toBe("1: hello\n");
  expect((await run(process.execPath, [program], { cwd })).stdout).toBe("2: hello\n");
});
