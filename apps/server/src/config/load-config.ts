import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { ServerError, type ConfigProblem } from "@dt/cluster";
import { checkEarlierDataDir } from "./earlier-data-dir.ts";
import { applyOverrides, type Overrides } from "./overrides.ts";
import { resolveConfig } from "./resolve-config.ts";
import type { ServerConfig } from "./server-config.ts";
import { substituteVariables } from "./substitute.ts";
import { errorCodeOf, describeYamlError, messageOf } from "@dt/codec/internal";
import { LineCounter, isNode, parseDocument, visit, type Document, type Node } from "yaml";

/** The YAML library takes quadratic time to expand aliases. */
const MAX_ALIASES = 1000;

/** A parsed configuration file, with the position of each value. */
interface ConfigDocument {
  readonly value: unknown;
  /** Line of the value at a path such as `cluster.members[1].port`; null when it is not in the file. */
  line(path: string): number | null;
}

/** Parses YAML. Reports syntax errors in `problems`, and the value is then null. */
function readDocument(text: string, problems: ConfigProblem[]): ConfigDocument {
  const lines = new LineCounter();
  const document = parseDocument(text, {
    lineCounter: lines,
    prettyErrors: false,
    logLevel: "error",
  });
  for (const error of [...document.errors, ...document.warnings]) {
    const { line, col } = lines.linePos(error.pos[0]);
    problems.push({
      path: "",
      message: `line ${line}, column ${col}: ${describeYamlError(error)}`,
    });
  }
  checkAliases(document, lines, problems);
  return {
    value: problems.length > 0 ? null : valuesOf(document, problems),
    line: (path) => lineOf(document, lines, path),
  };
}

/** An alias must refer to a node that ends before it. */
function checkAliases(document: Document, lines: LineCounter, problems: ConfigProblem[]): void {
  // `Alias.resolve` would search the whole document for each alias.
  const anchors = new Map<string, Node>();
  let aliases = 0;
  visit(document, {
    Value: (_key, node) => {
      if (node.anchor !== undefined) {
        anchors.set(node.anchor, node);
      }
    },
    Alias: (_key, alias, path) => {
      aliases++;
      const node = anchors.get(alias.source);
      if (node === undefined || path.includes(node)) {
        const { line, col } = lines.linePos(alias.range?.[0] ?? 0);
        const what = node === undefined ? "is not defined" : "is circular";
        const message = `line ${line}, column ${col}: the alias ${what}`;
        problems.push({ path: "", message });
      }
    },
  });
  if (aliases > MAX_ALIASES) {
    problems.push({ path: "", message: `the file has more than ${MAX_ALIASES} aliases` });
  }
}

/** The YAML library rejects aliases that expand excessively. */
function valuesOf(document: Document, problems: ConfigProblem[]): unknown {
  try {
    return document.toJS() as unknown;
  } catch (error) {
    problems.push({ path: "", message: messageOf(error) });
    return null;
  }
}

const STEP = /[^.[\]]+/gu;

function lineOf(document: Document, lines: LineCounter, path: string): number | null {
  const steps = path.match(STEP) ?? [];
  const node = document.getIn(steps, true);
  return isNode(node) && node.range ? lines.linePos(node.range[0]).line : null;
}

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
  const document = readDocument(text, problems);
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
  try {
    return readFileSync(file, "utf8");
  } catch (error) {
    const reason = errorCodeOf(error) || String(error);
    throw configError(file, [{ path: "", message: `cannot be read: ${reason}` }], { cause: error });
  }
}

function configError(
  source: string,
  problems: readonly ConfigProblem[],
  options?: ErrorOptions,
): ServerError {
  return new ServerError({ code: "DT_SERVER_CONFIG", source, problems }, options);
}
