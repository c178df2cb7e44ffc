import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import type { ConfigProblem } from "@dt/cluster";

/** A reference as a21dfb20 read it: everything between the colon and the first brace is the default. */
const EARLIER_REFERENCE = /\$\$\{|\$\{([^}:]*)(?::([^}]*))?\}/gu;

/**
 * a21dfb20 had no shell operators, and read `${ROOT:-state}` as `-state`. Returns a problem if only that reading of the
 * setting `text` has a node's data, because the node would otherwise start empty in `dataDir`.
 */
export function checkEarlierDataDir(
  text: string,
  dataDir: string,
  baseDir: string,
  env: NodeJS.ProcessEnv,
): ConfigProblem[] {
  const expanded = text.replace(EARLIER_REFERENCE, (reference, name?: string, word?: string) =>
    name === undefined ? "${" : env[name] || (word ?? reference),
  );
  const earlier = resolve(baseDir, expanded);
  if (hasData(dataDir) || !hasData(earlier)) {
    return [];
  }
  const message = `is ${dataDir}, which has no data, but an earlier version read this setting as ${earlier}, which has; move that directory, or set dataDir or --data-dir to the path that you want`;
  return [{ path: "dataDir", message }];
}

function hasData(directory: string): boolean {
  return existsSync(join(directory, "identity"));
}
