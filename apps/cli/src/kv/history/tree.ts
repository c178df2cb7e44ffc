import type { KvNode } from "@dt/kv";
import { nodeJson } from "@dt/server/internal";
import { CliError } from "../../cli-error.ts";
import type { CliContext } from "../../cli-context.ts";
import { withTreeToRead } from "../../client/connect.ts";
import { formatJson, type OutputFormat } from "../../output.ts";
import { print } from "../../terminal.ts";
import { keyName, shortText } from "../node-text.ts";
import { readState } from "./tree-state.ts";
import { trimKey } from "../trim-key.ts";
import { SecretGuard, type RevealOptions } from "../secret-guard.ts";

interface TreeOptions extends RevealOptions {
  readonly rev?: number;
  readonly depth?: number;
  readonly output: OutputFormat;
}

/** Draws a directory as a tree, or prints it as a JSON list in the same order. */
export async function drawTree(
  context: CliContext,
  directory: string,
  { rev, depth = Infinity, ...options }: TreeOptions,
): Promise<void> {
  const key = trimKey(directory);
  const { nodes, shown } = await withTreeToRead(
    context,
    options,
    async (tree) => {
      const state = await readState(tree, key, rev);
      const printed = [...state.nodes].filter(([child]) => depthBelow(key, child) <= depth);
      await new SecretGuard(context, options).check(
        tree,
        printed,
        "lower --depth, or pass --reveal to print them",
      );
      return { nodes: state.nodes, shown: printed };
    },
    { isLong: true },
  );
  if (nodes.size === 0) {
    throw new CliError({ code: "DT_CLI_NOT_FOUND", key });
  }
  const { stdout } = context.terminal;
  if (options.output === "json") {
    await print(stdout, formatJson(shown.map(([child, node]) => nodeJson(child, node))));
    return;
  }
  const children = Map.groupBy(nodes, ([child]) =>
    child.slice(0, Math.max(0, child.lastIndexOf("/"))),
  );
  const lines = [key === "" ? "/" : lineOf(key, nodes.get(key) ?? null, 0)];
  draw(children, key, "", depth, lines);
  await print(stdout, lines.map((line) => `${line}\n`).join(""));
}

function depthBelow(directory: string, key: string): number {
  const names = (text: string): number => (text === "" ? 0 : text.split("/").length);
  return names(key) - names(directory);
}

function draw(
  children: ReadonlyMap<string, readonly [string, KvNode][]>,
  directory: string,
  indent: string,
  depth: number,
  lines: string[],
): void {
  const entries = depth > 0 ? (children.get(directory) ?? []) : [];
  entries.forEach(([key, node], i) => {
    const isLast = i === entries.length - 1;
    lines.push(
      `${indent}${isLast ? "└── " : "├── "}${lineOf(key, node, key.lastIndexOf("/") + 1)}`,
    );
    draw(children, key, `${indent}${isLast ? "    " : "│   "}`, depth - 1, lines);
  });
}

function lineOf(key: string, node: KvNode | null, from: number): string {
  const name = keyName(key.slice(from), node?.kind ?? "directory");
  return node?.kind === "value" ? `${name}: ${shortText(node.value)}` : name;
}
