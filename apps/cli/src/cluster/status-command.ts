import { CONFIG_GROUP_ID, GroupAdmin, type HostPort } from "@dt/cluster";
import {
  describeUnderReplication,
  askNodes,
  describeDifference,
  failedRolloutsOf,
  formatAddress,
  NO_GROUP,
  problemsOf,
  span,
  warningsOf,
  type NodeReport,
} from "@dt/cluster/internal";
import { errorCodeOf } from "@dt/codec/internal";
import type { RaftClient } from "@dt/raft";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { CliExit } from "../exit-code.ts";
import { formatJson, formatTable } from "../output.ts";
import { print } from "../terminal.ts";
import { adminCommand, nameGroups, type AdminCommandOptions } from "./admin.ts";
import { formatWeakParts, weakPartsOf, type ClusterLayout } from "./weak-parts.ts";
import {
  adviceOnAddresses,
  findUnlistedLeader,
  isMixed,
  viewCluster,
  type ClusterView,
  type NodeView,
} from "../client/cluster-view.ts";
import { withClient } from "../client/connect.ts";

const STATUS_TIMEOUT_MS = 2000;
const ELECTION_MS = 3000;

export function registerStatusCommand(cluster: Command, context: CliContext): void {
  adminCommand(cluster, "status")
    .description(
      "show the status of each endpoint and of the leader; exits with 5 if the config group has no leader, and with 1 if the endpoints belong to different clusters or histories",
    )
    .action((options: AdminCommandOptions) => showStatus(context, options));
}

async function showStatus(context: CliContext, options: AdminCommandOptions): Promise<void> {
  const timeoutMs = Math.min(options.timeout, STATUS_TIMEOUT_MS);
  const { view, reports, layout } = await withClient(
    context,
    options,
    async (client, endpoints) => {
      const given = await viewCluster(client, endpoints.addresses, timeoutMs);
      const leader = await findUnlistedLeader(client, endpoints.addresses, given, timeoutMs);
      const addresses = [...endpoints.addresses, ...(leader === null ? [] : [leader])];
      const seen = leader === null ? given : await viewCluster(client, addresses, timeoutMs);
      const read = await readReports(client, addresses, seen, timeoutMs);
      return {
        view: seen,
        reports: read,
        layout: isMixed(seen) ? null : await readLayout(client, addresses, seen, read, timeoutMs),
      };
    },
  );
  const drained = reports.filter(({ isDrained }) => isDrained).map(({ nodeId }) => nodeId);
  const differences = reports.flatMap((report) => report.differences);
  const sick = reports.flatMap(({ nodeId, groups }) =>
    groups
      .filter(
        ({ phase, code, divergedIndex }) =>
          phase === "failed" || code === "DT_RAFT_INCOMPLETE" || divergedIndex !== undefined,
      )
      .map((group) => ({ ...group, nodeId })),
  );
  const problems = [...Map.groupBy(sick, ({ groupId }) => groupId)].flatMap(([groupId, replicas]) =>
    problemsOf(replicas).map((problem) => ({ groupId, ...problem })),
  );
  const underReplicated = underReplicatedIn(reports);
  const weakParts = layout === null ? [] : weakPartsOf(layout);
  const all = layout?.reports ?? reports;
  const warnings = [...warningsOf(all, layout?.down ?? []), ...describeLeaderless(reports)];
  const failedRollouts = failedRolloutsOf(all);
  const scrubs = all.flatMap(({ nodeId, health }) =>
    health?.scrubAgeMs === undefined ? [] : { nodeId, ageMs: health.scrubAgeMs },
  );
  const featureLevel = layout === null ? null : featureLevelOf(layout);
  const { stdout, stderr } = context.terminal;
  const isJson = options.output === "json";
  const text = isJson
    ? formatJson({
        ...view,
        drained,
        differences,
        ...(problems.length > 0 && { problems }),
        ...(warnings.length > 0 && { warnings }),
        ...(failedRollouts.length > 0 && { failedRollouts }),
        ...(scrubs.length > 0 && { scrubs }),
        ...(featureLevel !== null && { featureLevel }),
        underReplicated,
        weakParts,
      })
    : formatStatus(view);
  await print(stdout, text);
  if (drained.length > 0 && !isJson) {
    const nodes = drained.map((nodeId) => `node ${nodeId}`).join(", ");
    await print(stdout, `drained (leads no group until it restarts): ${nodes}\n`);
  }
  for (const warning of isJson ? [] : [...warnings, ...failedRollouts.map(describeFailedRollout)]) {
    await print(stdout, `${warning}\n`);
  }
  for (const difference of isJson ? [] : differences) {
    await print(stdout, `${describeDifference(difference)}\n`);
  }
  for (const { groupId, nodeId, reason } of isJson ? [] : problems) {
    await print(stdout, `group ${groupId} on node ${nodeId}: ${reason}\n`);
  }
  if (!isJson && underReplicated.length > 0) {
    await print(stdout, formatUnderReplicated(underReplicated));
  }
  if (!isJson && layout !== null && weakParts.length > 0 && view.leader !== null) {
    await print(stdout, formatWeakParts(weakParts, layout.nodes.size));
  }
  // Scripts expect nothing after the table of a healthy cluster.
  if (!isJson && featureLevel !== null) {
    const holders = featureLevel.heldBackBy.map(
      ({ nodeId, reason }) => `node ${nodeId} (${reason})`,
    );
    if (holders.length > 0 || stdout.isTTY === true) {
      const rest = holders.length > 0 ? `, held back by ${holders.join(", ")}` : "";
      await print(
        stdout.isTTY === true ? stdout : stderr,
        `feature level ${featureLevel.level}${rest}\n`,
      );
    }
  }
  if (!isJson && scrubs.length > 0 && (stdout.isTTY === true || problems.length > 0)) {
    const ages = scrubs.map(({ nodeId, ageMs }) => `${span(ageMs)} ago on node ${nodeId}`);
    await print(stdout, `last full scrub: ${ages.join(", ")}\n`);
  }
  if (isMixed(view)) {
    await print(
      stderr,
      "dt: the endpoints belong to different clusters or histories; correct the endpoints, and stop the nodes that a recovery or restore has replaced\n",
    );
    context.exitCode = CliExit.failed;
  }
  if (view.leader === null) {
    const reachable = view.nodes.filter((node) => node.isReachable).length;
    await print(stderr, `dt: no leader; ${reachable} of ${view.nodes.length} nodes respond\n`);
    if (reachable > 0 && view.nodes.every((node) => !node.isReachable || node.isRemoved)) {
      await print(
        stderr,
        "  the cluster has removed these nodes: stop them, and use its other nodes\n",
      );
    } else if (reachable > 0) {
      await print(stderr, "  if a majority is permanently lost, run dt cluster recover\n");
    }
    context.advice ??= adviceOnAddresses(view);
    context.exitCode = CliExit.unavailable;
  }
}

interface FeatureLevel {
  readonly level: number;
  /** Empty unless the version of some node supports a higher level. */
  readonly heldBackBy: readonly { readonly nodeId: number; readonly reason: string }[];
}

function featureLevelOf({ level, nodes, reports }: Layout): FeatureLevel {
  const canRise = reports.some(({ health }) => (health?.knownLevel ?? 0) > level);
  const heldBackBy = (canRise ? [...nodes.keys()] : []).flatMap((nodeId) => {
    const report = reports.find((each) => each.nodeId === nodeId);
    const { knownLevel = 0, maxLevel = 0 } = report?.health ?? {};
    if (knownLevel <= level) {
      return { nodeId, reason: report === undefined ? "no response" : "older version" };
    }
    return maxLevel <= level ? { nodeId, reason: "raft.maxLevel" } : [];
  });
  return { level, heldBackBy };
}

/** Names the groups whose replicas on these nodes have all been without a leader for longer than an election takes. */
function describeLeaderless(reports: readonly NodeReport[]): string[] {
  const running = reports.flatMap(({ groups }) =>
    groups.filter(({ phase }) => phase === "running"),
  );
  const ids = [...Map.groupBy(running, ({ groupId }) => groupId)].flatMap(([groupId, replicas]) =>
    replicas.every(({ leaderlessMs }) => leaderlessMs > ELECTION_MS) ? groupId : [],
  );
  return ids.length === 0 ? [] : [`${nameGroups(ids)}: no leader; see dt cluster groups`];
}

function describeFailedRollout(namespace: string): string {
  return `the last rollout of ${namespace} failed and was rolled back: see dt config history ${namespace}`;
}

/** Skips removed nodes, and those that do not provide a report or deny it to this user. */
async function readReports(
  client: RaftClient,
  addresses: readonly HostPort[],
  { nodes }: ClusterView,
  timeoutMs: number,
): Promise<NodeReport[]> {
  const reachable = nodes.flatMap((node, at) => {
    const address = addresses[at];
    return node.isReachable && !node.isRemoved && address !== undefined
      ? [{ nodeId: node.nodeId, ...address }]
      : [];
  });
  const responses = await askNodes(client, reachable, timeoutMs, 0, true);
  return responses.flatMap(({ report }) => report ?? []);
}

interface Layout extends ClusterLayout {
  /** The feature level of the config group. */
  readonly level: number;
  /** Includes the members that are not among the endpoints. */
  readonly reports: readonly NodeReport[];
  /** The members that the table already shows as unreachable. */
  readonly down: readonly number[];
}

/** Returns null if no node provides it to this user. The rest of the status is still useful then. */
async function readLayout(
  client: RaftClient,
  addresses: readonly HostPort[],
  { nodes }: ClusterView,
  reports: readonly NodeReport[],
  timeoutMs: number,
): Promise<Layout | null> {
  const [newest] = reports.toSorted((a, b) => b.revision - a.revision);
  const address =
    addresses[nodes.findIndex((node) => node.isReachable && node.nodeId === newest?.nodeId)];
  if (address === undefined) {
    return null;
  }
  try {
    const [status, groups] = await Promise.all([
      client.status(address, timeoutMs),
      new GroupAdmin(client, { timeoutMs }).list({ stale: true }),
    ]);
    const config = status.groups.find(({ groupId }) => groupId === CONFIG_GROUP_ID);
    const { members = [], voters = [] } = config?.configuration ?? {};
    const asked = new Set(nodes.map((node) => node.address));
    const others = members.filter((member) => !asked.has(formatAddress(member)));
    const responses = await askNodes(client, others, timeoutMs / 2, NO_GROUP, true);
    const all = [...reports, ...responses.flatMap(({ report }) => report ?? [])];
    const portsOf = (id: number): string[] | null =>
      all.find(({ nodeId }) => nodeId === id)?.ports?.names ?? null;
    const silent = new Set(nodes.flatMap((node) => (node.isReachable ? [] : node.address)));
    return {
      level: config?.level ?? 0,
      reports: all,
      down: members.flatMap((member) => (silent.has(formatAddress(member)) ? member.nodeId : [])),
      nodes: new Map(members.map(({ nodeId }) => [nodeId, portsOf(nodeId)])),
      voters,
      groups,
    };
  } catch (error) {
    if (errorCodeOf(error).startsWith("DT_")) {
      return null;
    }
    throw error;
  }
}

/** Each node reports on the whole cluster. Nodes with outdated cluster metadata are ignored. */
function underReplicatedIn(reports: readonly NodeReport[]): NodeReport["underReplicated"] {
  const newest = Math.max(...reports.map(({ revision }) => revision));
  const groups = reports
    .filter(({ revision }) => revision === newest)
    .flatMap((report) => report.underReplicated);
  return [...new Map(groups.map((group) => [group.groupId, group])).values()].toSorted(
    (a, b) => a.groupId - b.groupId,
  );
}

/** One line for each pair of counts. */
function formatUnderReplicated(groups: NodeReport["underReplicated"]): string {
  const byText = Map.groupBy(groups, ({ replicas, wantedReplicas }) =>
    describeUnderReplication(replicas, wantedReplicas),
  );
  return [...byText]
    .map(([text, some]) => `${nameGroups(some.map(({ groupId }) => groupId))}: ${text}\n`)
    .join("");
}

const HEAD = ["node", "address", "role", "term", "commit", "applied", "last", "leader"];

function formatStatus({ nodes }: ClusterView): string {
  const notes = [...nodes.map(formatRejections), ...nodes.map(formatWrongMtu)];
  return formatTable(HEAD, nodes.map(row)) + notes.join("");
}

function formatWrongMtu(node: NodeView): string {
  if (!node.isReachable || node.wrongMtu === undefined) {
    return "";
  }
  const names = node.wrongMtu.map((nodeId) => `node ${nodeId}`).join(", ");
  return `full-size packets from node ${node.nodeId} do not reach ${names}: check the MTU\n`;
}

/** Formats one line for each reason why the node is not connected to its peers. */
function formatRejections(node: NodeView): string {
  if (!node.isReachable) {
    return "";
  }
  const reasons = new Map(node.refusals.map(({ code, message }) => [message, code]));
  return [...reasons]
    .map(([message, code]) => {
      const others = node.refusals.filter((each) => each.message === message);
      const names = others.map(({ nodeId }) => `node ${nodeId}`).join(", ");
      const reason = message.startsWith(code) ? message : `${code}: ${message}`;
      return `node ${node.nodeId} has no connection to ${names}: ${reason}\n`;
    })
    .join("");
}

function row(node: NodeView): (string | number)[] {
  if (!node.isReachable) {
    return ["-", node.address, `unreachable: ${node.reason}`, "-", "-", "-", "-", "-"];
  }
  const { nodeId, address, role, term, commitIndex, appliedIndex, lastIndex, leaderId } = node;
  const running = node.isRemoved ? "removed" : role;
  const state = node.stoppedCode === "" ? running : `stopped: ${node.stoppedCode}`;
  return [nodeId, address, state, term, commitIndex, appliedIndex, lastIndex, leaderId || "-"];
}
