import type { Logger } from "@dt/raft";
import { inspect } from "node:util";

/** Writes errors to standard error, so that a failing method or a diverged replica is never silent. */
export const DEFAULT_LOGGER: Logger = {
  debug() {},
  info() {},
  warn() {},
  error: (facts, message) =>
    void process.stderr.write(`dt: ${message} ${inspect(facts, { depth: 4 })}\n`),
};
