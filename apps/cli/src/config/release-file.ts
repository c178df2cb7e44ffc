import { randomBytes } from "node:crypto";
import { chmod, readFile, realpath, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { errorCodeOf } from "@dt/codec/internal";
import { RELEASE_FORMATS, writeRelease, type ReleaseFormat } from "@dt/server/internal";
import { fileError, usageError } from "../cli-error.ts";
import { formatOfFile } from "../tree/source-format.ts";
import type { LoadedRelease } from "./follow-release.ts";

export interface FileOptions {
  readonly out?: string;
  readonly format?: ReleaseFormat;
  readonly prefix: string;
  readonly mode: number;
}

/** The file at `--out`. Readers see either its old or its new content. */
export class ReleaseFile {
  readonly format: ReleaseFormat;
  readonly #path: string;
  readonly #options: FileOptions;

  constructor(cwd: string, out: string, options: FileOptions) {
    const format = options.format ?? formatOfFile(out);
    if (format === null) {
      throw usageError(
        `the name ${out} implies no format: pass --format ${RELEASE_FORMATS.join("|")}`,
      );
    }
    this.format = format;
    this.#path = resolve(cwd, out);
    this.#options = options;
  }

  /** Returns a function that restores the previous content, or null if the content is unchanged. */
  async write({ values, schema }: LoadedRelease): Promise<(() => Promise<void>) | null> {
    const { prefix, mode } = this.#options;
    const content = Buffer.from(
      await writeRelease(values, schema, { format: this.format, prefix }),
    );
    try {
      const found = await findFile(this.#path);
      const path = found ?? this.#path;
      const before = found === null ? null : await readFile(path);
      if (before?.equals(content) === true) {
        await chmod(path, mode);
        return null;
      }
      await replace(path, content, mode);
      return () => (before === null ? rm(path, { force: true }) : replace(path, before, mode));
    } catch (error) {
      throw fileError(this.#path, error);
    }
  }
}

/** Follows symbolic links. Returns null if the file does not exist. */
async function findFile(path: string): Promise<string | null> {
  try {
    if (!(await stat(path)).isFile()) {
      throw new Error("not a regular file");
    }
    return await realpath(path);
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT") {
      return null;
    }
    throw error;
  }
}

async function replace(path: string, content: Buffer, mode: number): Promise<void> {
  // The name is hidden from programs that load a whole directory.
  const next = join(dirname(path), `.${basename(path)}.${randomBytes(6).toString("hex")}`);
  try {
    await writeFile(next, content, { flag: "wx", mode: 0o600, flush: true });
    await chmod(next, mode);
    await rename(next, path);
  } finally {
    await rm(next, { force: true });
  }
}
