import { formatBytes, formatTime } from "../amount.ts";
import type { CliContext } from "../cli-context.ts";
import { withTree, type WriteOptions } from "../cluster/connect.ts";
import { formatJson, type OutputFormat } from "../output.ts";
import { print } from "../terminal.ts";

interface KeepOptions extends WriteOptions {
  readonly revisions?: number;
  readonly age?: number;
  readonly bytes?: number;
  readonly output: OutputFormat;
}

/** Changes how much of its history the tree keeps, and says what that is now. */
export async function keepHistory(
  context: CliContext,
  { revisions, age, bytes, ...options }: KeepOptions,
): Promise<void> {
  const limits = {
    ...(revisions === undefined ? {} : { revisions }),
    ...(age === undefined ? {} : { ageMs: age }),
    ...(bytes === undefined ? {} : { bytes }),
  };
  const kept = await withTree(context, options, (tree) => tree.keepHistory(limits));
  const [time, size] = [formatTime(kept.ageMs), formatBytes(kept.bytes)];
  const text =
    options.output === "json"
      ? formatJson(kept)
      : `the last ${kept.revisions} revisions and those of ${time} are kept, up to ${size}\n` +
        `the oldest one is ${kept.oldestRevision}\n`;
  await print(context.terminal.stdout, text);
}
