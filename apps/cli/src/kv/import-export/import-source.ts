import { CliError } from "../../cli-error.ts";
import { flattenTree, type StoredNode } from "../../tree/flatten-tree.ts";
import { formatOfFile, readTree, type SourceFormat } from "../../tree/read-tree.ts";
import { startReading } from "../../tree/reading.ts";

export interface SourceOptions {
  /** What the file is written in; by its name without it. */
  readonly format?: SourceFormat;
  readonly mergeKeys?: boolean;
  readonly keySeparator?: string;
}

export interface ImportSource {
  readonly nodes: readonly StoredNode[];
  /** The file holds no document: nothing but blanks and comments. */
  readonly isEmpty: boolean;
  /** What its author has to know. */
  readonly notes: readonly string[];
  /** What a person at a terminal may want to know. */
  readonly hints: readonly string[];
}

const SPREADSHEET = /\.(?:csv|tsv|xlsx?|ods)$/iu;

/** What to store below `prefix` for a file. Everything is checked: throws DT_CLI_TREE with every problem. */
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
    const message = "a spreadsheet holds no tree of keys: save it as YAML, JSON or .properties";
    problems.splice(0, problems.length, { path: "", message });
  }
  if (problems.length > 0) {
    throw new CliError({ code: "DT_CLI_TREE", subject: `${file} cannot be stored`, problems });
  }
  return { nodes, isEmpty, notes, hints };
}
