import { CliError } from "../../cli-error.ts";
import { flattenTree, type StoredNode } from "../../tree/flatten-tree.ts";
import { formatOfFile, readTree, type SourceFormat } from "../../tree/read-tree.ts";
import { startReading } from "../../tree/reading.ts";

export interface SourceOptions {
  /** The file's format. Default: inferred from its name. */
  readonly format?: SourceFormat;
  readonly mergeKeys?: boolean;
  readonly keySeparator?: string;
}

export interface ImportSource {
  readonly nodes: readonly StoredNode[];
  /** The file contains only white space and comments. */
  readonly isEmpty: boolean;
  /** Warnings for the file's author. */
  readonly notes: readonly string[];
  /** Hints that are only shown on a terminal. */
  readonly hints: readonly string[];
}

const SPREADSHEET = /\.(?:csv|tsv|xlsx?|ods)$/iu;

/**
 * Converts a file to the nodes to store below `prefix`. Validates all of it, and throws DT_CLI_TREE with all problems.
 */
export function readSource(
  file: string,
  bytes: Buffer,
  prefix: string,
  { format = formatOfFile(file), ...options }: SourceOptions,
): ImportSource {
  const reading = startReading([], options);
  const { problems, notes, hints } = reading;
  const tree = readTree(bytes, format, reading);
  const isEmpty = tree === undefined;
  const nodes = isEmpty || problems.length > 0 ? [] : flattenTree(tree, prefix, problems);
  if (problems.length > 0 && SPREADSHEET.test(file)) {
    const message = "spreadsheets are not supported: save the file as YAML, JSON or .properties";
    problems.splice(0, problems.length, { path: "", message });
  }
  if (problems.length > 0) {
    throw new CliError({ code: "DT_CLI_TREE", subject: `${file} cannot be stored`, problems });
  }
  return { nodes, isEmpty, notes, hints };
}
