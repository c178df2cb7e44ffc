import type { Command } from "commander";
import { CONFIG_GROUP_ID } from "@dt/server";
import type { CliContext } from "../cli-context.ts";
import { collectMembers, positiveInteger } from "../arguments.ts";
import { dumpLog } from "./dump.ts";
import { recoverNode } from "./recover.ts";
import { repairDirectory } from "./repair.ts";
import { verifyDirectories } from "./verify.ts";
import { adoptCopy, isCopy } from "@dt/raft-log-file";
import { CliExit } from "../exit-code.ts";
import { print } from "../terminal.ts";
import { findDataDirectory } from "./data-directory.ts";
import { outputOption } from "../output.ts";

export function registerLogCommands(program: Command, context: CliContext): void {
  const log = program
    .command("log")
    .description(
      "look into data directories, also those of running nodes; only repair, adopt and recover change something, and only with --yes or --confirm",
    );

  log
    .command("verify")
    .description(
      "check every entry, and that copies of several nodes are equal; exits with 1 if not",
    )
    .argument("<dir...>", "data directories, such as .dt-data/node-*")
    .addOption(outputOption())
    .action((directories, options) => verifyDirectories(context, directories, options));

  log
    .command("dump")
    .description("print the entries of one node")
    .argument("<dir>", "data directory")
    .option("--group <id>", "raft group", positiveInteger, CONFIG_GROUP_ID)
    .option("--from <index>", "first entry to print", positiveInteger, 1)
    .option("--to <index>", "last entry to print", positiveInteger)
    .option("--proto <file>", "decode the payloads of normal entries: the .proto file")
    .option("--message <type>", "with --proto: the type of the payloads")
    .addOption(outputOption())
    .action((directory, options) => dumpLog(context, directory, options));

  log
    .command("repair")
    .description(
      "bring a data directory that nobody uses in order: torn ends, leftovers, the journal; without --yes only say what would be done",
    )
    .argument("<dir>", "data directory")
    .option("--dry-run", "change nothing, which is the default", false)
    .option("--yes", "do it", false)
    .option(
      "--keep-whole",
      "give up damaged entries that no other member has, with all behind them; only says which without --confirm",
      false,
    )
    .option("--confirm <sentence>", "with --keep-whole: the sentence that is asked for without")
    .addOption(outputOption())
    .action((directory, options) => repairDirectory(context, directory, options));

  log
    .command("adopt")
    .description(
      "take over a copy of a node's data directory, such as one from a backup, whose original is gone for good; without --yes only say whether it is one",
    )
    .argument("<dir>", "data directory")
    .option("--yes", "do it", false)
    .action((directory, options) => adoptDirectory(context, directory, options));

  log
    .command("recover")
    .description(
      "continue every group on the survivors after the permanent loss of a majority; without --confirm, only print the plan",
    )
    .argument("<dir>", "data directory of a survivor, of a node that is stopped")
    .option(
      "--group <id>",
      "recover only this group, and leave the cluster metadata as it is; repeatable",
      collectGroups,
    )
    .option("--except <id>", "leave this group's log as it is; repeatable", collectGroups)
    .requiredOption(
      "--keep <id=host:port>",
      "a voter that is left, this node among them; repeat it",
      collectMembers,
      [],
    )
    .option(
      "--start <id=host:port>",
      "an initial member of the cluster, if its members never changed; repeatable",
      collectMembers,
      [],
    )
    .option("--confirm <sentence>", "do it: the sentence that is asked for without")
    .action((directory, options) => recoverNode(context, directory, options));
}

function collectGroups(text: string, before: readonly number[] = []): readonly number[] {
  return [...before, positiveInteger(text)];
}

/** Makes a copy of a node's data directory the node's own. Ends with 1 when it is one and nothing was done. */
async function adoptDirectory(
  context: CliContext,
  name: string,
  { yes }: { readonly yes: boolean },
): Promise<void> {
  const { cwd, stdout } = context.terminal;
  const directory = findDataDirectory(cwd, name);
  if (!(await isCopy(directory))) {
    await print(stdout, "no copy: there is nothing to do\n");
  } else if (yes) {
    await adoptCopy(directory);
    await print(stdout, "adopted: a node may start with it\n");
  } else {
    context.exitCode = CliExit.failed;
    await print(
      stdout,
      "a copy, which has forgotten what its node promised since; when the original is gone for good, take it over with --yes\n",
    );
  }
}
