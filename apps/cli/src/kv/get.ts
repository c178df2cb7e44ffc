import { nodeJson } from "@dt/server/internal";
import { CliError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { withStore } from "../client/connect.ts";
import { formatJson, formatTable, type OutputFormat } from "../output.ts";
import { print } from "../terminal.ts";
import { LastHeader } from "./last-header.ts";
import { NODE_HEAD, nodeRow } from "./node-text.ts";
import { SecretGuard, type RevealOptions } from "./secret-guard.ts";
import { trimKey } from "./trim-key.ts";

interface GetOptions extends RevealOptions {
  readonly stale: boolean;
  readonly rev?: number;
  readonly output: OutputFormat;
}

export async function getKey(context: CliContext, key: string, options: GetOptions): Promise<void> {
  const { stale, rev: revision, output } = options;
  const last = new LastHeader();
  const { onHeader } = last;
  const node = await withStore(
    context,
    options,
    async (tree) => {
      const found = await tree.get(key, { stale, revision, onHeader });
      await new SecretGuard(context, options).check(tree, [[trimKey(key), found]]);
      return found;
    },
    { isRead: true },
  );
  if (node === null) {
    throw new CliError({ code: "DT_CLI_NOT_FOUND", key });
  }
  const { stdout } = context.terminal;
  if (output === "json") {
    await print(stdout, formatJson({ ...nodeJson(key, node), header: last.header }));
  } else if (output === "table") {
    await print(stdout, formatTable(NODE_HEAD, [nodeRow({ key, node })]));
  } else if (node.kind === "directory") {
    throw new CliError({ code: "DT_CLI_IS_DIRECTORY", key });
  } else {
    await print(stdout, node.value);
    // A pipe gets the exact bytes. A terminal also gets a newline.
    if (stdout.isTTY === true) {
      await print(stdout, "\n");
    }
  }
}
