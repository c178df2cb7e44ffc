import { createHash } from "node:crypto";

/** The lower half of the command range is left for explicitly chosen numbers. */
export const FIRST_METHOD_COMMAND = 0x8000;
export const METHOD_BITS = 0x7fff;

/**
 * Distinguishes methods that have the same command: the first 30 bits of the SHA-256 of "package.Service/Method" in UTF-8.
 * That is a small integer in V8. It is never 0, which means that a request has no id.
 */
export function methodId(name: string): number {
  return createHash("sha256").update(name).digest().readUInt32BE(0) >>> 2 || 1;
}
