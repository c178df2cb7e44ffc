import { ClusterAdmin } from "@dt/cluster";
import { TopicAdmin } from "@dt/mq/broker";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { usageError } from "../cli-error.ts";
import { withCluster } from "../client/connect.ts";
import {
  adminCommand,
  adminOptions,
  withGroupChoice,
  type AdminCommandOptions,
  type GroupChoice,
} from "./admin.ts";
import { printRows } from "./groups-command.ts";
import { warnOfPlacement } from "./zone-report.ts";

interface LeaderZonesOptions extends AdminCommandOptions, GroupChoice {
  readonly clear: boolean;
}

export function registerLeaderZonesCommand(cluster: Command, context: CliContext): void {
  withGroupChoice(adminCommand(cluster, "set-leader-zones"))
    .argument("[zones]", "zones, best first, separated by commas")
    .option("--clear", "remove the setting", false)
    .description("set the preferred leader zones of the cluster, of groups or of a topic")
    .action((zones: string | undefined, options: LeaderZonesOptions) =>
      setLeaderZones(context, zones, options),
    );
}

async function setLeaderZones(
  context: CliContext,
  text: string | undefined,
  options: LeaderZonesOptions,
): Promise<void> {
  const { group, topic, clear } = options;
  if (clear !== (text === undefined)) {
    throw usageError("pass either zones or --clear");
  }
  const zones = text?.split(",").map((zone) => zone.trim()) ?? [];
  const rows = await withCluster(context, options, false, async (raft) => {
    const settings = adminOptions(context, options);
    const ids =
      topic === undefined ? group : (await new TopicAdmin(raft, settings).get(topic)).entry.groups;
    const clusterStatus = await new ClusterAdmin(raft, settings).setLeaderZones(zones, ids);
    warnOfPlacement(context, clusterStatus, ids);
    return clusterStatus.groups.filter(({ groupId }) => ids?.includes(groupId) ?? true);
  });
  await printRows(context, options, rows);
}
