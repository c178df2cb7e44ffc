import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** Registers a cleanup. Cleanups run in reverse order. */
export type AtEnd = (cleanUp: () => void | Promise<void>) => void;

/** Creates a directory that is removed when the test ends. Pass `afterAll` to share it among the tests of a file. */
export function scratchDirectory(atEnd: AtEnd = onTestFinished): string {
  const directory = mkdtempSync(join(tmpdir(), "dt-test-"));
  atEnd(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
