import { definedFields } from "@dt/codec/internal";
import { Argument, type Command } from "commander";
import { parsePause, parseSize, formatBytes, formatTime } from "../../amount.ts";
import type { CliContext } from "../../cli-context.ts";
import {
  withConnectOptions,
  withWriteOptions,
  withStore,
  type WriteOptions,
} from "../../client/connect.ts";
import { outputOption, formatJson, type OutputFormat } from "../../output.ts";
import { diffTree } from "./diff.ts";
import { showHistory } from "./history.ts";
import { rollBack } from "./rollback.ts";
import { drawTree } from "./tree.ts";
import { print } from "../../terminal.ts";
import { REVEAL } from "../secret-guard.ts";
import { positiveInteger } from "../../arguments.ts";
import { notes } from "../../help-notes.ts";

interface KeepOptions extends WriteOptions {
  readonly revisions?: number;
  readonly age?: number;
  readonly bytes?: number;
  readonly output: OutputFormat;
}

/** Changes the tree's history retention, and prints the result. */
async function keepHistory(
  context: CliContext,
  { revisions, age, bytes, ...options }: KeepOptions,
): Promise<void> {
  const limits = definedFields({ revisions, ageMs: age, bytes });
  const kept = await withStore(context, options, (tree) => tree.keepHistory(limits));
  const [time, size] = [formatTime(kept.ageMs), formatBytes(kept.bytes)];
  const text =
    options.output === "json"
      ? formatJson(kept)
      : `history retention: the last ${kept.revisions} revisions and the last ${time}, up to ${size}\n` +
        `oldest revision: ${kept.oldestRevision}\n`;
  await print(context.terminal.stdout, text);
}

const REVISION = new Argument("<revision>", "a past revision; see dt kv history").argParser(
  positiveInteger,
);
const KEY = new Argument("[key]", "a key and everything below it; default: the root").default("");

/** Registers the commands for the whole tree and its history. */
export function registerHistoryCommands(kv: Command, context: CliContext): void {
  withConnectOptions(kv.command("tree"))
    .description("show a directory as a tree")
    .argument("[directory]", "default: the root", "")
    .option("--depth <n>", "maximum depth", positiveInteger)
    .option("--rev <n>", "show the tree as of this revision", positiveInteger)
    .addOption(REVEAL)
    .addOption(outputOption())
    .action((directory, options) => drawTree(context, directory, options));

  withConnectOptions(kv.command("history"))
    .description("show the changes to a key, newest first")
    .argument("<key>", "a key, or a directory with -r")
    .option("-r, --recursive", "include everything below the directory", false)
    .option("--limit <n>", "maximum number of changes to show", positiveInteger)
    .addOption(REVEAL)
    .addOption(outputOption())
    .action((key, options) => showHistory(context, key, options));

  withWriteOptions(kv.command("keep"))
    .description("show or change how much history the nodes keep")
    .option("--revisions <n>", "keep the last n revisions; initially 10000", positiveInteger)
    .option(
      "--age <time>",
      "also keep revisions younger than this, such as 24h; initially 5m",
      parsePause,
    )
    .option("--bytes <size>", "memory limit for the history; initially 64MiB", parseSize)
    .addOption(outputOption())
    .action((options) => keepHistory(context, options));

  withConnectOptions(kv.command("diff"))
    .description("show the changes since a revision")
    .addArgument(REVISION)
    .addArgument(KEY)
    .option("--to <n>", "compare with this revision; default: the current one", positiveInteger)
    .addOption(REVEAL)
    .addOption(outputOption())
    .action((revision, key, options) => diffTree(context, revision, key, options));

  withWriteOptions(kv.command("rollback"))
    .description("restore keys to their values at a revision")
    .addHelpText(
      "after",
      notes(
        "One write restores up to 128 keys. Concurrent changes are not overwritten. A key that has a lease, " +
          "or had one at the revision, is skipped and reported.",
      ),
    )
    .addArgument(REVISION)
    .addArgument(KEY)
    .option("--dry-run", "show what would change without writing", false)
    .option("--yes", "skip the confirmation for a large rollback", false)
    .addOption(REVEAL)
    .addOption(outputOption())
    .action((revision, key, options) => rollBack(context, revision, key, options));
}
