import { chmod, mkdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { KvClient, KvNode } from "@dt/kv";
import { leafOf } from "@dt/kv/internal";
import {
  buildTree,
  countLeaves,
  type Tree,
  type TreeProblem,
  writeTree,
  type TreeFormat,
} from "@dt/server/internal";
import { CliError, fileError } from "../../cli-error.ts";
import type { CliContext } from "../../cli-context.ts";
import { withTreeToRead } from "../../client/connect.ts";
import { formatJson, type OutputFormat } from "../../output.ts";
import { startProgress, type Progress } from "../../progress.ts";
import { print } from "../../terminal.ts";
import { hasLeasedParent, leasedKeys, warnOfLeased } from "../leased-keys.ts";
import { listPages } from "../list-pages.ts";
import { trimKey } from "../trim-key.ts";
import { SecretGuard, type RevealOptions } from "../secret-guard.ts";

interface ExportOptions extends RevealOptions {
  readonly prefix: string;
  readonly format?: TreeFormat;
  readonly includeLeased: boolean;
  readonly output: OutputFormat;
}

const STDOUT = "-";
/** Attempts to read all pages at one revision. */
const ATTEMPTS = 5;

export async function exportTree(
  context: CliContext,
  directory: string,
  options: ExportOptions,
): Promise<void> {
  const { terminal } = context;
  const isJson = options.output === "json";
  const { format = isJson ? "json" : "yaml" } = options;
  const prefix = trimKey(options.prefix);
  const problems: TreeProblem[] = [];
  const { tree, isOneRevision, leased } = await withTreeToRead(
    context,
    options,
    async (store) => {
      const read = await readStore(
        store,
        prefix,
        problems,
        (total) => startProgress(terminal.stderr, "export", total),
        options.includeLeased,
      );
      if (directory === STDOUT) {
        await new SecretGuard(context, options).check(
          store,
          read.nodes,
          "export to a directory, or pass --reveal to print them",
        );
      }
      return read;
    },
    { isLong: true },
  );
  const text = writeTree(tree, format, problems);
  if (problems.length > 0) {
    const subject = `${prefix === "" ? "the tree" : prefix} cannot be written as ${format}`;
    throw new CliError({ code: "DT_CLI_TREE", subject, problems });
  }
  warnOfLeased(terminal, leased);
  if (!isOneRevision) {
    await print(
      terminal.stderr,
      "dt: the tree was modified during the export, so the document mixes revisions\n",
    );
  }
  if (directory === STDOUT) {
    await print(terminal.stdout, text);
    return;
  }
  const file = await save(resolve(terminal.cwd, directory), `tree.${format}`, text);
  const leaves = countLeaves(tree);
  const result = isJson ? formatJson({ file, leaves }) : `${leaves} leaves written to ${file}\n`;
  await print(terminal.stdout, result);
}

interface ReadTree {
  readonly tree: Tree;
  /** What was read, by key. */
  readonly nodes: ReadonlyMap<string, KvNode>;
  /** The keys that were left out because they belong to a lease. */
  readonly leased: readonly string[];
  /** False if, in every attempt, the first page's revision was compacted before the last page was read. */
  readonly isOneRevision: boolean;
}

/** Rejects with DT_CLI_NOT_FOUND if the prefix does not exist, or is deleted before it is listed. */
export async function readStore(
  store: KvClient,
  prefix: string,
  problems: TreeProblem[],
  start: (total: number) => Progress,
  includesLeased: boolean = false,
): Promise<ReadTree> {
  const root = await store.get(prefix);
  if (root === null) {
    throw new CliError({ code: "DT_CLI_NOT_FOUND", key: prefix });
  }
  if (!includesLeased && (root.lease !== undefined || (await hasLeasedParent(store, prefix)))) {
    problems.push({
      path: prefix,
      message:
        "the key belongs to a lease, and a document cannot hold leases; pass --include-leased to export its value",
    });
    return { tree: null, nodes: new Map(), leased: [], isOneRevision: true };
  }
  if (root.kind === "value") {
    return {
      tree: leafOf(root.value),
      nodes: new Map([[prefix, root]]),
      leased: [],
      isOneRevision: true,
    };
  }
  for (let attempt = 1; ; attempt++) {
    const { nodes, isOneRevision } = await listAll(store, prefix, start);
    if (nodes.size === 0 && (await store.get(prefix)) === null) {
      throw new CliError({ code: "DT_CLI_NOT_FOUND", key: prefix });
    }
    if (isOneRevision || attempt === ATTEMPTS) {
      const leased = includesLeased ? new Set<string>() : leasedKeys(nodes);
      const permanent = [...nodes]
        .filter(([key]) => !leased.has(key))
        .map(([key, node]) => ({ key, value: node.kind === "value" ? node.value : null }));
      return {
        tree: buildTree(permanent, prefix, problems),
        nodes,
        leased: [...leased],
        isOneRevision,
      };
    }
  }
}

async function listAll(
  store: KvClient,
  prefix: string,
  start: (total: number) => Progress,
): Promise<{ readonly nodes: Map<string, KvNode>; readonly isOneRevision: boolean }> {
  const { count } = await store.count(prefix, { recursive: true });
  const progress = start(count);
  const nodes = new Map<string, KvNode>();
  const revisions = new Set<number>();
  try {
    const pages = listPages((options) => store.list(prefix, options), { recursive: true });
    for await (const { entries, revision } of pages) {
      revisions.add(revision);
      for (const { key, node } of entries) {
        nodes.set(key, node);
      }
      progress.advance(entries.length);
    }
  } finally {
    progress.stop();
  }
  return { nodes, isOneRevision: revisions.size <= 1 };
}

/** Writes the file atomically. Any value may be a secret, so a new file is private. A replaced file keeps its permissions. */
async function save(directory: string, name: string, text: string): Promise<string> {
  const file = join(directory, name);
  const temporary = `${file}.tmp`;
  try {
    await mkdir(directory, { recursive: true });
    const before = await stat(file).catch(() => null);
    // A file from an interrupted export would keep its own permissions.
    await rm(temporary, { force: true });
    await writeFile(temporary, text, { mode: 0o600, flag: "wx" });
    if (before !== null) {
      await chmod(temporary, before.mode);
    }
    await rename(temporary, file);
  } catch (error) {
    throw fileError(file, error);
  }
  return file;
}
