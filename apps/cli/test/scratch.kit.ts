import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, onTestFinished } from "vitest";

/** Creates a directory that is removed when the current test ends. */
export function scratchDirectory(): string {
  return createDirectory(onTestFinished);
}

/** Creates a directory for all tests of a file. It is removed after the hooks that are added later. */
export function sharedDirectory(): string {
  return createDirectory(afterAll);
}

function createDirectory(onEnd: (cleanUp: () => void) => void): string {
  const directory = mkdtempDisposableSync(join(tmpdir(), "dt-cli-"));
  onEnd(() => directory.remove());
  return directory.path;
}
