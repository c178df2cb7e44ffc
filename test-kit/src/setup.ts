// Vitest runs this file before each test file.
import * as fc from "fast-check";
import { RUN_FACTOR, SEED } from "./seed.ts";

fc.configureGlobal({
  seed: SEED,
  numRuns: 100 * RUN_FACTOR,
  // Otherwise a generator stops at about ten items, whatever its `maxLength` is.
  defaultSizeToMaxWhenMaxSpecified: true,
});

// Many tests provoke failures in servers that have no logger. DT_TEST_LOG=1 shows what those print.
if (process.env["DT_TEST_LOG"] === undefined && !Object.hasOwn(process.stderr, "write")) {
  const write = process.stderr.write.bind(process.stderr);
  process.stderr.write = (text: string | Uint8Array, ...others: never[]): boolean =>
    (typeof text === "string" && text.startsWith("dt: ")) || write(text, ...others);
}
