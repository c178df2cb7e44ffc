import type { Readable, Writable } from "node:stream";
import { errorCodeOf, settled } from "@dt/codec/internal";
import { CliError, messageOf } from "./cli-error.ts";

/** The environment and standard streams, either of the process or of a test. */
export interface Terminal {
  readonly env: NodeJS.ProcessEnv;
  readonly cwd: string;
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Writable & { readonly isTTY?: boolean };
  readonly stderr: Writable & { readonly isTTY?: boolean };
}

export function processTerminal(): Terminal {
  const { env, stdin, stdout, stderr } = process;
  // A closed pipe fails the write itself. An unhandled error event would also crash the process.
  stdout.on("error", () => undefined);
  stderr.on("error", () => undefined);
  return { env, cwd: process.cwd(), stdin, stdout, stderr };
}

const CONTROL = /\p{Cc}/gu;
/** Control characters other than tabs and line breaks. */
const ACTIVE_CONTROL = /(?!\r?\n|\t)\p{Cc}/gu;

/** Returns the text as one line, with each control character escaped as in JSON. */
export function printable(text: string): string {
  return text.replace(CONTROL, escapeControl);
}

/** Like `printable`, but keeps tabs and line breaks. */
export function printableLines(text: string): string {
  return text.replace(ACTIVE_CONTROL, escapeControl);
}

function escapeControl(character: string): string {
  const escaped = JSON.stringify(character).slice(1, -1);
  return escaped === character ? String.raw`\u00${character.charCodeAt(0).toString(16)}` : escaped;
}

/**
 * Writes output. A pipe or file gets the exact bytes. A terminal gets control characters escaped, so that stored data
 * cannot control it. Resolves when the bytes are flushed, so that large output does not accumulate in memory.
 */
export async function print(stream: Terminal["stdout"], text: string | Uint8Array): Promise<void> {
  const shown = stream.isTTY === true ? printableLines(Buffer.from(text).toString()) : text;
  try {
    await settled((done) => stream.write(shown, done));
  } catch (cause) {
    // A closed pipe is no failure; see `main`.
    throw errorCodeOf(cause) === "EPIPE"
      ? cause
      : new CliError({ code: "DT_CLI_OUTPUT", reason: messageOf(cause) }, { cause });
  }
}

/** Writes a diagnostic without waiting. Always escapes control characters, because logs are read on terminals too. */
export function warn(stderr: Terminal["stderr"], text: string): void {
  stderr.write(printableLines(text));
}
