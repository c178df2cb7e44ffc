import { KvError, type KvEvent } from "@dt/kv";
import { type Store, type StoreWatch, nodeJson } from "@dt/server/internal";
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

interface PastEvent extends KvEvent {
  readonly revision: number;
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
      const events = (await readHistory(tree, key, recursive)).toReversed().slice(0, limit);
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

async function readHistory(tree: Store, key: string, recursive: boolean): Promise<PastEvent[]> {
  const last = await currentRevision(tree, key);
  const events: PastEvent[] = [];
  const watch = await watchFromBegin(tree, key, recursive);
  try {
    for await (const { revision, events: written } of watch) {
      if (revision <= last) {
        // No spread: a deleted directory may have more keys than a call accepts arguments.
        written.forEach((event) => events.push({ ...event, revision }));
      }
      // A bookmark arrives once the watch has caught up.
      if (revision >= last) {
        break;
      }
    }
  } finally {
    watch.close();
  }
  return events;
}

async function watchFromBegin(tree: Store, key: string, recursive: boolean): Promise<StoreWatch> {
  for (let from = 1; ;) {
    try {
      return await tree.watch(key, { recursive, from, bookmarks: true });
    } catch (error) {
      const { oldestRevision = 0 } =
        error instanceof KvError ? { oldestRevision: 0, ...error.fault } : {};
      if (oldestRevision <= from) {
        throw error;
      }
      from = oldestRevision;
    }
  }
}

function eventJson({ revision, key, node }: PastEvent): object {
  return { revision, ...(node === null ? { key, kind: "deleted" } : nodeJson(key, node)) };
}

function eventRow({ revision, key, node }: PastEvent): (string | number)[] {
  const value = valueText(node);
  const written = node === null ? "" : new Date(node.updatedMs).toISOString();
  return [revision, written, keyName(key, node?.kind ?? "value"), value];
}
