// Vitest runs this file before each test file.
import { statSync } from "node:fs";
import fc from "fast-check";
import { RUN_FACTOR, SEED } from "./seed.ts";

fc.configureGlobal({
  seed: SEED,
  numRuns: 100 * RUN_FACTOR,
  // Otherwise a generator stops at about ten items, whatever its `maxLength` is.
  defaultSizeToMaxWhenMaxSpecified: true,
});

// Node 22.12 resolves no symlink in an import while its last `stat` was that of a socket. The previous test file may have ended that way.
statSync(".");
