import { chmod, readFile, realpath, rm, stat } from "node:fs/promises";
import { resolve } from "node:path";
import { errorCodeOf, unlessMissing } from "@dt/codec/internal";
import { propertyOf, replaceFile, toDocument } from "@dt/kv/internal";
import {
  isFlat,
  RELEASE_FORMATS,
  writeRelease,
  type ReleaseFormat,
  formatOfFile,
} from "@dt/server/internal";
import { CliError, fileError, usageError } from "../../cli-error.ts";
import { trimKey } from "../../kv/trim-key.ts";
import type { LoadedRelease } from "./follow-release.ts";

export interface FileOptions {
  readonly out?: string;
  readonly format?: ReleaseFormat;
  /** Writes only the value of this key. */
  readonly key?: string;
  readonly prefix: string;
  readonly mode: number;
}

/** Returns the value of `--key`, or else the release in a format. */
export async function contentOf(
  { release, values, schema }: LoadedRelease,
  { key, format = "yaml", prefix }: FileOptions,
): Promise<Buffer> {
  if (key === undefined) {
    return Buffer.from(await writeRelease(values, schema, { format, prefix }));
  }
  const name = trimKey(key);
  const [, respelled] =
    values.entries().find(([each]) => propertyOf(each) === propertyOf(name)) ?? [];
  const stored = values.get(name) ?? respelled;
  if (!(stored instanceof Buffer)) {
    throw new CliError({
      code: "DT_CLI_NOT_FOUND",
      key: `${key} in release ${release}`,
      kind: "setting",
    });
  }
  // A string that looks like another type is stored with quotes.
  const { value } = (await toDocument(new Map([["value", stored]]))) as { value: unknown };
  return typeof value === "string" ? Buffer.from(value) : stored;
}

/** The file at `--out`. */
export class ReleaseFile {
  readonly format: ReleaseFormat;
  readonly #path: string;
  readonly #options: FileOptions;

  constructor(cwd: string, out: string, options: FileOptions) {
    const format =
      options.format ?? formatOfFile(out) ?? (options.key === undefined ? null : "yaml");
    if (format === null) {
      throw usageError(
        `the name ${out} implies no format: pass --format ${RELEASE_FORMATS.join("|")}`,
      );
    }
    this.format = format;
    this.#path = resolve(cwd, out);
    this.#options = options;
  }

  /** See `InstanceReport`. */
  get formats(): string[] {
    return this.#options.key === undefined && isFlat(this.format) ? [this.format] : [];
  }

  /** Returns a function that restores the previous content, or null if the content is unchanged. */
  async write(loaded: LoadedRelease): Promise<(() => Promise<void>) | null> {
    const { mode } = this.#options;
    const content = await contentOf(loaded, { ...this.#options, format: this.format });
    try {
      const found = await findFile(this.#path);
      const path = found ?? this.#path;
      const before = found === null ? null : await readFile(path);
      if (before?.equals(content) === true) {
        // Only the owner of a file may set its mode.
        await chmod(path, mode).catch((error: unknown) =>
          errorCodeOf(error) === "EPERM" ? null : Promise.reject(error),
        );
        return null;
      }
      await replaceFile(path, content, mode);
      return () => (before === null ? rm(path, { force: true }) : replaceFile(path, before, mode));
    } catch (error) {
      throw fileError(this.#path, error);
    }
  }
}

/** Follows symbolic links. Returns null if the file does not exist. */
function findFile(path: string): Promise<string | null> {
  return unlessMissing(async () => {
    if (!(await stat(path)).isFile()) {
      throw new Error("not a regular file");
    }
    return realpath(path);
  });
}
