import { Argument, Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { withConnectOptions, withWriteOptions } from "../client/connect.ts";
import { OUTPUT_FORMATS, outputOption } from "../output.ts";
import { SOURCE_FORMATS } from "../tree/read-tree.ts";
import { TREE_FORMATS } from "../tree/write-tree.ts";
import { casKey, deleteKey, putKey, runTxn } from "./write.ts";
import { exportTree } from "./import-export/export.ts";
import { getKey } from "./get.ts";
import { registerHistoryCommands } from "./history/history-commands.ts";
import { importTree } from "./import-export/import-command.ts";
import { listKeys } from "./list.ts";
import { elect, runLocked } from "./lock.ts";
import { watchKey } from "./watch.ts";
import { positiveInteger } from "../arguments.ts";

const KEY = new Argument("<key>", "names separated by slashes, such as app/db/host");
const VALUE = new Argument("[value]", "the value, or - for the standard input");

export function registerKvCommands(program: Command, context: CliContext): void {
  const kv = program.command("kv").description("read and write the configuration tree");

  withWriteOptions(kv.command("put"))
    .description("store a value")
    .addArgument(KEY)
    .addArgument(VALUE)
    .option("--file <file>", "take the value from a file, byte for byte")
    .addOption(outputOption(OUTPUT_FORMATS, "table"))
    .action((key, value, options) => putKey(context, key, value, options));

  withConnectOptions(kv.command("get"))
    .description("print a value")
    .addArgument(KEY)
    .option(
      "--stale",
      "answer from whatever the node that is asked has applied, without asking the others",
      false,
    )
    .option("--rev <n>", "what it held after this revision", positiveInteger)
    .addOption(outputOption(OUTPUT_FORMATS, "raw"))
    .action((key, options) => getKey(context, key, options));

  withWriteOptions(kv.command("del"))
    .description("delete a key, or an empty directory")
    .addArgument(KEY)
    .option("-r, --recursive", "delete a directory with everything in it", false)
    .addOption(outputOption(OUTPUT_FORMATS, "table"))
    .action((key, options) => deleteKey(context, key, options));

  withConnectOptions(kv.command("list"))
    .description("print what is in a directory")
    .addArgument(new Argument("[directory]", "default: the root").default(""))
    .option("-r, --recursive", "print everything below it", false)
    .option("--keys-only", "leave out the values", false)
    .option("--limit <n>", "print at most so many keys", positiveInteger)
    .addOption(outputOption(OUTPUT_FORMATS, "table"))
    .action((directory, options) => listKeys(context, directory, options));

  withWriteOptions(kv.command("cas"))
    .description("store a value if the key holds what is expected")
    .addArgument(KEY)
    .addArgument(VALUE)
    .option("--file <file>", "take the value from a file, byte for byte")
    .option("--expect-value <value>", "the key holds this value")
    .option("--expect-revision <n>", "the key was last written by this revision", positiveInteger)
    .option("--expect-absent", "nothing is stored at the key", false)
    .addOption(outputOption(OUTPUT_FORMATS, "table"))
    .action((key, value, options) => casKey(context, key, value, options));

  registerHistoryCommands(kv, context);

  withWriteOptions(kv.command("txn"))
    .description("change several keys at once, under conditions")
    .argument("<file>", "JSON with compare, success and failure, or - for the standard input")
    .addOption(outputOption(["json"], "json"))
    .action((file, options) => runTxn(context, file, options));

  withConnectOptions(kv.command("watch"))
    .description("print what is written, until it is stopped")
    .argument("<key>", "a key, or with -r a directory")
    .option("-r, --recursive", "the directory, with everything below it", false)
    .option("--prefix", "every key that begins with this text", false)
    .option("--initial", "first what is there now", false)
    .option("--latest", "only the newest state of each key, beginning with what is there", false)
    .option("--from <revision>", "begin with this revision of the past", positiveInteger)
    .option("--previous", "with -o json, also what was there before", false)
    .addOption(new Option("--only <changes>", "leave out the others").choices(["puts", "deletes"]))
    .option("--limit <n>", "end after so many writes", positiveInteger)
    .addOption(outputOption(OUTPUT_FORMATS, "table"))
    .action((key, options) => watchKey(context, key, options));

  withLockOptions(kv.command("lock"))
    .description("run a command while nobody else has the lock")
    .argument("<name>", "a key that stands for the lock")
    .argument("[command...]", "behind --: the command with its arguments")
    .action((name, command, options) => runLocked(context, name, command, options));

  withLockOptions(kv.command("elect"))
    .description("run a command while this process leads, or print who leads")
    .argument("<name>", "a key that stands for the election")
    .argument("[command...]", "behind --: the command with its arguments")
    .option("--limit <n>", "without a command: end after so many leaders", positiveInteger)
    .addOption(outputOption(OUTPUT_FORMATS, "table"))
    .action((name, command, options) => elect(context, name, command, options));

  withConnectOptions(kv.command("import"))
    .description("store a document, each leaf under its path")
    .argument("<file>", "the document, or - for the standard input")
    .option("--prefix <key>", "store below this key", "")
    .addOption(
      formatOption(SOURCE_FORMATS, "what the document is written in (default: by the file's name)"),
    )
    .option("--dry-run", "store nothing, and show what would change", false)
    .option("--prune", "remove what is stored below the prefix and is not in the document", false)
    .option("--yes", "with --prune: remove without a question, however many keys there are", false)
    .option("--merge-keys", "YAML: let << bring in the keys of other maps", false)
    .option("--key-separator <text>", "properties and env: split keys here, such as at a dot")
    .addOption(outputOption())
    .action((file, options) => importTree(context, file, options));

  withConnectOptions(kv.command("export"))
    .description("write what import stored back as one document")
    .argument("<dir>", "directory for tree.yaml or tree.json, or - for the standard output")
    .option("--prefix <key>", "export what is below this key", "")
    .addOption(
      formatOption(
        TREE_FORMATS,
        "what the document is written in (default: yaml; with -o json: json)",
      ),
    )
    .addOption(outputOption())
    .action((directory, options) => exportTree(context, directory, options));
}

function withLockOptions(command: Command): Command {
  return withConnectOptions(command)
    .option(
      "--ttl <ms>",
      "others take over when nothing is heard for so long",
      positiveInteger,
      10_000,
    )
    .option("--no-wait", "end with exit code 4 when somebody else has it")
    .option("--value <text>", "what others see of this process (default: host and process id)");
}

function formatOption(formats: readonly string[], description: string): Option {
  return new Option("--format <format>", description).choices([...formats]);
}
