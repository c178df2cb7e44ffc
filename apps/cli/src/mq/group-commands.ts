import { ConsumerGroups, type GroupOverview } from "@dt/mq";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { type ConnectOptions, withCluster } from "../client/connect.ts";
import { adminCommand, type AdminCommandOptions } from "../cluster/admin.ts";
import { formatTable, printOutput } from "../output.ts";
import { parseFrom } from "./consume.ts";
import { wholeNumber } from "../arguments.ts";

interface SeekOptions extends AdminCommandOptions {
  readonly to: ReturnType<typeof parseFrom>;
  readonly partition?: number;
}

/** Adds `group` and `seek`. */
export function registerConsumerGroupCommands(mq: Command, context: CliContext): void {
  const group = mq.command("group").description("inspect and delete consumer groups");
  adminCommand(group, "list")
    .description("list consumer groups")
    .action((options: AdminCommandOptions) => listGroups(context, options));
  adminCommand(group, "describe")
    .argument("<group>", "consumer group name")
    .description("show a consumer group's offset, lag and member for each partition")
    .action((name: string, options: AdminCommandOptions) => describeGroup(context, name, options));
  adminCommand(group, "delete")
    .argument("<group>", "consumer group name; the group must have no members")
    .description("delete a consumer group and its committed offsets")
    .action((name: string, options: AdminCommandOptions) => deleteGroup(context, name, options));
  adminCommand(mq, "seek")
    .argument("<group>", "consumer group name; the group must have no members")
    .argument("<topic>", "topic name")
    .requiredOption(
      "--to <position>",
      "earliest, latest, an offset, or a time such as 2030-01-31T12:00Z",
      parseFrom,
    )
    .option("--partition <n>", "only this partition", wholeNumber)
    .description("set the committed offsets of a consumer group")
    .action((name: string, topic: string, options: SeekOptions) =>
      seek(context, name, topic, options),
    );
}

function withGroups<T>(
  context: CliContext,
  options: ConnectOptions,
  isRead: boolean,
  use: (groups: ConsumerGroups) => Promise<T>,
): Promise<T> {
  return withCluster(context, options, isRead, (raft) => use(new ConsumerGroups(raft)));
}

async function listGroups(context: CliContext, options: AdminCommandOptions): Promise<void> {
  const groups = await withGroups(context, options, true, (all) => all.list());
  const rows = groups.map(({ group, members, partitions }) => [
    group,
    members,
    partitions.length,
    totalLag(partitions),
  ]);
  await printOutput(context, options, groups, () =>
    formatTable(["group", "members", "partitions", "lag"], rows),
  );
}

async function describeGroup(
  context: CliContext,
  name: string,
  options: AdminCommandOptions,
): Promise<void> {
  const overview = await withGroups(context, options, true, (all) => all.describe(name));
  const rows = overview.partitions.map((each) => [
    each.topic,
    each.partition,
    each.offset ?? "-",
    each.nextOffset ?? "-",
    each.lag ?? "-",
    each.clientId || each.memberId || "-",
  ]);
  const head = ["topic", "partition", "offset", "end", "lag", "member"];
  await printOutput(context, options, overview, () => formatTable(head, rows));
}

async function deleteGroup(
  context: CliContext,
  group: string,
  options: AdminCommandOptions,
): Promise<void> {
  await withGroups(context, options, false, (all) => all.delete(group));
  await printOutput(context, options, { group, state: "deleted" }, () => `deleted ${group}\n`);
}

async function seek(
  context: CliContext,
  group: string,
  topic: string,
  options: SeekOptions,
): Promise<void> {
  const { to, partition } = options;
  const positions = await withGroups(context, options, false, (all) =>
    all.seek(group, topic, to, partition),
  );
  await printOutput(context, options, { group, topic, partitions: positions }, () =>
    positions.map((each) => `partition ${each.partition} offset ${each.offset}\n`).join(""),
  );
}

function totalLag(partitions: GroupOverview["partitions"]): number {
  return partitions.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
}
