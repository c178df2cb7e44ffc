// Vitest runs this file before each test file.
import * as fc from "fast-check";
import { RUN_FACTOR, SEED } from "./seed.ts";

fc.configureGlobal({
  seed: SEED,
  numRuns: 100 * RUN_FACTOR,
  // Otherwise a generator stops at about ten items, whatever its `maxLength` is.
  defaultSizeToMaxWhenMaxSpecified: true,
});
