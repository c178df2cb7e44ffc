import type { TreeProblem } from "./tree.ts";

/** Converts a stack overflow or an oversized string to a problem. Rethrows any other error. */
export function tooDeep(error: unknown): TreeProblem {
  if (error instanceof RangeError) {
    return { path: "", message: "the document is nested too deeply or is too long" };
  }
  throw error;
}
