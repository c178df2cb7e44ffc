import { ClusterAdmin } from "@dt/cluster";
import { TopicAdmin } from "@dt/mq/broker";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import {
  adminCommand,
  adminOptions,
  warn,
  withGroupChoice,
  type ConfirmOptions,
  type GroupChoice,
} from "./admin.ts";
import { withCluster } from "../client/connect.ts";
import { printRows } from "./groups-command.ts";
import { usageError } from "../cli-error.ts";
import { positiveInteger } from "../arguments.ts";
import { warnOfPlacement } from "./zone-report.ts";

type ReplicasOptions = ConfirmOptions & GroupChoice;

export function registerReplicasCommand(cluster: Command, context: CliContext): void {
  withGroupChoice(adminCommand(cluster, "set-replicas"))
    .argument("<count>", "the desired number of replicas", positiveInteger)
    .option("--yes", "skip the confirmation", false)
    .description("change the replica count of groups or of a topic; rerun to resume")
    .action((count: number, options: ReplicasOptions) => setReplicas(context, count, options));
}

async function setReplicas(
  context: CliContext,
  count: number,
  options: ReplicasOptions,
): Promise<void> {
  const { group, topic } = options;
  if (group === undefined && topic === undefined) {
    throw usageError("pass --group or --topic");
  }
  const rows = await withCluster(context, options, false, async (raft) => {
    const admin = new ClusterAdmin(raft, adminOptions(context, options));
    const topics = new TopicAdmin(raft, adminOptions(context, options));
    const ids = topic === undefined ? (group ?? []) : (await topics.get(topic)).entry.groups;
    const readRows = async () =>
      (await admin.status()).groups.filter(({ groupId }) => ids.includes(groupId));
    const fragile = (await readRows())
      .filter(({ kind, replicas }) => count === 1 && replicas > 1 && kind !== "config")
      .map(({ groupId }) => groupId);
    await warn(context, "after this change", { stopped: [], fragile }, options.yes);
    await (topic === undefined
      ? admin.setReplicas(ids, count)
      : topics.alter(topic, { replicas: count }));
    warnOfPlacement(context, await admin.status(), ids);
    return readRows();
  });
  await printRows(context, options, rows);
}
