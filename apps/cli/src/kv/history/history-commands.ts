import { Argument, type Command } from "commander";
import { parsePause, parseSize, formatBytes, formatTime } from "../../amount.ts";
import type { CliContext } from "../../cli-context.ts";
import {
  withConnectOptions,
  withWriteOptions,
  withTree,
  type WriteOptions,
} from "../../client/connect.ts";
import { outputOption, formatJson, type OutputFormat } from "../../output.ts";
import { diffTree } from "./diff.ts";
import { showHistory } from "./history.ts";
import { rollBack } from "./rollback.ts";
import { drawTree } from "./tree.ts";
import { print } from "../../terminal.ts";
import { positiveInteger } from "../../arguments.ts";

interface KeepOptions extends WriteOptions {
  readonly revisions?: number;
  readonly age?: number;
  readonly bytes?: number;
  readonly output: OutputFormat;
}

/** Changes how much of its history the tree keeps, and says what that is now. */
async function keepHistory(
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

const REVISION = new Argument("<revision>", "a write of the past, see dt kv history").argParser(
  positiveInteger,
);
const KEY = new Argument("[key]", "a key, with everything below it; default: the root").default("");

/** Commands about the whole tree, and about what it was. */
export function registerHistoryCommands(kv: Command, context: CliContext): void {
  withConnectOptions(kv.command("tree"))
    .description("draw what is in a directory")
    .argument("[directory]", "default: the root", "")
    .option("--depth <n>", "directories below each other, at most", positiveInteger)
    .option("--rev <n>", "as it was after this revision", positiveInteger)
    .addOption(outputOption())
    .action((directory, options) => drawTree(context, directory, options));

  withConnectOptions(kv.command("history"))
    .description("print what was written to a key, the newest first")
    .argument("<key>", "a key, or with -r a directory")
    .option("-r, --recursive", "the directory, with everything below it", false)
    .option("--limit <n>", "print at most so many", positiveInteger)
    .addOption(outputOption())
    .action((key, options) => showHistory(context, key, options));

  withWriteOptions(kv.command("keep"))
    .description("print how much history all nodes keep, and change what is given")
    .option("--revisions <n>", "the last writes; at first 10000", positiveInteger)
    .option("--age <time>", "and those of so long, such as 24h; at first 5m", parsePause)
    .option("--bytes <size>", "but no more than this, in memory; at first 64MiB", parseSize)
    .addOption(outputOption())
    .action((options) => keepHistory(context, options));

  withConnectOptions(kv.command("diff"))
    .description("print what has changed after a revision")
    .addArgument(REVISION)
    .addArgument(KEY)
    .option("--to <n>", "up to this revision; default: now", positiveInteger)
    .addOption(outputOption())
    .action((revision, key, options) => diffTree(context, revision, key, options));

  withWriteOptions(kv.command("rollback"))
    .description("store again what was there after a revision")
    .addArgument(REVISION)
    .addArgument(KEY)
    .option("--dry-run", "store nothing, and show what would change", false)
    .option("--yes", "without a question, however many keys change", false)
    .addOption(outputOption())
    .action((revision, key, options) => rollBack(context, revision, key, options));
}
