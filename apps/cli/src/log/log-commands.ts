import { CONFIG_GROUP_ID } from "@dt/cluster";
import { adoptCopy } from "@dt/raft-log-file";
import type { Command } from "commander";
import { isCopy } from "@dt/raft-log-file/internal";
import type { CliContext } from "../cli-context.ts";
import { collectMembers, positiveInteger } from "../arguments.ts";
import { repeatable } from "../repeated-options.ts";
import { dumpLog } from "./dump.ts";
import { recoverNode } from "./recover.ts";
import { repairDirectory } from "./repair.ts";
import { verifyDirectories } from "./verify.ts";
import { CliExit } from "../exit-code.ts";
import { print } from "../terminal.ts";
import { findDataDirectory } from "./data-directory.ts";
import { outputOption } from "../output.ts";
import { notes } from "../help-notes.ts";

export function registerLogCommands(program: Command, context: CliContext): void {
  const log = program
    .command("log")
    .description(
      "inspect and repair raft logs; only repair, adopt and recover write, and only with --yes or --confirm; the others also work on a running node",
    )
    .addHelpText(
      "after",
      notes(
        "These commands include entries that exist only in the journal. `recover` always requires a stopped node.",
        "`repair` exits with 1 if a repair is needed or is not possible on this node. `adopt` and `recover` " +
          "exit with 1 if they did nothing because `--yes` or `--confirm` is missing.",
      ),
    );

  log
    .command("verify")
    .description(
      "check entries, snapshots and retained messages, and compare the logs of several nodes; exits with 1 on a problem",
    )
    .argument("<dir...>", "data directories, such as .dt-data/node-*")
    .addOption(outputOption())
    .action((directories, options) => verifyDirectories(context, directories, options));

  log
    .command("dump")
    .description("print the log entries of one node")
    .argument("<dir>", "data directory")
    .option("--group <id>", "group id", positiveInteger, CONFIG_GROUP_ID)
    .option("--from <index>", "first entry to print", positiveInteger, 1)
    .option("--to <index>", "last entry to print", positiveInteger)
    .option("--proto <file>", "decode the payloads of normal entries with this .proto file")
    .option("--message <type>", "message type of the payloads, for --proto")
    .option("--reveal", "print the payloads of drafts and releases, which may have secrets", false)
    .addOption(outputOption())
    .action((directory, options) => dumpLog(context, directory, options));

  log
    .command("repair")
    .description(
      "repair a stopped node's logs: torn writes, leftover files and the journal; without --yes, only print the plan",
    )
    .argument("<dir>", "data directory")
    .option("--dry-run", "change nothing (the default)", false)
    .option("--yes", "apply the repair", false)
    .option(
      "--keep-whole",
      "drop corrupt entries that no other member has, and all later entries; without --confirm, only list them",
      false,
    )
    .option("--confirm <sentence>", "confirm --keep-whole with the sentence that it prints")
    .addOption(outputOption())
    .action((directory, options) => repairDirectory(context, directory, options));

  log
    .command("adopt")
    .description(
      "let a node start from a copy of its data directory, once the original is permanently lost; without --yes, only check whether it is a copy",
    )
    .argument("<dir>", "data directory")
    .option("--yes", "adopt the copy", false)
    .action((directory, options) => adoptDirectory(context, directory, options));

  log
    .command("recover")
    .description(
      "continue every group on the survivors after the permanent loss of a majority; without --confirm, only print the plan",
    )
    .argument("<dir>", "data directory of a stopped survivor")
    .option(
      "--group <id>",
      "force only this group, even if its majority is kept, and leave the cluster metadata unchanged; repeatable",
      collectGroups,
    )
    .option("--except <id>", "leave this group's log unchanged; repeatable", collectGroups)
    .requiredOption(
      "--keep <id=host:port>",
      "a surviving node, including this one; repeatable",
      collectMembers,
    )
    .option(
      "--start <id=host:port>",
      "an initial member, if the members never changed and the data directory does not list them; repeatable",
      collectMembers,
      [],
    )
    .option("--confirm <sentence>", "apply the plan; pass the sentence that the plan prints")
    .action((directory, options) => recoverNode(context, directory, options));
}

const collectGroups = repeatable<readonly number[]>((text, before = []) => [
  ...before,
  positiveInteger(text),
]);

/** Adopts a copied data directory. Exits with 1 if it is a copy and `--yes` is missing. */
async function adoptDirectory(
  context: CliContext,
  name: string,
  { yes }: { readonly yes: boolean },
): Promise<void> {
  const { cwd, stdout } = context.terminal;
  const directory = findDataDirectory(cwd, name);
  if (!(await isCopy(directory))) {
    await print(stdout, "not a copy: nothing to do\n");
  } else if (yes) {
    await adoptCopy(directory);
    await print(stdout, "adopted: a node can now start from this directory\n");
  } else {
    context.exitCode = CliExit.failed;
    await print(
      stdout,
      "this is a copy, and lacks the votes and entries that its node has acknowledged since; if the original is permanently lost, adopt it with --yes\n",
    );
  }
}
