import type { KvChange, KvEvent, WatchOptions } from "@dt/kv";
import { nodeJson } from "@dt/server/internal";
import type { CliContext } from "../cli-context.ts";
import { withLastingStore } from "../client/connect.ts";
import { StopSignal } from "../signals/stop-signal.ts";
import type { OutputFormat } from "../output.ts";
import { print } from "../terminal.ts";
import { keyName, valueText } from "./node-text.ts";
import { SecretGuard, type RevealOptions } from "./secret-guard.ts";

interface WatchCommandOptions extends RevealOptions, Omit<WatchOptions, "signal" | "timeoutMs"> {
  readonly limit?: number;
  readonly output: OutputFormat;
}

/** Prints changes until it is stopped or reaches the limit. */
export async function watchKey(
  context: CliContext,
  key: string,
  options: WatchCommandOptions,
): Promise<void> {
  const {
    from,
    initial,
    latest,
    limit = Infinity,
    only,
    output,
    prefix,
    previous,
    recursive,
  } = options;
  await withLastingStore(
    context,
    options,
    async (tree) => {
      const request = { from, initial, latest, only, prefix, previous, recursive };
      const watch = await tree.watch(key, request);
      using stop = new StopSignal();
      stop.signal.addEventListener("abort", () => watch.close());
      let left = limit;
      const guard = new SecretGuard(context, options);
      for await (const change of watch) {
        await guard.check(
          tree,
          change.events.flatMap(
            (event) =>
              [
                [event.key, event.node],
                [event.key, output === "json" ? event.previous : null],
              ] as const,
          ),
        );
        await print(context.terminal.stdout, textOf(change, output));
        left--;
        if (left === 0) {
          break;
        }
      }
    },
    { isRead: true },
  );
}

/** Formats one line for each event. JSON has one line for each change, because its events belong together. */
function textOf({ events, kind, revision }: KvChange, output: OutputFormat): string | Buffer {
  if (output === "json") {
    return `${JSON.stringify({ kind, revision, events: events.map(eventJson) })}\n`;
  }
  return output === "raw"
    ? Buffer.concat(events.flatMap(valueLine))
    : events.map((event) => eventLine(revision, event)).join("");
}

function eventJson({ key, node, previous }: KvEvent): object {
  return {
    ...(node === null ? { key, kind: "deleted" } : nodeJson(key, node)),
    ...(previous === null ? {} : { previous: nodeJson(key, previous) }),
  };
}

function valueLine({ node }: KvEvent): Buffer[] {
  return node?.kind === "value" ? [node.value, Buffer.from("\n")] : [];
}

function eventLine(revision: number, { key, node }: KvEvent): string {
  const value = valueText(node);
  return `${revision}  ${keyName(key, node?.kind ?? "value")}  ${value}`.trimEnd().concat("\n");
}
