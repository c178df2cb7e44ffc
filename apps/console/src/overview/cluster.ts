import type { Cluster, Move, Moves, Overview, Risk, SomeGroups } from "../api/responses.ts";
import { ask } from "../api/client.ts";

export function loadOverview(): Promise<Overview> {
  return ask("/console/overview");
}

/** With so many groups that `find` is about. */
export function loadCluster(find: string, limit: number): Promise<Cluster> {
  return ask(`/console/cluster?find=${encodeURIComponent(find)}&limit=${limit}`);
}

/** Moves members and leaders of groups until they are spread evenly; a trial only says which. */
export async function balance(isTrial: boolean): Promise<readonly Move[]> {
  return (await act({ action: "balance", isTrial })).moves;
}

/** Keeps the lead of all groups away from a node, or lets it lead again. */
export async function drain(nodeId: number, ends: boolean): Promise<void> {
  await act({ action: "drain", nodeId, ends });
}

export interface Successor {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** Takes a node out of the cluster for good; with null, the other nodes get its groups. */
export async function replaceNode(nodeId: number, successor: Successor | null): Promise<void> {
  await act({ action: "replace", nodeId, successor });
}

export async function transfer(groupId: number, leaderId: number): Promise<void> {
  await act({ action: "transfer", groupId, leaderId });
}

function act(action: object): Promise<Moves> {
  return ask("/console/cluster", { method: "POST", body: JSON.stringify(action) });
}

/** What a step does to groups, as the end of a sentence; `then` says when that is. */
export function riskText({ fragile, stopped }: Risk, then: string): string {
  const parts = [
    ...(stopped.count > 0 ? [`${groupList(stopped)} cannot write ${then}`] : []),
    ...(fragile.count > 0 ? [`one more failure stops ${groupList(fragile)}`] : []),
  ];
  return parts.length === 0 ? `no group is in danger ${then}` : parts.join(", and ");
}

export interface HealthSummary {
  readonly level: "good" | "warning" | "bad";
  readonly text: string;
}

/** The state of the cluster, what the next failure would cost, and which groups are under-replicated. */
export function assessHealth(overview: Overview): HealthSummary {
  const { level, text } = assessFailures(overview);
  const { underReplicated, groupCount } = overview;
  if (underReplicated.count === 0) {
    return { level, text };
  }
  const groups = groupsText("Group", underReplicated, groupCount);
  const warning = `${groups} ${underReplicated.count === 1 ? "has" : "have"} fewer replicas than wanted.`;
  return { level: level === "good" ? "warning" : level, text: `${text} ${warning}` };
}

function assessFailures({ nodes, groupCount, stopped, fragile }: Overview): HealthSummary {
  const silent = nodes.filter(({ reason }) => reason !== "").map(({ nodeId }) => nodeId);
  const missing =
    silent.length === 0
      ? "All nodes answer"
      : `${listOf("Node", silent)} ${silent.length === 1 ? "does" : "do"} not answer`;
  if (stopped.count > 0) {
    const cause = silent.length > 0 ? "too few voters" : "no leader yet";
    const text = `${groupsText("Group", stopped, groupCount)} cannot write: ${cause}.`;
    return { level: "bad", text: `${missing}. ${text}` };
  }
  if (fragile.count === groupCount && nodes.length === 1) {
    return { level: "good", text: "The only node answers. When it stops, everything does." };
  }
  if (fragile.count > 0) {
    const text = `One more failure stops ${groupsText("group", fragile, groupCount)}.`;
    return { level: silent.length > 0 ? "bad" : "warning", text: `${missing}. ${text}` };
  }
  return {
    level: silent.length > 0 ? "warning" : "good",
    text: `${missing}. Any one node may fail.`,
  };
}

/** Of so many groups. */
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
