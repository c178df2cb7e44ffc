import {
  ClusterAdmin,
  CONFIG_GROUP_ID,
  GroupAdmin,
  type ClusterStatus,
  type GroupEntry,
} from "@dt/cluster";
import {
  applyClusterRecovery,
  finishClusterRecovery,
  PARTITION_KIND,
  planClusterRecovery,
  wantedGroups,
  type ClusterPlan,
  type GroupChoice,
} from "@dt/cluster/internal";
import { TopicAdmin } from "@dt/mq/broker";
import { restoreQueues } from "@dt/mq/internal";
import type { RaftClient } from "@dt/raft";
import type { Command } from "commander";
import { positiveInteger, splitList } from "../arguments.ts";
import type { CliContext } from "../cli-context.ts";
import { usageError } from "../cli-error.ts";
import { withCluster } from "../client/connect.ts";
import { describeUnconfirmed, nodesIn, sentenceOf } from "../log/recovery-text.ts";
import { formatTable } from "../output.ts";
import { requireConfirmation } from "../prompt.ts";
import { adminCommand, type AdminCommandOptions } from "./admin.ts";
import { printRows } from "./groups-command.ts";

const RECOVERED =
  "recovered; to restore the replica counts, add new nodes, and run dt cluster balance\n";
const ALREADY_RECOVERED =
  "already recovered: every group has its majority, so nothing was changed\n";

interface RecoverOptions extends AdminCommandOptions {
  readonly confirm?: string;
  readonly empty?: readonly number[];
}

export function registerRecoverCommand(cluster: Command, context: CliContext): void {
  adminCommand(cluster, "recover")
    .option("--confirm <sentence>", "the sentence that the plan prints; skips the question")
    .option(
      "--empty <ids>",
      "also start these groups empty, because none of their replicas can be opened; separated by commas",
      (text) => splitList(text).map(positiveInteger),
    )
    .description(
      "continue every group that has lost its majority on the running survivors; shows what is lost first; rerun to resume",
    )
    .action((options: RecoverOptions) => recover(context, options));
}

async function recover(context: CliContext, options: RecoverOptions): Promise<void> {
  const { terminal } = context;
  const { timeout } = options;
  const makePlan = (): Promise<ClusterPlan | null> =>
    withCluster(context, options, true, (raft) =>
      planClusterRecovery(raft, timeout, options.empty),
    );
  let plan = await makePlan();
  if (plan !== null) {
    terminal.stderr.write(describePlan(plan));
    const sentence = sentenceFor(plan);
    if (options.confirm !== sentence) {
      const problem = describeUnconfirmed(options.confirm, sentence);
      await requireConfirmation(
        terminal,
        `dt: ${sentence}. Type recover to confirm: `,
        "recover",
        problem,
      );
      plan = await makePlan();
      if (plan === null || sentenceFor(plan) !== sentence) {
        throw usageError("the reachable nodes have changed; nothing was changed");
      }
    }
  }
  const { status, footer } = await withCluster(context, options, false, async (raft) => {
    if (plan !== null) {
      terminal.stderr.write(
        "applying the plan; an interruption does not undo it, so rerun the command after one\n",
      );
      await applyClusterRecovery(raft, plan, timeout, (id) =>
        terminal.stderr.write(`restarting node ${id}\n`),
      );
    }
    const finished = await finishClusterRecovery(raft, timeout);
    const recovered = finished ?? (await requireRecovered(raft, options));
    await restoreQueueSettings(raft, timeout);
    return { status: recovered, footer: finished === null ? ALREADY_RECOVERED : RECOVERED };
  });
  await printRows(context, options, status.groups, footer);
}

/** The groups that a recovery or a restore has started empty. */
async function emptiedGroups(
  raft: RaftClient,
  timeoutMs: number,
): Promise<{ readonly groupId: number; readonly entry: GroupEntry }[]> {
  const groups = wantedGroups(await new GroupAdmin(raft, { timeoutMs }).list());
  return groups.filter(({ entry }) => entry.emptiedMs !== undefined);
}

/** Gives each emptied partition the queue settings of its topic's other partitions. */
async function restoreQueueSettings(raft: RaftClient, timeoutMs: number): Promise<void> {
  const emptied = new Set(
    (await emptiedGroups(raft, timeoutMs)).flatMap(({ groupId, entry }) =>
      entry.kind === PARTITION_KIND ? groupId : [],
    ),
  );
  const topics = emptied.size === 0 ? [] : await new TopicAdmin(raft, { timeoutMs }).list();
  for (const { name, entry } of topics) {
    if (
      !(entry instanceof Error) &&
      entry.state === "ready" &&
      entry.groups.some((id) => emptied.has(id))
    ) {
      await restoreQueues(raft, name, entry.groups, emptied);
    }
  }
}

/** For a run that has found nothing to do. Throws a usage error unless what `--confirm` names is removed or emptied, and every group is available. */
async function requireRecovered(
  raft: RaftClient,
  { confirm, empty = [], timeout }: RecoverOptions,
): Promise<ClusterStatus> {
  const status = await new ClusterAdmin(raft, { timeoutMs: timeout }).status();
  const unavailable = status.groups.flatMap(({ groupId, state, outlook }) =>
    state === "wanted" && outlook.spare < 0 ? groupId : [],
  );
  if (unavailable.length > 0) {
    throw usageError(
      `group ${unavailable.join(", ")} is unavailable, but this command cannot recover it now, so nothing was changed; dt cluster groups shows why. If its replicas cannot start, use dt log recover --group. If that cannot open any replica, pass the group to --empty`,
    );
  }
  if (
    empty.length > 0 &&
    confirm ===
      sentenceOf(
        [],
        empty.toSorted((a, b) => a - b),
      )
  ) {
    const emptied = await emptiedGroups(raft, timeout);
    if (empty.every((id) => emptied.some(({ groupId }) => groupId === id))) {
      return status;
    }
  }
  const named = nodesIn(confirm ?? "");
  const leader = status.nodes.find(({ nodeId }) => nodeId === status.groups[0]?.leaderId);
  if (named.length > 0 && leader !== undefined) {
    const { groups } = await raft.status(leader, timeout);
    const config = groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID)?.configuration;
    if (named.every((id) => config?.removed.includes(id))) {
      return status;
    }
  }
  const down = status.nodes.flatMap(({ nodeId, reason }) => (reason === "" ? [] : nodeId));
  const advice =
    down.length === 0
      ? ""
      : `; node ${down.join(", ")} does not respond: start it, or use dt cluster replace if it is lost`;
  throw usageError(`every group has its majority, so nothing was changed${advice}`);
}

function sentenceFor({ gone, groups }: ClusterPlan): string {
  const start = sentenceOf(
    gone,
    groups.flatMap(({ groupId, action }) => (action === "empty" ? groupId : [])),
  );
  const ignored = groups.flatMap((group) =>
    group.action === "force" && group.uncompared.length > 0
      ? `group ${group.groupId} will ignore its log on node ${group.uncompared.join(", ")}`
      : [],
  );
  return [start, ...ignored].join("; ");
}

function describePlan({ keep, gone, groups, isFenced }: ClusterPlan): string {
  const rows = groups.map((group) => [group.groupId, group.kind, describeChoice(group)]);
  return (
    formatTable(["group", "kind", "plan"], rows) +
    `survivors: node ${keep.map(({ nodeId }) => nodeId).join(", ")}\n` +
    `permanently abandoned: ${gone.length === 0 ? "replicas that do not run" : `node ${gone.join(", ")}`}. Data that only they had is lost, ACKNOWLEDGED WRITES INCLUDED\n` +
    (gone.length === 0
      ? ""
      : "to keep a node that is only stopped, start it, and run this command again\n") +
    (isFenced
      ? ""
      : "WARNING: the feature level is below 5, so you must keep those nodes stopped and restart all clients\n")
  );
}

function describeChoice(group: GroupChoice): string {
  switch (group.action) {
    case "keep":
      return "unchanged: its majority is kept";
    case "empty":
      return "no survivor has a usable replica: STARTS EMPTY";
    case "skip":
      return "no surviving voter runs it: stays unavailable until dt log recover --group, or a later run with --empty";
    case "force": {
      const { nodeId, index, timestampMs } = group.from;
      const written = timestampMs === 0 ? "" : `, written ${new Date(timestampMs).toISOString()}`;
      const least = group.missing > 0 ? `; at least ${group.missing} later entries are LOST` : "";
      const newer =
        group.uncompared.length > 0
          ? `; node ${group.uncompared.join(", ")} has not opened its log, which MAY BE NEWER`
          : "";
      return `continues on node ${nodeId} after entry ${index}${written}${least}${newer}`;
    }
  }
}
