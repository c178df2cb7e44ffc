import { dirname, resolve } from "node:path";
import { ServerError, type ConfigProblem } from "@dt/cluster";
import { errorCodeOf, messageOf } from "@dt/codec/internal";
import { decodeText } from "../documents/text/decode-text.ts";
import { readLimitedFile } from "../documents/input-limits.ts";
import { startReading } from "../documents/reading.ts";
import { readConfigDocument, type ConfigDocument } from "./config-document.ts";
import { checkEarlierDataDir } from "./earlier-data-dir.ts";
import { applyOverrides, type Overrides } from "./overrides.ts";
import { resolveConfig } from "./resolve-config.ts";
import type { ServerConfig } from "./server-config.ts";
import { substituteVariables } from "./substitute.ts";

export interface ConfigSource {
  readonly file: string;
  readonly flags?: Overrides;
  readonly env?: NodeJS.ProcessEnv;
}

/**
 * Reads a configuration file, substitutes `${VARIABLE:default}`, applies overrides from the environment and
 * the flags, validates it and fills in defaults. Throws DT_SERVER_CONFIG with all problems.
 */
export function loadConfig(source: ConfigSource): ServerConfig {
  const file = resolve(source.file);
  return parseConfig(readText(file), file, source.flags ?? {}, source.env ?? {});
}

/** Like `loadConfig`, for a string. `file` is used in messages and to resolve a relative `dataDir`. */
export function parseConfig(
  text: string,
  file: string,
  flags: Overrides = {},
  env: NodeJS.ProcessEnv = {},
): ServerConfig {
  const problems: ConfigProblem[] = [];
  const document = readConfigDocument(text, problems);
  if (problems.length > 0) {
    throw configError(file, problems);
  }
  const substituted = substituteVariables(document.value, env, problems);
  const { value, origins } = applyOverrides(substituted, flags, env, problems);
  const config = resolveConfig(value, dirname(file), problems);
  if (config !== null && !origins.has("dataDir")) {
    const { dataDir } = document.value as { readonly dataDir: string };
    problems.push(...checkEarlierDataDir(dataDir, config.dataDir, dirname(file), env));
  }
  if (config === null || problems.length > 0) {
    throw configError(
      file,
      problems.map((problem) => locate(problem, origins, document)),
    );
  }
  return config;
}

/** Adds the value's origin to a problem: a line of the file, or the overriding flag or variable. */
function locate(
  problem: ConfigProblem,
  origins: ReadonlyMap<string, string>,
  document: ConfigDocument,
): ConfigProblem {
  const { path, message } = problem;
  const origin = origins.get(path);
  if (origin !== undefined) {
    return { path, message: `${message} (from ${origin})` };
  }
  const at = document.line(path);
  return at === null ? problem : { path, message: `${message} (line ${at})` };
}

function readText(file: string): string {
  let bytes: Buffer;
  try {
    bytes = readLimitedFile(file);
  } catch (error) {
    const reason = errorCodeOf(error) || messageOf(error);
    throw configError(file, [{ path: "", message: `cannot be read: ${reason}` }], { cause: error });
  }
  const problems: ConfigProblem[] = [];
  const text = decodeText(bytes, startReading(problems));
  if (text === null) {
    throw configError(file, problems);
  }
  return text;
}

function configError(
  source: string,
  problems: readonly ConfigProblem[],
  options?: ErrorOptions,
): ServerError {
  return new ServerError({ code: "DT_SERVER_CONFIG", source, problems }, options);
}
