import type { Logger } from "@dt/raft";
import { inspect } from "node:util";

function print(facts: object, message: string): void {
  process.stderr.write(`dt: ${message} ${inspect(facts, { depth: 4 })}\n`);
}

/** Writes warnings and errors to standard error, so that a failing method or a rejected node is never silent. */
export const DEFAULT_LOGGER: Logger = { debug() {}, info() {}, warn: print, error: print };
