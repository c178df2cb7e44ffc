import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";

/** Options for `test` or `describe`. The summary of a run lists each skipped test with its reason. */
export interface Requirement {
  readonly skip: boolean;
  readonly meta: { readonly skipReason: string };
}

declare module "vitest" {
  interface TaskMeta {
    skipReason?: string;
  }
}

/** Skips the test or suite unless `isMet`. `what` completes the reason "needs ...". */
export function needs(what: string, isMet: boolean): Requirement {
  return { skip: !isMet, meta: { skipReason: `needs ${what}` } };
}

/** Skips the test or suite if one of the programs is not on the PATH. */
export function needsPrograms(...programs: readonly string[]): Requirement {
  const missing = programs.filter((program) => findProgram(program) === null);
  return needs(missing.join(", "), missing.length === 0);
}

/** Skips the test or suite on other platforms. */
export const NEEDS_LINUX: Requirement = needs("Linux", process.platform === "linux");

/** Skips the test or suite unless `.ci/run --full` runs it, or `DT_FULL` is 1. */
export const NEEDS_FULL: Requirement = needs("--full", process.env["DT_FULL"] === "1");

/** Returns the path of a program on the PATH, or null. */
export function findProgram(program: string): string | null {
  const paths = (process.env["PATH"] ?? "").split(delimiter).map((path) => join(path, program));
  return paths.find(isExecutable) ?? null;
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
