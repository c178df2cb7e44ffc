import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { listSnapshots, verifySnapshots } from "./inspect.ts";
import { restoreSnapshot } from "./restore.ts";
import { saveSnapshot } from "./save.ts";
import { outputOption } from "../output.ts";
import { positiveInteger } from "../arguments.ts";
import { notes } from "../help-notes.ts";

export function registerSnapshotCommands(program: Command, context: CliContext): void {
  const snapshot = program
    .command("snapshot")
    .description("inspect, save and restore the snapshots in a data directory");
  snapshot
    .command("list")
    .description("list a node's snapshots; the node may be running; exits with 1 if one is corrupt")
    .argument("<dir>", "data directory")
    .addOption(outputOption())
    .action((directory, options) => listSnapshots(context, directory, options));
  snapshot
    .command("verify")
    .description("check every block of every snapshot; exits with 1 if one is corrupt")
    .argument("<dir>", "data directory")
    .addOption(outputOption())
    .action((directory, options) => verifySnapshots(context, directory, options));
  snapshot
    .command("save")
    .description("verify and copy one group's snapshot to a file; dt backup save copies all groups")
    .argument("<dir>", "data directory")
    .argument("<file>", "file to create; must not exist")
    .option("--group <id>", "group id", positiveInteger, CONFIG_GROUP_ID)
    .option("--id <id>", "snapshot id; default: the newest")
    .addOption(outputOption())
    .action((directory, file, options) => saveSnapshot(context, directory, file, options));
  snapshot
    .command("restore")
    .description("add a saved snapshot to a stopped node's data directory; requires --yes")
    .addHelpText(
      "after",
      notes(
        "The node's log must contain the snapshot's last entry. Without `--yes`, the command exits with 1.",
      ),
    )
    .argument("<dir>", "data directory")
    .argument("<file>", "file written by dt snapshot save")
    .option("--yes", "apply the restore", false)
    .addOption(outputOption())
    .action((directory, file, options) => restoreSnapshot(context, directory, file, options));
}
