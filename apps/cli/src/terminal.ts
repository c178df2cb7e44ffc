import type { Readable, Writable } from "node:stream";
import { settled } from "@dt/codec/internal";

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

/** Resolves when the bytes are flushed, so that large output does not accumulate in memory. */
export function print(stream: Writable, text: string | Uint8Array): Promise<void> {
  return settled((done) => stream.write(text, done));
}

/** Reads up to the end of the first line, without waiting for more. */
export async function readLine(stream: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) {
    const bytes = Buffer.from(chunk as Uint8Array);
    chunks.push(bytes);
    if (bytes.includes(0x0a)) {
      break;
    }
  }
  return Buffer.concat(chunks);
}
