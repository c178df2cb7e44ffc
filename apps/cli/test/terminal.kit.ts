import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { needs } from "@dt/test-kit";
import { onTestFinished } from "vitest";

/** From util-linux. Runs a command in a pseudo-terminal. */
const SCRIPT = "/usr/bin/script";

export const NEEDS_TERMINAL = needs(
  "the script program of Linux",
  process.platform === "linux" && existsSync(SCRIPT),
);

/**
 * Runs a command in a terminal, and types each reply when its prompt appears after the previous
 * one. Resolves with the whole output.
 */
export async function typeInto(
  argv: readonly string[],
  replies: readonly (readonly [question: string, reply: string])[],
): Promise<string> {
  const command = argv.map((word) => `'${word}'`).join(" ");
  const child = spawn(SCRIPT, ["-qefc", command, "/dev/null"], {
    stdio: ["pipe", "pipe", "ignore"],
    env: { ...process.env, TERM: "dumb" },
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const left = [...replies];
  let seen = "";
  let from = 0;
  for await (const chunk of child.stdout) {
    seen += String(chunk);
    for (let [next] = left; next !== undefined; [next] = left) {
      const at = seen.indexOf(next[0], from);
      if (at < 0) {
        break;
      }
      from = at + next[0].length;
      left.shift();
      child.stdin.write(next[1]);
    }
  }
  return seen;
}
