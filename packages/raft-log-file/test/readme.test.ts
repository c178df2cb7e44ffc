import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";

const packageRoot = new URL("../../", import.meta.url);
const readme = await readFile(new URL("README.md", packageRoot), "utf8");

test("the standalone example keeps its log across runs", async () => {
  const program = fileURLToPath(new URL("dist/examples/standalone-log.js", packageRoot));
  const cwd = await mkdtemp(join(tmpdir(), "readme-"));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const run = promisify(execFile);
  expect((await run(process.execPath, [program], { cwd })).stdout).toBe("1: hello\n");
  expect((await run(process.execPath, [program], { cwd })).stdout).toBe("2: hello\n");
});

// tools/test/pack.test.ts runs this example.
test("the README shows the durable counter example", async () => {
  const source = await readFile(new URL("examples/durable-counter.ts", packageRoot), "utf8");
  expect(readme.replaceAll('"dt/', '"@dt/')).toContain(`\`\`\`ts\n${source}\`\`\``);
});
