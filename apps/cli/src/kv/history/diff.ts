import { nodeJson } from "@dt/server/internal";
import type { CliContext } from "../../cli-context.ts";
import { withTreeToRead } from "../../client/connect.ts";
import { formatJson, type OutputFormat } from "../../output.ts";
import { print } from "../../terminal.ts";
import { describeChange, describeRemoval } from "../import-export/import-diff.ts";
import { changesBetween, nodesOf, type NodeChange } from "./tree-changes.ts";
import { readState } from "./tree-state.ts";
import { trimKey } from "../trim-key.ts";
import { SecretGuard, type RevealOptions } from "../secret-guard.ts";

interface DiffOptions extends RevealOptions {
  readonly to?: number;
  readonly output: OutputFormat;
}

/** Prints the changes since a revision. */
export async function diffTree(
  context: CliContext,
  revision: number,
  key: string,
  options: DiffOptions,
): Promise<void> {
  const changes = await withTreeToRead(
    context,
    options,
    async (tree) => {
      const [before, after] = [
        await readState(tree, trimKey(key), revision),
        await readState(tree, trimKey(key), options.to),
      ];
      const found = changesBetween(before, after);
      await new SecretGuard(context, options).check(tree, nodesOf(found));
      return found;
    },
    { isLong: true },
  );
  await print(
    context.terminal.stdout,
    options.output === "json" ? formatJson(changes.map(changeJson)) : describeChanges(changes),
  );
}

export function changeJson({ key, before, after }: NodeChange): object {
  return {
    key,
    before: before === null ? null : nodeJson(key, before),
    after: after === null ? null : nodeJson(key, after),
  };
}

/** Formats one line for a key's old value and one for its new value. */
export function describeChanges(changes: readonly NodeChange[]): string {
  return changes
    .flatMap(({ key, before, after }) => {
      const [old, next] = [before, after].map((node) =>
        node?.kind === "value" ? node.value : null,
      );
      const isChanged = before?.kind === "value" && after?.kind === "value";
      return [
        ...(before === null || isChanged
          ? []
          : [describeRemoval({ key, before: old ?? null, after: null })]),
        ...(after === null
          ? []
          : describeChange({ key, before: isChanged ? (old ?? null) : null, after: next ?? null })),
      ];
    })
    .map((line) => `${line}\n`)
    .join("");
}
