import {
  ServerError,
  GroupAdmin,
  type ClusterAdmin,
  type GroupHealth,
  type GroupRow,
  type ListedGroup,
} from "@dt/cluster";
import { COORDINATOR_KIND, failureDomains, FLAT_KIND, PARTITION_KIND } from "@dt/cluster/internal";
import { TopicAdmin } from "@dt/mq/broker";
import type { RaftClient } from "@dt/raft";
import { InvalidArgumentError, Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { formatJson, formatTable, printOutput } from "../output.ts";
import { print } from "../terminal.ts";
import {
  adminCommand,
  lookAnyway,
  withAdmin,
  type AdminCommandOptions,
  type ConfirmOptions,
} from "./admin.ts";
import { parseNodeId, positiveInteger } from "../arguments.ts";
import { usageError } from "../cli-error.ts";
import { withCluster } from "../client/connect.ts";
import { requireConfirmation } from "../prompt.ts";
import { describeDomains, warnOfPlacement } from "./zone-report.ts";

interface AddOptions extends AdminCommandOptions {
  readonly kind: string;
  readonly id?: number;
  readonly nodes?: readonly number[];
  readonly replicas: string;
}

/** With two replicas, a witness also votes. */
const REPLICAS = [2, 3] as const;

export function registerGroupCommands(cluster: Command, context: CliContext): void {
  adminCommand(cluster, "groups")
    .description(
      "list all groups and their state on each node; exits with 1 if a group has a problem, and with 5 if the config group has no reachable leader",
    )
    .action((options: AdminCommandOptions) => showGroups(context, options));
  adminCommand(cluster, "add-group")
    .option("--kind <name>", "a group kind that the nodes support", "tree")
    .option("--nodes <ids>", "the voting nodes, separated by commas", parseNodeIds)
    .addOption(
      new Option(
        "--replicas <n>",
        "number of replicas; with 2, a witness in the config group also votes",
      )
        .choices(REPLICAS.map(String))
        .default("3"),
    )
    .option("--id <number>", "group id; default: a new id", positiveInteger)
    .description("add a group to the running cluster; by default on the least loaded nodes")
    .action((options: AddOptions) => addGroup(context, options));
  adminCommand(cluster, "remove-group")
    .argument("<id>", "group id", positiveInteger)
    .option("--yes", "skip the confirmation", false)
    .description("remove a group and delete its data on every node")
    .action((groupId: number, options: ConfirmOptions) => removeGroup(context, groupId, options));
}

function parseNodeIds(text: string): readonly number[] {
  const ids = text.split(",").map((each) => parseNodeId(each.trim()));
  if (new Set(ids).size < ids.length) {
    throw new InvalidArgumentError("A node is listed twice.");
  }
  return ids;
}

async function showGroups(context: CliContext, options: AdminCommandOptions): Promise<void> {
  const clusterStatus = await lookAnyway(context, options);
  const domains = failureDomains(clusterStatus).map(({ kind, name, stopped }) => ({
    domain: { kind, name },
    stopped: new Set(stopped),
  }));
  const groups = clusterStatus.groups.map((row) => {
    const dependsOn = domains
      .filter(({ stopped }) => stopped.has(row.groupId))
      .map(({ domain }) => domain);
    return domains.length === 0 ? row : { ...row, dependsOn };
  });
  await printRows(context, options, groups, describeDomains(clusterStatus));
  if (groups.some(({ problems, outlook }) => problems.length > 0 || isUnavailable(outlook))) {
    context.exitCode ||= CliExit.failed;
  }
}

async function addGroup(context: CliContext, options: AddOptions): Promise<void> {
  const { kind, id, nodes } = options;
  const replicas = Number(options.replicas);
  const hasWitness = replicas === 2;
  if (hasWitness && nodes !== undefined && nodes.length !== replicas) {
    throw usageError("--replicas 2 requires exactly two nodes in --nodes");
  }
  if (kind === PARTITION_KIND || kind === COORDINATOR_KIND) {
    throw usageError(
      `no topic would use this group; dt mq topic create adds the groups of kind ${kind}`,
    );
  }
  const row = await withAdmin(context, options, false, async (admin) => {
    const there = id === undefined ? null : await findAsked(admin, id, options);
    const members = nodes ?? (await admin.choose(replicas));
    const { groupId } =
      there ?? (await admin.groups.add({ groupId: id, kind, members, hasWitness }));
    const rowIn = ({ groups }: { readonly groups: readonly GroupRow[] }) =>
      groups.find((each) => each.groupId === groupId) ?? null;
    const clusterStatus = await admin.until((now) => isServing(rowIn(now)));
    warnOfPlacement(context, clusterStatus, [groupId]);
    return rowIn(clusterStatus);
  });
  if (row !== null) {
    await printRows(context, options, [row]);
  }
  if (!isServing(row)) {
    await print(
      context.terminal.stderr,
      "dt: the group was added, but is not yet running on all its nodes: see dt cluster groups\n",
    );
    context.exitCode = CliExit.unavailable;
  }
}

/**
 * Returns the group if it already exists as requested, because an earlier call was interrupted or
 * its response was lost.
 */
async function findAsked(
  admin: ClusterAdmin,
  groupId: number,
  { kind, nodes, replicas }: AddOptions,
): Promise<ListedGroup | null> {
  const listed = await admin.groups.get(groupId);
  if (listed === null || listed.entry instanceof ServerError) {
    return null;
  }
  const { entry } = listed;
  const size = nodes?.length ?? Number(replicas);
  const hasNodes =
    entry.members.length === size && (nodes ?? []).every((id) => entry.members.includes(id));
  const isAsked = entry.state === "wanted" && entry.kind === kind && hasNodes;
  return isAsked && (entry.witness !== undefined) === (replicas === "2") ? listed : null;
}

function isServing(row: GroupRow | null): boolean {
  const { members, leaderId, nodes } = row ?? { members: [], leaderId: 0, nodes: [] };
  const running = nodes.filter(({ phase }) => phase === "running").map(({ nodeId }) => nodeId);
  return leaderId !== 0 && members.every((id) => running.includes(id));
}

function isUnavailable({ spare, advice }: GroupHealth): boolean {
  return spare < 0 && advice !== "";
}

async function removeGroup(
  context: CliContext,
  groupId: number,
  options: ConfirmOptions,
): Promise<void> {
  const before = await withCluster(context, options, true, async (raft) => {
    const listed = await new GroupAdmin(raft, { timeoutMs: options.timeout }).get(groupId);
    if (listed === null) {
      throw new ServerError({ code: "DT_SERVER_GROUP_UNKNOWN", groupId });
    }
    const use = await useOf(raft, listed);
    if (use !== null) {
      throw new ServerError({ code: "DT_SERVER_GROUP_INVALID", groupId, problems: [use] });
    }
    return listed;
  });
  if (!options.yes) {
    await confirm(context, groupId, warningOf(before));
  }
  const { groups } = await withAdmin(context, options, false, async (admin) => {
    await admin.groups.remove(groupId);
    return admin.until((clusterStatus) =>
      clusterStatus.groups.every((each) => each.groupId !== groupId),
    );
  });
  const left = groups.find((each) => each.groupId === groupId);
  const nodes = left?.nodes.map(({ nodeId }) => nodeId) ?? [];
  const rest = nodes.length === 0 ? "" : `; still in progress on node ${nodes.join(", ")}`;
  await printOutput(
    context,
    options,
    { groupId, state: "removed", nodes },
    () =>
      `removed group ${groupId}${rest}. A node that is down deletes its data when it restarts\n`,
  );
}

/** Why dt itself needs the group, or null. Nothing would create it again. */
async function useOf(raft: RaftClient, { groupId, entry }: ListedGroup): Promise<string | null> {
  if (entry instanceof ServerError || entry.state === "removed") {
    return null;
  }
  switch (entry.kind) {
    case COORDINATOR_KIND:
      return "it stores the offsets of consumer groups; delete those with dt mq group delete";
    case FLAT_KIND:
      return (await new GroupAdmin(raft).etcdGroupId()) === groupId
        ? "it is the store of the etcd port; delete its keys instead"
        : null;
    case PARTITION_KIND: {
      const topic = (await new TopicAdmin(raft).list()).find(
        ({ entry: own }) => !(own instanceof Error) && own.groups.includes(groupId),
      );
      return topic === undefined
        ? null
        : `it is a partition of topic ${topic.name}; use dt mq topic delete`;
    }
    default:
      return null;
  }
}

function warningOf({ groupId, entry }: ListedGroup): string {
  const what =
    entry instanceof ServerError
      ? `group ${groupId}`
      : `group ${groupId} (${entry.kind}) on nodes ${entry.members.join(", ")}`;
  return `this deletes all data of ${what}`;
}

async function confirm({ terminal }: CliContext, groupId: number, warning: string): Promise<void> {
  const question = `dt: ${warning}. Type ${groupId} to confirm: `;
  const problem = `${warning}; nothing was changed. Pass --yes to confirm`;
  await requireConfirmation(terminal, question, String(groupId), problem);
}

const HEAD = ["group", "kind", "state", "members", "leader", "term", "lag", "may fail", "nodes"];

/** The table of `dt cluster groups`. */
export async function printRows(
  { terminal }: CliContext,
  { output }: AdminCommandOptions,
  rows: readonly GroupRow[],
  footer: string = "",
): Promise<void> {
  if (output === "json") {
    await print(terminal.stdout, formatJson(rows));
    return;
  }
  const hasZones = rows.some(({ leaderZones }) => leaderZones !== undefined);
  const table = formatTable(
    hasZones ? [...HEAD, "leader zones"] : HEAD,
    rows.map(({ groupId, kind, state, members, leaderId, outlook, nodes, leaderZones }) => [
      groupId,
      kind || "?",
      state,
      members.join(","),
      leaderId || "-",
      outlook.term,
      outlook.lag,
      outlook.spare < 0 ? "unavailable" : outlook.spare,
      describeNodes(nodes),
      ...(hasZones ? [leaderZones?.join(",") ?? "-"] : []),
    ]),
  );
  await print(terminal.stdout, table + rows.map(describeProblems).join("") + footer);
}

/** `running 1,2  failed 3` */
function describeNodes(nodes: GroupRow["nodes"]): string {
  const phases = Map.groupBy(nodes, ({ phase }) => phase);
  return [...phases]
    .map(([phase, each]) => `${phase} ${each.map(({ nodeId }) => nodeId).join(",")}`)
    .join("  ");
}

/** One line for each reason. */
function describeProblems({ groupId, problems, outlook }: GroupRow): string {
  const reasons = Map.groupBy(problems, ({ reason }) => reason);
  const lines = [...reasons].map(([reason, each]) => {
    const nodes = each.map(({ nodeId }) => `node ${nodeId}`).join(", ");
    return `group ${groupId} on ${nodes}: ${reason}\n`;
  });
  const advice = outlook.advice === "" ? "" : `group ${groupId}: ${outlook.advice}\n`;
  return lines.join("") + advice;
}
