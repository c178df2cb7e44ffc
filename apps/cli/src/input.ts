import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { buffer } from "node:stream/consumers";
import { usageError, fileError } from "./cli-error.ts";
import type { Terminal } from "./terminal.ts";

const STDIN = "-";

/** Reads the value to store from the argument, stdin (`-`) or a file. */
export async function readValue(
  terminal: Terminal,
  argument: string | undefined,
  file: string | undefined,
): Promise<Uint8Array | string> {
  if ((argument === undefined) === (file === undefined)) {
    throw usageError("pass the value either as an argument (- for stdin) or with --file");
  }
  if (file !== undefined) {
    return readInput(terminal, file);
  }
  return argument === STDIN ? buffer(terminal.stdin) : (argument ?? "");
}

/** Reads a file, or stdin for `-`. */
export async function readInput(terminal: Terminal, file: string): Promise<Buffer> {
  if (file === STDIN) {
    return buffer(terminal.stdin);
  }
  try {
    return await readFile(resolve(terminal.cwd, file));
  } catch (error) {
    throw fileError(file, error);
  }
}

/** Reads several files, in order. */
export async function readFiles(
  terminal: Terminal,
  files: readonly string[],
): Promise<Map<string, Buffer>> {
  const contents = new Map<string, Buffer>();
  for (const file of files) {
    contents.set(file, await readInput(terminal, file));
  }
  return contents;
}
