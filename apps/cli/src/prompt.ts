import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";
import { CliError, usageError } from "./cli-error.ts";
import { printableLines, warn, type Terminal } from "./terminal.ts";

/** Whether the user can be prompted: both stdin and stderr are terminals. */
export function canAsk({ stdin, stderr }: Terminal): boolean {
  return stdin.isTTY === true && stderr.isTTY === true;
}

/** Prompts for one line. Returns an empty string at the end of the input. */
export async function ask(terminal: Terminal, question: string): Promise<string> {
  const [reply = ""] = await converse(terminal, [question], true);
  return reply;
}

/** Asks for a typed confirmation. Without it, or without a terminal, throws a usage error. */
export async function requireConfirmation(
  terminal: Terminal,
  question: string,
  expected: string,
  problem: string,
): Promise<void> {
  if (!canAsk(terminal) || (await ask(terminal, question)).trim().toLowerCase() !== expected) {
    throw usageError(problem);
  }
}

/** Like `ask`, for several lines that are not echoed. */
export function askSecrets(terminal: Terminal, questions: readonly string[]): Promise<string[]> {
  return converse(terminal, questions, false);
}

async function converse(
  { stdin, stderr }: Terminal,
  questions: readonly string[],
  isShown: boolean,
): Promise<string[]> {
  const unseen = new Writable({ write: (_chunk, _encoding, done) => done() });
  // This disables the terminal's echo, so it must happen before the prompt is shown.
  const lines = createInterface({
    input: stdin,
    output: isShown ? stderr : unseen,
    terminal: true,
  });
  const interrupted = new Promise<never>((_resolve, reject) => {
    lines.once("SIGINT", () => {
      stderr.write("\n");
      reject(new CliError({ code: "DT_CLI_INTERRUPTED" }));
    });
  });
  const ended = new Promise<string>((resolve) => {
    lines.once("close", () => resolve(""));
  });
  const replies: string[] = [];
  try {
    for (const question of questions) {
      const reply = lines.question(isShown ? printableLines(question) : "");
      if (!isShown) {
        warn(stderr, question);
      }
      replies.push(await Promise.race([ended, reply, interrupted]));
      if (!isShown) {
        stderr.write("\n");
      }
    }
    return replies;
  } finally {
    lines.close();
  }
}
