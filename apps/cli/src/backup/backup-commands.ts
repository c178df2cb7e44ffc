import { formatAddress } from "@dt/cluster/internal";
import type { Member } from "@dt/raft";
import { InvalidArgumentError, Option, type Command } from "commander";
import { append, parseMember, parseNodeId, splitList } from "../arguments.ts";
import type { CliContext } from "../cli-context.ts";
import { withConnectOptions } from "../client/connect.ts";
import { repeatable } from "../repeated-options.ts";
import { outputOption } from "../output.ts";
import { restoreCommand } from "./restore.ts";
import { saveCommand } from "./save.ts";
import { verifyCommand } from "./verify.ts";

const ALL_TOPICS: readonly string[] = ["all"];

export function registerBackupCommands(program: Command, context: CliContext): void {
  const backup = program
    .command("backup")
    .description("back up a running or stopped cluster, and restore it as a new cluster");
  withConnectOptions(backup.command("save"))
    .description(
      "save all groups and messages to one file, including every write acknowledged so far",
    )
    .argument("<file>", "file to create; must not exist")
    .addOption(
      new Option("--data <dir>", "read the data directory of a stopped node; repeat for each node")
        .argParser(append)
        .default([], "back up the running cluster")
        .conflicts("endpoints"),
    )
    .option(
      "--allow-incomplete",
      "with --data, also save groups that may lack acknowledged writes",
      false,
    )
    .option(
      "--without <groups>",
      "groups to exclude, by id or kind, separated by commas; repeatable",
      appendList,
      [],
    )
    .option(
      "--messages <topics>",
      "topics whose messages and jobs are saved, separated by commas, or all, or none; repeatable",
      appendList,
      ALL_TOPICS,
    )
    .addOption(outputOption())
    .action((file, options) => saveCommand(context, file, options));
  backup
    .command("verify")
    .description(
      "check a backup as a restore would, and show what it contains; exits with 1 if it omits data that was not excluded, or may lack acknowledged writes",
    )
    .argument("<file>", "file written by dt backup save")
    .addOption(outputOption())
    .action((file, options) => verifyCommand(context, file, options));
  backup
    .command("restore")
    .description("create the data directory for one node of a new cluster; run once for each node")
    .argument("<file>", "backup file, or a snapshot file of an earlier release")
    .requiredOption("--data <dir>", "data directory to create; must be empty or not exist")
    .requiredOption("--cluster <name>", "cluster.id of the new cluster; may be the old id")
    .requiredOption("--node <id>", "node.id of this node", parseNodeId)
    .requiredOption(
      "--members <members>",
      "id=host:port of every node of the new cluster, separated by commas",
      parseMembers,
    )
    .option(
      "--history <id>",
      "history id printed by the first node's restore; required for the other nodes",
    )
    .option(
      "--long-revisions",
      "give the etcd store revisions of 16 digits, if its clients have seen such revisions since the backup",
    )
    .option(
      "--snapshot <file>",
      "take a group that the backup lacks from a snapshot file of an earlier release; repeatable",
      append,
      [],
    )
    .addOption(outputOption())
    .action((file, options) => restoreCommand(context, file, options));
}

/** A repeated option adds to its list. */
const appendList = repeatable<readonly string[]>((text, before = []) => [
  ...(before === ALL_TOPICS ? [] : before),
  ...splitList(text),
]);

/** Parses `1=host:port,2=host:port` and sorts the members by id. */
function parseMembers(text: string): readonly Member[] {
  const members = splitList(text).map(parseMember);
  const ids = new Set(members.map(({ nodeId }) => nodeId));
  const addresses = new Set(members.map(formatAddress));
  if (ids.size < members.length || addresses.size < members.length) {
    throw new InvalidArgumentError("An id or an address appears twice.");
  }
  return members.toSorted((a, b) => a.nodeId - b.nodeId);
}
