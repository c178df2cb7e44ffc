import { readdir, readFile, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { StoredValues } from "@dt/kv";
import { CliError, fileError } from "../cli-error.ts";
import { print, type Terminal } from "../terminal.ts";
import { flattenTree } from "../tree/flatten-tree.ts";
import { overlay } from "../tree/overlay.ts";
import { formatOfFile, readTree } from "../tree/read-tree.ts";
import { startReading } from "../tree/reading.ts";
import type { Tree, TreeProblem } from "../tree/tree.ts";

const DOCUMENT = /\.(?:ya?ml|json)$/iu;

/**
 * Reads one document, or merges all documents under a directory in name order, so that later ones
 * win. Skips hidden files. Throws DT_CLI_TREE with all problems.
 */
export async function readDocuments(terminal: Terminal, path: string): Promise<StoredValues> {
  const files = await listDocuments(resolve(terminal.cwd, path), path);
  const problems: TreeProblem[] = [];
  const replaced: string[] = [];
  let joined: Tree | undefined;
  for (const file of files) {
    const reading = startReading();
    const tree = readTree(await read(terminal, file), formatOfFile(file), reading);
    problems.push(
      ...reading.problems.map((problem) => ({ ...problem, path: join(file, problem.path) })),
    );
    for (const note of reading.notes) {
      await print(terminal.stderr, `dt: ${file}: ${note}\n`);
    }
    if (joined === undefined || tree === undefined) {
      joined ??= tree;
    } else {
      joined = overlay(joined, tree, (key) => replaced.push(`${key} (${file})`));
    }
  }
  if (joined === undefined && problems.length === 0) {
    problems.push({ path: "", message: "no documents found" });
  }
  const nodes = joined === undefined ? [] : flattenTree(joined, "", problems);
  if (problems.length > 0) {
    throw new CliError({ code: "DT_CLI_TREE", subject: `${path} cannot be published`, problems });
  }
  if (replaced.length > 0) {
    const text = `several documents define these keys, and the last one wins: ${replaced.join(", ")}`;
    await print(terminal.stderr, `dt: ${text}\n`);
  }
  return new Map(
    nodes.map((node) => [node.key, node.kind === "value" ? Buffer.from(node.value) : null]),
  );
}

/** Lists the path itself or the documents under it, by the names to use in messages. */
async function listDocuments(directory: string, name: string): Promise<string[]> {
  try {
    if (!(await stat(directory)).isDirectory()) {
      return [name];
    }
    const files: string[] = [];
    for (const entry of (await readdir(directory)).toSorted()) {
      const isShown = !entry.startsWith(".");
      const path = join(directory, entry);
      if (isShown && (DOCUMENT.test(entry) || (await stat(path)).isDirectory())) {
        files.push(...(await listDocuments(path, join(name, entry))));
      }
    }
    return files;
  } catch (error) {
    throw error instanceof CliError ? error : fileError(name, error);
  }
}

async function read({ cwd }: Terminal, file: string): Promise<Buffer> {
  try {
    return await readFile(resolve(cwd, file));
  } catch (error) {
    throw fileError(file, error);
  }
}
