import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type * as Testing from "@dt/raft/testing/internal";
import { applyPatch, type Patch } from "./patch.ts";

/** The root of the built package, which contains `dist/testing/index.js`. */
const PACKAGE = fileURLToPath(new URL("../../", import.meta.resolve("@dt/raft/testing")));

/** A patched copy of the built package in a temporary directory. Call `remove` when done. */
export class PatchedCopy {
  readonly #directory: string;

  /** Throws if a patch no longer applies and must be updated. */
  constructor(patches: readonly Patch[]) {
    this.#directory = mkdtempSync(join(tmpdir(), "dt-exam-"));
    try {
      this.#fill(patches);
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** Loads the copy's simulator, which runs the patched core. */
  async load(): Promise<typeof Testing> {
    const url = pathToFileURL(join(this.#directory, "dist/testing/internal.js")).href;
    return (await import(url)) as typeof Testing;
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #fill(patches: readonly Patch[]): void {
    for (const part of ["dist/src", "dist/testing"]) {
      cpSync(join(PACKAGE, part), join(this.#directory, part), {
        recursive: true,
        filter: (path) => !path.includes(".test.") && !/\.(?:map|d\.ts)$/u.test(path),
      });
    }
    symlinkSync(join(PACKAGE, "node_modules"), join(this.#directory, "node_modules"));
    writeFileSync(join(this.#directory, "package.json"), '{ "type": "module" }\n');
    for (const patch of patches) {
      const path = join(this.#directory, "dist/src", patch.file);
      writeFileSync(path, applyPatch(readFileSync(path, "utf8"), patch));
    }
  }
}
