import { Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { withConnectOptions } from "../client/connect.ts";
import { parseNodeId } from "../arguments.ts";
import { restoreBackup } from "./restore.ts";
import { parseMembers } from "./restored-members.ts";
import { saveBackup } from "./save.ts";
import { verifyBackup } from "./verify.ts";
import { outputOption } from "../output.ts";

export function registerBackupCommands(program: Command, context: CliContext): void {
  const backup = program
    .command("backup")
    .description("save a running or stopped cluster to a file, and make a new cluster from it");
  withConnectOptions(backup.command("save"))
    .description("copy all groups, with every write acknowledged before, to one file")
    .argument("<file>", "file to make; must not exist")
    .addOption(
      new Option(
        "--data <dir>",
        "read the data directory of a stopped node; repeat it for each node",
      )
        .argParser((directory, before: readonly string[]) => [...before, directory])
        .default([], "ask the running cluster")
        .conflicts("endpoints"),
    )
    .option(
      "--without <groups>",
      "groups to leave out, by id or kind, separated by commas",
      split,
      [],
    )
    .option(
      "--messages <topics>",
      "topics whose messages are saved, too, separated by commas, or all",
      split,
      [],
    )
    .addOption(outputOption())
    .action((file, options) => saveBackup(context, file, options));
  backup
    .command("verify")
    .description("read a backup whole, as a restore does, and print what it holds and lacks")
    .argument("<file>", "file that save made")
    .addOption(outputOption())
    .action((file, options) => verifyBackup(context, file, options));
  backup
    .command("restore")
    .description("make the data directory of one node of a new cluster; run it for each node")
    .argument("<file>", "file that save made, or dt snapshot save")
    .requiredOption("--data <dir>", "data directory to make; must not exist, or be empty")
    .requiredOption("--cluster <name>", "cluster.id of the new cluster, which may be the old one")
    .requiredOption("--node <id>", "node.id of this node", parseNodeId)
    .requiredOption(
      "--members <members>",
      "id=host:port of every node of the new cluster, separated by commas",
      parseMembers,
    )
    .option("--history <id>", "what the restore of the first node has printed; for the others")
    .addOption(outputOption())
    .action((file, options) => restoreBackup(context, file, options));
}

function split(text: string): readonly string[] {
  return text.split(",").map((each) => each.trim());
}
