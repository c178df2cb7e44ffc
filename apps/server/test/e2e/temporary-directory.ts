import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Creates a directory that several tests of a file share. */
export function temporaryDirectory(): { readonly path: string; remove(): void } {
  const path = mkdtempSync(join(tmpdir(), "dt-e2e-"));
  return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
}
