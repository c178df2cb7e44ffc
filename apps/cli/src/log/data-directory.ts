import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { CliError } from "../cli-error.ts";

const MARK = "identity";

/** Resolves a data directory: the given one, or its `data` subdirectory, which is the layout of `dt dev`. */
export function findDataDirectory(cwd: string, name: string): string {
  const candidates = [resolve(cwd, name), resolve(cwd, name, "data")];
  const found = candidates.find((directory) => existsSync(join(directory, MARK)));
  if (found === undefined) {
    throw new CliError({ code: "DT_CLI_NO_DATA", directory: name });
  }
  return found;
}
