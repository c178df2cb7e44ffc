import { setTimeout as sleep } from "node:timers/promises";
import { ClusterAdmin, type ClusterStatus, type HostPort, type NodeRow } from "@dt/cluster";
import { formatAddress, riskOfAbsence } from "@dt/cluster/internal";
import type { Member } from "@dt/raft";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { usageError } from "../cli-error.ts";
import { describeFailure, nameCall } from "../failure.ts";
import { formatTable, printOutput } from "../output.ts";
import {
  adminCommand,
  lookAnyway,
  warn,
  warnOfDeparture,
  withAdmin,
  type AdminCommandOptions,
  type ConfirmOptions,
} from "./admin.ts";
import { withCluster } from "../client/connect.ts";
import { parseMember, parseNodeId, positiveInteger } from "../arguments.ts";
import { adviceOnLate } from "./members-command.ts";
import { describeDomains, warnOfPlacement } from "./zone-report.ts";

interface DrainOptions extends ConfirmOptions {
  readonly end: boolean;
  readonly requireQuorum: boolean;
  readonly zone?: string;
}

interface BalanceOptions extends AdminCommandOptions {
  readonly dryRun: boolean;
  readonly leaders: boolean;
  readonly every?: number;
}

/** Registers the commands that act on a node and all its groups. */
export function registerNodeCommands(cluster: Command, context: CliContext): void {
  adminCommand(cluster, "nodes")
    .description("list all nodes, their state, and how many groups each hosts and leads")
    .action(async (options: AdminCommandOptions) => {
      await printNodes(context, options, await lookAnyway(context, options));
    });
  adminCommand(cluster, "replace")
    .argument("<id>", "the node to replace; it may be down", parseNodeId)
    .argument("<id=host:port>", "the new node, already running with cluster.join", parseMember)
    .option("--yes", "skip the confirmation", false)
    .description("replace a node in all its groups; rerun to resume")
    .action((nodeId: number, successor: Member, options: ConfirmOptions) =>
      replaceNode(context, nodeId, successor, options),
    );
  adminCommand(cluster, "drain")
    .argument("[id]", "node id; default: the first node in --endpoints", parseNodeId)
    .option("--zone <name>", "drain all nodes of this zone")
    .option(
      "--require-quorum",
      "fail if a stop would end the quorum of a group with several replicas",
      true,
    )
    .option("--no-require-quorum", "drain anyway, to stop a whole cluster or one of two nodes")
    .option("--end", "end the drain, so that the node can lead again", false)
    .option("--yes", "skip the confirmation", false)
    .description("transfer all leaderships away from a node or zone until it restarts")
    .action((nodeId: number | undefined, options: DrainOptions) =>
      drainNode(context, nodeId ?? null, options),
    );
  adminCommand(cluster, "balance")
    .option("--dry-run", "only show what would move", false)
    .option("--leaders", "transfer leaderships only, and move no data", false)
    .option("--every <seconds>", "repeat at this interval until Ctrl-C", positiveInteger)
    .description("add missing replicas, then spread groups and their leaders evenly over the nodes")
    .action((options: BalanceOptions) =>
      options.every === undefined
        ? balance(context, options)
        : keepBalanced(context, options, options.every),
    );
}

async function replaceNode(
  context: CliContext,
  nodeId: number,
  successor: Member,
  options: ConfirmOptions,
): Promise<void> {
  const clusterStatus = await withAdmin(context, options, false, async (admin) => {
    await warnOfDeparture(context, admin, nodeId, successor.nodeId, options.yes);
    try {
      await admin.replaceNode(nodeId, successor);
    } catch (error) {
      if (nameCall(error).code === "DT_RAFT_MEMBERS_BEHIND") {
        context.advice = await admin.status().then(
          ({ nodes }) =>
            adviceOnLate({
              node: successor,
              isUndone: !nodes.some((each) => each.nodeId === successor.nodeId),
            }),
          () => null,
        );
      }
      throw error;
    }
    return admin.status();
  });
  await printNodes(context, options, clusterStatus);
}

async function drainNode(
  context: CliContext,
  given: number | null,
  options: DrainOptions,
): Promise<void> {
  const { zone, end, requireQuorum } = options;
  const checks = { requireQuorum };
  if (zone !== undefined && given !== null) {
    throw usageError("pass either a node id or --zone");
  }
  const clusterStatus = await withCluster(
    context,
    options,
    false,
    async (raft, { addresses }, time) => {
      const admin = new ClusterAdmin(raft, { timeoutMs: options.timeout });
      const confirm = async (
        what: string,
        isDrained: (node: NodeRow) => boolean,
      ): Promise<void> => {
        if (!end) {
          const now = await admin.status();
          const ids = now.nodes.filter(isDrained).map(({ nodeId }) => nodeId);
          const { stopped, fragile } = riskOfAbsence(now, ids);
          // The drain itself waits for the quorums of the groups with several replicas.
          const isChecked = (id: number): boolean =>
            requireQuorum &&
            now.groups.some(({ groupId, voters }) => groupId === id && voters.length > 1);
          const risk = { stopped: stopped.filter((id) => !isChecked(id)), fragile };
          await warn(context, `while ${what} is stopped`, risk, options.yes || !requireQuorum);
        }
      };
      if (zone !== undefined) {
        await confirm(`zone ${zone}`, (node) => node.zone === zone);
        return admin.drainZone(zone, end, checks);
      }
      const [first] = addresses as [HostPort, ...HostPort[]];
      const nodeId = given ?? (await raft.status(first, time.leftMs())).nodeId;
      await confirm(`node ${nodeId}`, (node) => node.nodeId === nodeId);
      return admin.drain(nodeId, end, checks);
    },
  );
  await printNodes(context, options, clusterStatus);
}

async function balance(context: CliContext, options: BalanceOptions): Promise<void> {
  const { dryRun: isTrial, leaders: leadersOnly } = options;
  const moves = await withAdmin(context, options, isTrial, async (admin) => {
    const made = await admin.balance({ isTrial, leadersOnly });
    if (!isTrial || made.length === 0) {
      warnOfPlacement(context, await admin.status());
    }
    return made;
  });
  const rows = moves.map(({ groupId, members, leaderId }) => [
    groupId,
    members.join(","),
    leaderId || "-",
  ]);
  const text =
    rows.length === 0 ? "nothing to move\n" : formatTable(["group", "members", "leader"], rows);
  await printOutput(context, options, moves, () => text);
}

/** Continues after a failure, because the cause, such as a node that is down, may be gone by the next round. */
async function keepBalanced(
  context: CliContext,
  options: BalanceOptions,
  seconds: number,
): Promise<never> {
  for (;;) {
    await balance(context, options).catch((error: unknown) => {
      context.terminal.stderr.write(`dt: ${describeFailure(error, context.advice).text}\n`);
    });
    await sleep(seconds * 1000);
  }
}

const HEAD = ["node", "address", "role", "state", "groups", "leads"];

async function printNodes(
  context: CliContext,
  options: AdminCommandOptions,
  clusterStatus: ClusterStatus,
): Promise<void> {
  const { nodes } = clusterStatus;
  const labels = (["zone", "machine"] as const).filter((label) =>
    nodes.some((node) => label in node),
  );
  const rows = nodes.map((node) => [
    node.nodeId,
    formatAddress(node),
    node.role,
    stateOf(node),
    node.groups,
    node.leads,
    ...labels.map((label) => node[label] ?? "-"),
  ]);
  await printOutput(
    context,
    options,
    nodes,
    () => formatTable([...HEAD, ...labels], rows) + describeDomains(clusterStatus),
  );
}

function stateOf({ reason, isDrained }: NodeRow): string {
  if (reason !== "") {
    return `${reason === "DT_RAFT_WRONG_STORE" ? "rejected" : "no response"}: ${reason}`;
  }
  return isDrained ? "drained" : "serves";
}
