import { nodeJson, type PastEvent, pastEvents } from "@dt/server/internal";
import type { CliContext } from "../../cli-context.ts";
import { withLastingStore } from "../../client/connect.ts";
import { formatJson, formatTable, type OutputFormat } from "../../output.ts";
import { print } from "../../terminal.ts";
import { keyName, valueText } from "../node-text.ts";
import { currentRevision } from "./tree-state.ts";
import { SecretGuard, type RevealOptions } from "../secret-guard.ts";

interface HistoryOptions extends RevealOptions {
  readonly recursive: boolean;
  readonly limit?: number;
  readonly output: OutputFormat;
}

/** Prints the retained history of a key or directory, newest first. */
export async function showHistory(
  context: CliContext,
  key: string,
  options: HistoryOptions,
): Promise<void> {
  const { recursive, limit, output } = options;
  const shown = await withLastingStore(
    context,
    options,
    async (tree) => {
      const past = pastEvents(tree, key, recursive, await currentRevision(tree, key));
      const events = (await Array.fromAsync(past)).toReversed().slice(0, limit);
      await new SecretGuard(context, options).check(
        tree,
        events.map((event) => [event.key, event.node]),
      );
      return events;
    },
    { isRead: true },
  );
  await print(
    context.terminal.stdout,
    output === "json"
      ? formatJson(shown.map(eventJson))
      : formatTable(["revision", "written", "key", "value"], shown.map(eventRow)),
  );
}

function eventJson({ revision, key, node }: PastEvent): object {
  return { revision, ...(node === null ? { key, kind: "deleted" } : nodeJson(key, node)) };
}

function eventRow({ revision, key, node }: PastEvent): (string | number)[] {
  const value = valueText(node);
  const written = node === null ? "" : new Date(node.updatedMs).toISOString();
  return [revision, written, keyName(key, node?.kind ?? "value"), value];
}
