// Child processes of tests also import this file, so it must not load vitest or fast-check.
export { compactLogs, moveAndElect, SOON_COMPACTED } from "./aging.ts";
export { GO_ENV } from "./go.ts";
export { measure, measureLoop, print, printEnvironment } from "./measure.ts";
export {
  findProgram,
  needs,
  NEEDS_FULL,
  NEEDS_LINUX,
  needsPrograms,
  type Requirement,
} from "./needs.ts";
export { findPython, runPython } from "./python.ts";
export { RELEASES } from "./releases.ts";
export { RUN_FACTOR, SEED, seededIntegers } from "./seed.ts";
export { QUICK, STEADY, type Timing } from "./timing.ts";
export { TIMEOUT_MS, until } from "./until.ts";
