import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { scratchDirectory } from "@dt/test-kit/scratch";

/**
 * Runs a history checker of `tools`, and resolves with its output. Rejects if it finds a problem. A long history takes a minute,
 * and other workloads must be able to make calls meanwhile.
 */
export async function runChecker(
  checker: "histories" | "queue-histories",
  history: readonly object[],
): Promise<string> {
  const program = new URL(`../../../../../tools/dist/src/${checker}/main.js`, import.meta.url);
  const file = join(scratchDirectory(), "history.jsonl");
  writeFileSync(file, history.map((event) => JSON.stringify(event)).join("\n"));
  try {
    return (await promisify(execFile)(process.execPath, [fileURLToPath(program), file])).stdout;
  } catch (cause) {
    const { stdout, stderr } = cause as { readonly stdout: string; readonly stderr: string };
    throw new Error(`the history failed the check:\n${stdout}${stderr}`, { cause });
  }
}
