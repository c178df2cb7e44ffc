import { createReadStream } from "node:fs";
import { resolve } from "node:path";
import { MAX_INPUT_BYTES, TOO_LARGE } from "@dt/server/internal";
import { usageError, fileError } from "../cli-error.ts";
import type { Terminal } from "../terminal.ts";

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
  return argument === STDIN ? readInput(terminal, STDIN) : (argument ?? "");
}

/** Reads a file, or stdin for `-`. Throws DT_CLI_FILE as soon as it exceeds the limit, of which `usedBytes` are taken. */
export async function readInput(
  terminal: Terminal,
  file: string,
  usedBytes: number = 0,
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = usedBytes;
  for await (const chunk of chunksOf(terminal, file)) {
    size += chunk.length;
    if (size > MAX_INPUT_BYTES) {
      const what = usedBytes === 0 ? "the input is" : "the files together are";
      throw fileError(nameOf(file), `${what} ${TOO_LARGE}`);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Reads several files in order. The limit applies to their total size. */
export async function readFiles(
  terminal: Terminal,
  files: readonly string[],
): Promise<Map<string, Buffer>> {
  const contents = new Map<string, Buffer>();
  let size = 0;
  for (const file of files) {
    const bytes = await readInput(terminal, file, size);
    contents.set(file, bytes);
    size += bytes.length;
  }
  return contents;
}

/** Yields the bytes of a file, or of stdin for `-`, as they arrive. The caller limits what it keeps. */
export async function* chunksOf({ cwd, stdin }: Terminal, file: string): AsyncGenerator<Buffer> {
  try {
    yield* file === STDIN ? stdin : createReadStream(resolve(cwd, file));
  } catch (error) {
    throw fileError(nameOf(file), error);
  }
}

function nameOf(file: string): string {
  return file === STDIN ? "stdin" : file;
}
