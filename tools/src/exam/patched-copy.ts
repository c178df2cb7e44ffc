import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type * as Testing from "@dt/raft/testing";
import type { Patch } from "./bug.ts";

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
    const url = pathToFileURL(join(this.#directory, "dist/testing/index.js")).href;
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
    for (const { file, find, replace } of patches) {
      const path = join(this.#directory, "dist/src", file);
      mkdirSync(dirname(path), { recursive: true });
      const text = readFileSync(path, "utf8");
      const count = text.split(find).length - 1;
      if (count !== 1) {
        throw new Error(`expected 1 match in ${file}, but found ${count}: ${find}`);
      }
      writeFileSync(
        path,
        text.replace(find, () => replace),
      );
    }
  }
}
