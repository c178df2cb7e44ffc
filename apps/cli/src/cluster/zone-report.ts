import { CONFIG_GROUP_ID, type ClusterStatus, type FailureDomain } from "@dt/cluster";
import { failureDomains } from "@dt/cluster/internal";
import type { CliContext } from "../cli-context.ts";
import type { ConnectOptions } from "../client/connect.ts";
import { describeFailure } from "../failure.ts";
import { nameGroups, withAdmin } from "./admin.ts";

/** One line for each zone, and for each machine whose loss stops a group. Empty for a cluster without labels. */
export function describeDomains(clusterStatus: ClusterStatus): string {
  return failureDomains(clusterStatus)
    .filter(({ kind, stopped }) => kind === "zone" || stopped.length > 0)
    .map((domain) => `${describeLoss(domain)}\n`)
    .join("");
}

/** Warns about the groups, by default all, that depend on one zone or machine, or that cannot be led from their leader zones. */
export function warnOfPlacement(
  { terminal }: CliContext,
  clusterStatus: ClusterStatus,
  groupIds?: readonly number[],
): void {
  const isAsked = (groupId: number): boolean => groupIds?.includes(groupId) ?? true;
  const lines = failureDomains(clusterStatus)
    .map((domain) => ({ ...domain, stopped: domain.stopped.filter(isAsked) }))
    .filter(({ stopped }) => stopped.length > 0)
    .map(describeLoss);
  if (lines.length > 0) {
    lines.push(
      `to survive that, a group and the config group (${CONFIG_GROUP_ID}) need running voters elsewhere: add or start nodes, and run dt cluster balance`,
    );
  }
  const zones = new Map(clusterStatus.nodes.map(({ nodeId, zone }) => [nodeId, zone]));
  const remote = clusterStatus.groups
    .filter(
      ({ leaderZones, members }) =>
        leaderZones !== undefined && !members.some((id) => zones.get(id) === leaderZones[0]),
    )
    .map(({ groupId }) => groupId)
    .filter(isAsked);
  if (remote.length > 0) {
    lines.push(
      `the first leader zone has no voter of ${nameGroups(remote)}: dt cluster balance moves replicas, and dt cluster add promotes an observer`,
    );
  }
  lines.forEach((line) => terminal.stderr.write(`dt: ${line}\n`));
}

/** Calls `warnOfPlacement` after a change. The change has succeeded, so a failure here is a warning too. */
export async function checkPlacement(
  context: CliContext,
  options: ConnectOptions,
  groupIds?: readonly number[],
): Promise<void> {
  try {
    await withAdmin(context, options, true, async (admin) => {
      if ((await admin.groups.topology()).nodes.size > 0) {
        warnOfPlacement(context, await admin.status(), groupIds);
      }
    });
  } catch (error) {
    const [reason = ""] = describeFailure(error).text.split("\n");
    context.terminal.stderr.write(`dt: cannot check the placement over zones: ${reason}\n`);
  }
}

function describeLoss({ kind, name, stopped }: FailureDomain): string {
  const effect =
    stopped.length === 0
      ? "all groups stay available"
      : `${nameGroups(stopped)} will be unavailable`;
  return `if ${kind} ${name} fails, ${effect}`;
}
