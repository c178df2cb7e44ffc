import type { KvEntry, KvKey, ListOptions, KvPage } from "@dt/kv";
import { type Store, nodeJson } from "@dt/server/internal";
import { CliError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { withStore } from "../client/connect.ts";
import { formatJson, formatTable, type OutputFormat, printOutput } from "../output.ts";
import { print } from "../terminal.ts";
import { listPages } from "./list-pages.ts";
import { keyName, NODE_HEAD, nodeRow } from "./node-text.ts";
import { SecretGuard, type RevealOptions } from "./secret-guard.ts";

interface ListCommandOptions extends RevealOptions {
  readonly recursive: boolean;
  readonly keysOnly: boolean;
  readonly limit?: number;
  readonly output: OutputFormat;
}

export async function listKeys(
  context: CliContext,
  directory: string,
  options: ListCommandOptions,
): Promise<void> {
  const { recursive, limit, output } = options;
  const request: ListOptions = { recursive, ...(limit === undefined ? {} : { limit }) };
  const listAll = <T extends KvKey | KvEntry>(
    read: (tree: Store, page: ListOptions) => Promise<KvPage<T>>,
  ): Promise<T[]> => {
    const collect = async (tree: Store): Promise<T[]> => {
      const entries: T[] = [];
      for await (const page of listPages((next) => read(tree, next), request)) {
        entries.push(...page.entries);
      }
      const nodes = entries.map(
        (entry: KvKey | KvEntry) => [entry.key, "node" in entry ? entry.node : null] as const,
      );
      await new SecretGuard(context, options).check(
        tree,
        nodes,
        "pass --keys-only, or --reveal to print them",
      );
      return entries;
    };
    return withStore(context, options, collect, { isLong: true, isRead: true });
  };
  let count = 0;
  // Raw output has only the keys.
  if (options.keysOnly || output === "raw") {
    const keys = await listAll((tree, page) => tree.listKeys(directory, page));
    count = keys.length;
    await printOutput(context, options, keys, () => formatKeys(keys));
  } else {
    const entries = await listAll((tree, page) => tree.list(directory, page));
    const text =
      output === "json"
        ? formatJson(entries.map(({ key, node }) => nodeJson(key, node)))
        : formatTable(NODE_HEAD, entries.map(nodeRow));
    count = entries.length;
    await print(context.terminal.stdout, text);
  }
  if (count === 0) {
    throw new CliError({ code: "DT_CLI_NOT_FOUND", key: directory });
  }
}

function formatKeys(keys: readonly KvKey[]): string {
  return keys.map(({ key, kind }) => `${keyName(key, kind)}\n`).join("");
}
