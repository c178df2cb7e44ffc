import { readdir, stat } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import {
  excessOf,
  flattenTree,
  type StoredNode,
  overlay,
  joinDocuments,
  readTrees,
  startReading,
  type Grouping,
  sourceOf,
  type SpringDocument,
  formatOfFile,
  isSettingsFile,
  SOURCE_FORMATS,
  type SourceFormat,
  type Tree,
  type TreeProblem,
} from "@dt/server/internal";
import { CliError, fileError } from "../cli-error.ts";
import { readFiles } from "./input.ts";
import { printable, warn, type Terminal } from "../terminal.ts";

export interface SourceOptions {
  /** The format of every file. Default: inferred from each file's name, or else YAML. */
  readonly format?: SourceFormat;
  /** The encoding of files without a byte order mark. Default: UTF-8. */
  readonly encoding?: string;
  readonly keySeparator?: string;
  readonly normalizeNumbers?: boolean;
  /** See `Reading`. */
  readonly keepsTypes?: boolean;
  /** Reads the hidden env files of a directory even if it has files of other formats. */
  readonly includeHidden?: boolean;
}

const SPREADSHEET = /\.(?:csv|tsv|xlsx?|ods)$/iu;

/**
 * Reads a file, stdin for `-`, or the settings files under a directory, of which later ones in name order win.
 * Returns the nodes to store below `prefix`, or null if there is no document. Prints warnings. Throws DT_CLI_TREE
 * with `subject` and all problems.
 */
export async function readNodes(
  terminal: Terminal,
  path: string,
  prefix: string,
  subject: string,
  options: SourceOptions,
): Promise<StoredNode[] | null> {
  const sources = await readSources(terminal, [path], options);
  const { groups, notes } = groupSources(sources, prefix, subject, options, null);
  printNotes(terminal, notes);
  return groups.get("") ?? null;
}

/** The files at some paths. A later file overrides an earlier one, and those of a directory are in name order. */
export interface Sources {
  readonly paths: readonly string[];
  readonly files: ReadonlyMap<string, Uint8Array>;
}

export function printNotes({ stderr }: Terminal, notes: readonly string[]): void {
  notes.forEach((text) => warn(stderr, `dt: ${printable(text)}\n`));
}

/** Reads each path: a file, stdin for `-`, or the settings files under a directory. Warns of the files that it skips. */
export async function readSources(
  terminal: Terminal,
  paths: readonly string[],
  options: SourceOptions,
): Promise<Sources> {
  const names: string[] = [];
  for (const path of paths) {
    names.push(...(await selectFiles(terminal, path, options)));
  }
  // A file that is given twice counts at its last position.
  const ordered = [...new Set(names.toReversed())].toReversed();
  return { paths, files: await readFiles(terminal, ordered) };
}

async function selectFiles(
  terminal: Terminal,
  path: string,
  options: SourceOptions,
): Promise<string[]> {
  const note = (text: string): void => printNotes(terminal, [text]);
  const skipped: string[] = [];
  const found = path === "-" ? [path] : await listFiles(terminal.cwd, path, skipped);
  // A file such as .env.local next to the documents usually holds the secrets of one developer.
  const takesHidden =
    options.includeHidden === true ||
    found.every((file) => file === path || formatOfFile(file) === "env");
  const hidden = takesHidden ? [] : found.filter((file) => basename(file).startsWith("."));
  if (hidden.length > 0) {
    note(`skipped hidden files: ${hidden.join(", ")}; pass --include-hidden to read them`);
  }
  if (skipped.length > 0) {
    note(`skipped, because the names are not those of settings files: ${skipped.join(", ")}`);
  }
  return found.filter((each) => !hidden.includes(each));
}

/** Merges the documents of each application and profile separately. Without `grouping`, all are in the group "". Throws like `readNodes`. */
export function groupSources(
  { paths, files }: Sources,
  prefix: string,
  subject: string,
  options: SourceOptions,
  grouping: Grouping | null,
): {
  readonly groups: Map<string, StoredNode[]>;
  readonly documents: SpringDocument[];
  readonly notes: string[];
  /** No file has a document. */
  readonly isEmpty: boolean;
} {
  const notes: string[] = [];
  const problems: TreeProblem[] = [];
  const replaced: string[] = [];
  const all: SpringDocument[] = [];
  const joined = new Map<string, { readonly file: string; readonly tree: Tree }[]>();
  const assign = grouping?.([...files.keys()]);
  let isEmpty = true;
  for (const [file, bytes] of files) {
    const reading = startReading([], { encoding: "utf-8", ...options });
    const format = options.format ?? formatOfFile(file);
    const documents = readTrees(bytes, format ?? "yaml", reading, assign !== undefined);
    isEmpty &&= documents.length === 0;
    if (format === null && reading.problems.length > 0) {
      reading.problems.unshift({ path: "", message: adviceFor(file) });
    }
    const assigned =
      assign?.(file, documents, reading) ??
      documents.map((tree) => ({ file, application: "", profile: "", fileProfile: "", tree }));
    all.push(...assigned);
    for (const [group, members] of Map.groupBy(assigned, sourceOf)) {
      const trees = members.map((each) => each.tree);
      joined.getOrInsert(group, []).push({ file, tree: joinDocuments(trees, reading) ?? null });
    }
    for (const problem of reading.problems) {
      problems.push(
        paths.length === 1 && file === paths[0]
          ? problem
          : { ...problem, path: join(file, problem.path) },
      );
    }
    reading.notes.forEach((text) => notes.push(`${file}: ${text}`));
  }
  const groups = new Map(
    [...(problems.length > 0 ? [] : joined)].map(([group, layers]) => {
      const tree = overlay(
        layers.map((each) => each.tree),
        (key, index) => replaced.push(`${key} (${layers[index]?.file})`),
      );
      const excess = excessOf([tree], options.keepsTypes === true);
      if (excess !== null) {
        problems.push({ path: "", message: excess });
      }
      return [group, excess === null ? flattenTree(tree, prefix, problems) : []];
    }),
  );
  if (problems.length > 0) {
    throw new CliError({ code: "DT_CLI_TREE", subject, problems });
  }
  if (replaced.length > 0) {
    notes.push(
      `several documents define these keys, and the last one wins: ${replaced.join(", ")}`,
    );
  }
  return { groups, documents: all, notes, isEmpty };
}

function adviceFor(file: string): string {
  return SPREADSHEET.test(file)
    ? "spreadsheets are not supported: save the file as YAML, JSON, TOML or .properties"
    : `the input was read as YAML; for another format, pass --format ${SOURCE_FORMATS.slice(1).join("|")}`;
}

/** Lists the path itself or the settings files under it. Adds other files to `skipped`, unless they are hidden and unrelated. */
async function listFiles(cwd: string, path: string, skipped: string[]): Promise<string[]> {
  const isDirectory = async (name: string): Promise<boolean> =>
    (await stat(resolve(cwd, name))).isDirectory();
  try {
    if (!(await isDirectory(path))) {
      return [path];
    }
    const files: string[] = [];
    for (const entry of (await readdir(resolve(cwd, path))).toSorted()) {
      const name = join(path, entry);
      const isHidden = entry.startsWith(".");
      if (isHidden && formatOfFile(entry) === null) {
        continue;
      }
      if (await isDirectory(name)) {
        files.push(...(isHidden ? [] : await listFiles(cwd, name, skipped)));
      } else {
        (isSettingsFile(entry) ? files : skipped).push(name);
      }
    }
    return files;
  } catch (error) {
    throw error instanceof CliError ? error : fileError(path, error);
  }
}
