import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { scratchDirectory } from "./scratch.ts";

/** Runs a history checker of `tools`, and returns its output. Throws if it finds a problem. */
export function runChecker(
  checker: "histories" | "queue-histories",
  history: readonly object[],
): string {
  const program = new URL(`../../../../../tools/dist/src/${checker}/main.js`, import.meta.url);
  const file = join(scratchDirectory(), "history.jsonl");
  writeFileSync(file, history.map((event) => JSON.stringify(event)).join("\n"));
  const { status, stdout, stderr } = spawnSync(process.execPath, [fileURLToPath(program), file], {
    encoding: "utf8",
  });
  if (status !== 0) {
    throw new Error(`the history failed the check:\n${stdout}${stderr}`);
  }
  return stdout;
}
