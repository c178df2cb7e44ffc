import type { Member, Configuration } from "@dt/raft";
import type { ListedGroup } from "../metadata/group-entry.ts";
import { labelsOf, NO_TOPOLOGY, type NodeLabels, type Topology } from "../metadata/labels.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { areSameNodes } from "../metadata/next-members.ts";
import { withSystemReplicas } from "../metadata/system-groups.ts";
import { validEntry } from "../metadata/valid-groups.ts";
import {
  countReplicas,
  describeUnderReplication,
  REPLICAS_WITH_WITNESS,
} from "../metadata/wanted-replicas.ts";
import {
  followedIn,
  NO_RECORD_SPARE,
  healthOf,
  recordSpareOf,
  type GroupHealth,
  type NodeFacts,
} from "./group-health.ts";
import type { NodeResponse } from "./node-reports.ts";

/** The phase of a group's replica on one node. */
interface GroupOnNode {
  readonly nodeId: number;
  readonly phase: string;
  /** The replica runs, but does not hear from the group's leader. It cannot vote for that leader's entries. */
  readonly isCutOff?: true;
  /** The replica gets no entries, because its disk is nearly full. It catches up when it has space. */
  readonly isPaused?: true;
}

/** The status of one group. */
export interface GroupRow {
  readonly groupId: number;
  readonly kind: string;
  /**
   * `wanted`; `removed` while a node still has the group's data; or `unknown` if the group is not
   * in the cluster metadata.
   */
  readonly state: "wanted" | "removed" | "unknown";
  /** The wanted voters. For a group that is not in the cluster metadata, the current voters. */
  readonly members: readonly number[];
  /** The current voters as reported by the leader, or by another node if there is no leader. */
  readonly voters: readonly number[];
  /** How many nodes of the cluster have a replica, whether they are up or down. */
  readonly replicas: number;
  /** The group is under-replicated while `replicas` is lower. */
  readonly wantedReplicas: number;
  /** Whether a witness record in the config group provides an extra vote. */
  readonly hasWitness: boolean;
  /** Present while a resize to two replicas has not added the witness. */
  readonly wantsWitness?: true;
  /** The witness record is lost. The witness cannot vote until it is renewed. */
  readonly lacksRecord: boolean;
  /** 0 if no leader is known. */
  readonly leaderId: number;
  /** The preferred leader zones, best first: the group's own, or else the cluster's. Absent if there are none. */
  readonly leaderZones?: readonly string[];
  readonly nodes: readonly GroupOnNode[];
  /** The health of the group. */
  readonly outlook: GroupHealth;
  readonly problems: readonly {
    readonly nodeId: number;
    readonly code: string;
    readonly reason: string;
  }[];
}

/** The status of one node. */
export interface NodeRow extends NodeLabels {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  /** The node's role in the config group. */
  readonly role: "voter" | "observer";
  /** Why the node is unreachable. Empty if it responds. */
  readonly reason: string;
  /** Whether the node is drained, and so transfers the leadership of its groups to other nodes. */
  readonly isDrained: boolean;
  /** The number of groups that the node votes in. `leads` is the number that it leads. */
  readonly groups: number;
  readonly leads: number;
}

/** The status of a cluster at one moment: the wanted state, and the state that the nodes report. */
export interface ClusterStatus {
  readonly nodes: readonly NodeRow[];
  /** The config group comes first. */
  readonly groups: readonly GroupRow[];
}

/** Whether exactly these nodes vote in a group. An undefined group has no voters. */
export function hasVoters(group: GroupRow | undefined, members: readonly number[]): boolean {
  const { voters = [] } = group ?? {};
  return areSameNodes(voters, members);
}

/** The config group as its leader sees it, or as another node does while there is no leader. */
export interface ConfigGroupStatus {
  readonly configuration?: Pick<Configuration, "members" | "voters"> | undefined;
  readonly leaderId: number;
  readonly term: number;
  readonly lastIndex: number;
  readonly leaderlessMs: number;
  /** A cause of an outage that the reports do not show. */
  readonly advice?: string | null;
  readonly progress: readonly { readonly nodeId: number; readonly matchIndex: number }[];
}

/** The groups as listed in the cluster metadata. */
export interface Listed {
  readonly groups: readonly ListedGroup[];
  /** See `GroupAdmin.withoutWitness`. */
  readonly withoutWitness: ReadonlySet<number>;
  /** See `GroupAdmin.wantedReplicas`. */
  readonly wantedReplicas: ReadonlyMap<number, number>;
  readonly topology?: Topology;
  /** See `GroupAdmin.etcdGroupId`. */
  readonly etcdGroupId?: number;
}

/** Combines the cluster metadata with the reports of the nodes. */
export function buildClusterStatus(
  first: ConfigGroupStatus,
  listed: Listed,
  responses: readonly NodeResponse[],
): ClusterStatus {
  const { nodes: stored, leaderZones } = listed.topology ?? NO_TOPOLOGY;
  const config = { ...firstRow(first, responses), ...(leaderZones.length > 0 && { leaderZones }) };
  const groups = [config, ...otherRows(listed, responses, config)];
  const { members = [], voters = [] } = first.configuration ?? {};
  return {
    groups,
    nodes: members.map((member) =>
      nodeRow(member, voters, groups, responses, stored.get(member.nodeId)),
    ),
  };
}

/** A follower learns of a new leader within this time. */
const CUT_OFF_MS = 2000;

function onNode(
  { nodeId, phase, leaderlessMs }: Pick<Found, "nodeId" | "phase" | "leaderlessMs">,
  leaderId: number,
  paused: readonly number[] = [],
): GroupOnNode {
  const isCutOff = phase === "running" && leaderId !== 0 && leaderlessMs > CUT_OFF_MS;
  const isPaused = paused.includes(nodeId);
  return { nodeId, phase, ...(isCutOff && { isCutOff }), ...(isPaused && { isPaused }) };
}

function firstRow(first: ConfigGroupStatus, responses: readonly NodeResponse[]): GroupRow {
  const { configuration, leaderId, term, lastIndex, leaderlessMs, progress } = first;
  const members = (configuration?.voters ?? []).toSorted((a, b) => a - b);
  const nodes = members.flatMap((nodeId) => {
    const report = responses.find((each) => each.nodeId === nodeId)?.report;
    const own = { nodeId, phase: "running", leaderlessMs: report?.health?.leaderlessMs ?? 0 };
    return report ? onNode(own, leaderId) : [];
  });
  const lags = progress
    .filter(({ nodeId }) => members.includes(nodeId))
    .map(({ matchIndex }) => lastIndex - matchIndex);
  const reported = { term, lag: Math.max(0, ...lags), aloneMs: 0, leaderlessMs, witnessFault: "" };
  const row = { groupId: CONFIG_GROUP_ID, voters: members, hasWitness: false, leaderId };
  const running = nodes.map(({ nodeId, isCutOff }) => ({ ...reported, nodeId, isCutOff }));
  const health = healthOf({ ...row, recordSpare: 0, running, abandoned: abandonedIn(responses) });
  return {
    ...row,
    kind: "config",
    state: "wanted",
    members,
    replicas: members.length,
    wantedReplicas: members.length,
    lacksRecord: false,
    nodes,
    outlook: { ...health, advice: [first.advice, health.advice].filter(Boolean).join("; ") },
    problems: [],
  };
}

function otherRows(
  { groups, withoutWitness, wantedReplicas: stored, etcdGroupId = 0 }: Listed,
  responses: readonly NodeResponse[],
  config: GroupRow,
): GroupRow[] {
  const reachable = new Set(
    responses.flatMap(({ nodeId, report }) => (report === null ? [] : nodeId)),
  );
  const nodes = new Set(responses.map(({ nodeId }) => nodeId));
  const abandoned = abandonedIn(responses);
  const wantedReplicas = withSystemReplicas(stored, groups, etcdGroupId, config.voters.length);
  const cluster = { config, nodes, reachable, abandoned, withoutWitness, wantedReplicas };
  const wanted = new Map(groups.map((group) => [group.groupId, group]));
  const found = Map.groupBy(
    responses.flatMap(({ nodeId, report }) =>
      (report?.groups ?? []).map((group) => ({ ...group, nodeId })),
    ),
    ({ groupId }) => groupId,
  );
  return [...new Set([...wanted.keys(), ...found.keys()])]
    .toSorted((a, b) => a - b)
    .map((groupId) => rowOf(groupId, wanted.get(groupId), found.get(groupId) ?? [], cluster))
    .filter((row) => row.state !== "removed" || row.nodes.length > 0);
}

function abandonedIn(responses: readonly NodeResponse[]): number[] {
  return responses.flatMap(({ report }) => report?.abandoned?.nodeIds ?? []);
}

type Found = NonNullable<NodeResponse["report"]>["groups"][number] & { readonly nodeId: number };

/** The cluster-wide inputs to the status of a group. */
interface Around extends Omit<Listed, "groups"> {
  readonly config: GroupRow;
  readonly nodes: ReadonlySet<number>;
  readonly reachable: ReadonlySet<number>;
  readonly abandoned: readonly number[];
}

function rowOf(
  groupId: number,
  listed: ListedGroup | undefined,
  found: readonly Found[],
  { config, nodes, reachable, abandoned, withoutWitness, wantedReplicas }: Around,
): GroupRow {
  const entry = validEntry(listed) ?? null;
  // A stalled leader may not know yet that it was replaced.
  const [leads] = found
    .filter(({ nodeId, leaderId }) => leaderId === nodeId)
    .toSorted((a, b) => b.term - a.term);
  const voters = (leads ?? found.find((each) => each.voters.length > 0))?.voters ?? [];
  const hasWitness = entry?.witness !== undefined;
  const leaderId = leads?.leaderId ?? 0;
  const paused = leads?.paused?.nodeIds;
  const running: readonly NodeFacts[] = found
    .filter(({ phase }) => phase === "running")
    .map((each) => ({ ...each, ...onNode(each, leaderId, paused) }));
  const there = running.map(({ nodeId }) => nodeId);
  const lacksRecord = withoutWitness.has(groupId);
  const recordSpare = lacksRecord
    ? NO_RECORD_SPARE
    : recordSpareOf(config.outlook.spare, config.voters, there);
  const followed = followedIn(found);
  const silentId = reachable.has(followed) ? 0 : followed;
  const leader = { leaderId: there.includes(leaderId) ? leaderId : silentId };
  const facts = { groupId, hasWitness, recordSpare, ...leader, running };
  const members = entry?.members ?? voters;
  // If no member responds, only the cluster metadata names them.
  const isSilent = !members.some((id) => reachable.has(id));
  const voting = isSilent ? members : voters;
  // A recovery of the config group removes the nodes that it abandons.
  const gone = voting.filter((id) => !nodes.has(id) || abandoned.includes(id));
  const health = healthOf({ ...facts, voters: voting, abandoned: gone });
  const replicas = countReplicas(members, voters, nodes);
  const wanted = wantedReplicas.get(groupId) ?? replicas;
  const isShort = replicas < wanted && health.spare >= 0;
  const wantsWitness =
    entry?.wantsWitness === true && !hasWitness && members.length === REPLICAS_WITH_WITNESS;
  const leaderZones = entry?.leaderZones ?? config.leaderZones;
  const advice =
    health.advice ||
    (isShort ? describeUnderReplication(replicas, wanted) : "") ||
    (wantsWitness
      ? "the group has two replicas and no witness yet, so it needs both. Once both are up, dt cluster balance adds the witness"
      : "");
  return {
    groupId,
    kind: entry?.kind ?? found.find(({ kind }) => kind !== "")?.kind ?? "",
    state: entry?.state ?? "unknown",
    members,
    voters,
    replicas,
    wantedReplicas: wanted,
    hasWitness,
    ...(wantsWitness && { wantsWitness }),
    lacksRecord,
    leaderId,
    ...(leaderZones && { leaderZones }),
    nodes: found.map((each) => onNode(each, leaderId, paused)),
    outlook: { ...health, advice: entry?.state === "wanted" ? advice : "" },
    problems: problemsOf(found),
  };
}

/** Why the replicas of one group need attention, according to their nodes. */
export function problemsOf(replicas: readonly Found[]): GroupRow["problems"] {
  const diverged = replicas.filter(({ divergedIndex }) => divergedIndex !== undefined);
  const voters = Math.max(0, ...replicas.map((replica) => replica.voters.length));
  const hasMajority = 2 * diverged.length < voters;
  return replicas.flatMap(({ nodeId, code, reason, divergedIndex }) => {
    if (reason !== "" || divergedIndex === undefined) {
      return reason === "" ? [] : { nodeId, code, reason };
    }
    const differs = hasMajority
      ? `the replica differs from the majority since entry ${divergedIndex}; replace the node`
      : "the replicas differ and no majority agrees, so a write has changed or is not deterministic; correct it, find the node that has the right data, and replace the others";
    return { nodeId, code, reason: differs };
  });
}

function nodeRow(
  { nodeId, host, port }: Member,
  voters: readonly number[],
  groups: readonly GroupRow[],
  responses: readonly NodeResponse[],
  stored: NodeLabels | undefined,
): NodeRow {
  const { report, reason } = responses.find((each) => each.nodeId === nodeId) ?? SILENT;
  return {
    nodeId,
    host,
    port,
    ...labelsOf(report ?? stored),
    role: voters.includes(nodeId) ? "voter" : "observer",
    reason,
    isDrained: report?.isDrained === true,
    groups: groups.filter((group) => group.voters.includes(nodeId)).length,
    leads: groups.filter(({ leaderId }) => leaderId === nodeId).length,
  };
}

const SILENT = { report: null, reason: "not queried" };

export function isReachable({ reason }: NodeRow): boolean {
  return reason === "";
}

export function rowsById({ groups }: ClusterStatus): ReadonlyMap<number, GroupRow> {
  return new Map(groups.map((group) => [group.groupId, group]));
}

/** The nodes that get no new replica at the moment, but are expected back. */
export function unavailableIn({ nodes }: ClusterStatus): number[] {
  return nodes.flatMap((node) => (!isReachable(node) || node.isDrained ? node.nodeId : []));
}
