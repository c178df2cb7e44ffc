import type { Cluster, Domain, Moves, Overview, Risk, SomeGroups } from "../api/responses.ts";
import { ask } from "../api/client.ts";

/** A replacement copies all data of a node. The node ends an action that makes no progress. */
const ACTION_MS = 3_600_000;

export function loadOverview(): Promise<Overview> {
  return ask("/console/overview");
}

/** Loads the nodes and up to `limit` groups that match `find`. */
export function loadCluster(find: string, limit: number): Promise<Cluster> {
  return ask(`/console/cluster?find=${encodeURIComponent(find)}&limit=${limit}`);
}

/** Spreads replicas and leaders evenly, if that still takes the moves of `plan`. Without `plan`, only returns the moves. */
export function balance(plan?: string): Promise<Moves> {
  return act({ action: "balance", plan });
}

/** Drains a node, or ends the drain. */
export async function drain(nodeId: number, ends: boolean): Promise<void> {
  await act({ action: "drain", nodeId, ends });
}

export interface Successor {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** Removes a node permanently. Without a successor, its groups move to the other nodes. */
export async function replaceNode(nodeId: number, successor: Successor | null): Promise<void> {
  await act({ action: "replace", nodeId, successor });
}

export async function transfer(groupId: number, leaderId: number): Promise<void> {
  await act({ action: "transfer", groupId, leaderId });
}

function act(action: object): Promise<Moves> {
  return ask("/console/cluster", {
    method: "POST",
    body: JSON.stringify(action),
    timeoutMs: ACTION_MS,
  });
}

/** Describes the risk of an operation as the end of a sentence. `then` says when the risk applies. */
export function riskText({ fragile, stopped }: Risk, then: string): string {
  const parts = [
    ...(stopped.count > 0 ? [`${groupList(stopped)} will be unavailable ${then}`] : []),
    ...(fragile.count > 0 ? [`${groupList(fragile)} cannot tolerate another failure`] : []),
  ];
  return parts.length === 0 ? `no group is at risk ${then}` : parts.join(", and ");
}

export interface HealthSummary {
  readonly level: "good" | "warning" | "bad";
  readonly text: string;
}

/** The state of the cluster, what the next failure would cost, and which groups are under-replicated. */
export function assessHealth(overview: Overview): HealthSummary {
  const { level, text } = assessFailures(overview);
  const { underReplicated, groupCount } = overview;
  const warnings: string[] = [];
  if (underReplicated.count > 0) {
    const groups = groupsText("Group", underReplicated, groupCount);
    warnings.push(`${groups} ${underReplicated.count === 1 ? "is" : "are"} under-replicated.`);
  }
  // That a cluster depends on its only zone needs no warning.
  const critical = overview.domains.filter(
    ({ nodes, stopped }) => stopped.count > 0 && nodes.length < overview.nodes.length,
  );
  if (critical.length > 0 && level !== "bad") {
    const names = critical.slice(0, MOST_NAMED).map(({ kind, name }) => `${kind} ${name}`);
    warnings.push(`The failure of ${names.join(" or ")} would make groups unavailable.`);
  }
  warnings.push(
    ...overview.warnings.map((each) => `${each.charAt(0).toUpperCase()}${each.slice(1)}.`),
  );
  return {
    level: level === "good" && warnings.length > 0 ? "warning" : level,
    text: [text, ...warnings].join(" "),
  };
}

export function failureText({ stopped }: Domain, groupCount: number): string {
  return stopped.count === 0
    ? "All groups stay available"
    : `${groupsText("Group", stopped, groupCount)} would be unavailable`;
}

function assessFailures({
  nodeId: ownId,
  nodes,
  groupCount,
  stopped,
  fragile,
  warnings,
}: Overview): HealthSummary {
  const silent = nodes.filter(({ reason }) => reason !== "").map(({ nodeId }) => nodeId);
  const missing =
    silent.length === 0
      ? "All nodes are up"
      : `${listOf("Node", silent)} ${silent.length === 1 ? "is" : "are"} unreachable`;
  if (stopped.count > 0) {
    const cause = silent.length > 0 ? "too few voters" : "no leader yet";
    const text = `${groupsText("Group", stopped, groupCount)} cannot accept writes: ${cause}.`;
    const voters = nodes.filter(({ role }) => role === "voter");
    const up = voters.filter(({ reason }) => reason === "").length;
    const quorum =
      2 * up > voters.length
        ? ""
        : `No quorum: node ${ownId} reaches ${up} of ${voters.length} voters. `;
    return { level: "bad", text: `${quorum}${missing}. ${text}` };
  }
  if (fragile.count === groupCount && nodes.length === 1) {
    return { level: "good", text: "The only node is up. The cluster cannot tolerate its failure." };
  }
  if (fragile.count > 0) {
    const text = `${groupsText("Group", fragile, groupCount)} cannot tolerate another failure.`;
    return { level: silent.length > 0 ? "bad" : "warning", text: `${missing}. ${text}` };
  }
  if (warnings.length > 0) {
    // A node that is up may be of no use to the others.
    return { level: "warning", text: `${missing}.` };
  }
  return {
    level: silent.length > 0 ? "warning" : "good",
    text: `${missing}. The cluster tolerates the failure of any one node.`,
  };
}

/** Names some of `groupCount` groups. */
function groupsText(what: "Group" | "group", some: SomeGroups, groupCount: number): string {
  const all = what === "Group" ? "All" : "all";
  return some.count === groupCount && groupCount > 1
    ? `${all} ${groupCount.toLocaleString("en")} groups`
    : listOf(what, some.first, some.count);
}

function groupList({ count, first }: SomeGroups): string {
  return listOf("group", first, count);
}

const MOST_NAMED = 5;

function listOf(what: string, ids: readonly number[], count: number = ids.length): string {
  const named = ids.slice(0, MOST_NAMED);
  const more = count > named.length ? ` and ${count - named.length} more` : "";
  return `${what}${count === 1 ? "" : "s"} ${named.join(", ")}${more}`;
}
