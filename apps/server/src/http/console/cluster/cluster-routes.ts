import { hash } from "node:crypto";
import { ClusterAdmin, CONFIG_GROUP_ID, type ClusterStatus } from "@dt/cluster";
import {
  checkDrained,
  checkQuorums,
  failureDomains,
  askNodes,
  failedRolloutsOf,
  NO_GROUP,
  sparesOf,
  warningsOf,
  within,
  type NodeClient,
  type NodeHealth,
  riskOfAbsence,
  riskOfDeparture,
  type Risk,
} from "@dt/cluster/internal";
import type {
  Cluster,
  Domain,
  Overview,
  GroupRow,
  NodeRow,
  Risk as ShownRisk,
  Moves,
} from "@dt/console/answers";
import type { RaftClient } from "@dt/raft";
import { z } from "zod";
import { SharedReading } from "../../../shared-reading.ts";
import { HttpError } from "../../http-error.ts";
import type { Monitor } from "../../monitor.ts";
import { Parameters } from "../../parameters.ts";
import { readBody } from "../../read-body.ts";
import { jsonResponse, type HttpResponse } from "../../response.ts";
import type { Handle, Query, Route } from "../../route.ts";
import type { Admission } from "../admission.ts";
import { askEach, QUERY_TIMEOUT_MS } from "../ask-nodes.ts";
import type { LoadCopies } from "../load/load-copies.ts";
import { currentSlot } from "../load/load-history.ts";
import { mergeLoad } from "../load/merge-load.ts";
import { parseBody } from "../parse-body.ts";
import { pageOf } from "./group-page.ts";
import { nameSome, overviewOf } from "./overview.ts";

/** Timeout without progress. Browsers wait longer than this. */
const ACTION_TIMEOUT_MS = 20_000;

const id = z.int().positive();

const CLUSTER_ACTION = z.discriminatedUnion("action", [
  z.strictObject({ action: z.literal("drain"), nodeId: id, ends: z.boolean() }),
  /** `plan` is the id of the plan that the user saw. Without it, nothing moves. */
  z.strictObject({ action: z.literal("balance"), plan: z.string().optional() }),
  z.strictObject({ action: z.literal("transfer"), groupId: id, leaderId: id }),
  /** With a null successor, the node's groups move to the other nodes. */
  z.strictObject({
    action: z.literal("replace"),
    nodeId: id,
    successor: z
      .strictObject({ nodeId: id, host: z.string().min(1), port: z.int().min(1).max(65_535) })
      .nullable(),
  }),
]);

/** Resolves when the action is complete. Only a balance returns moves. */
async function administrate(
  action: z.infer<typeof CLUSTER_ACTION>,
  { raft }: NodeClient,
): Promise<Moves> {
  const admin = new ClusterAdmin(raft, { timeoutMs: ACTION_TIMEOUT_MS });
  switch (action.action) {
    case "balance":
      return balance(admin, action.plan);
    case "drain":
      await admin.drain(action.nodeId, action.ends);
      break;
    case "transfer":
      await admin.checkMayLead(action.leaderId);
      await admin.transfer(action.groupId, action.leaderId);
      break;
    case "replace":
      await admin.replaceNode(action.nodeId, action.successor);
  }
  return { moves: [], plan: "" };
}

async function balance(admin: ClusterAdmin, seen: string | undefined): Promise<Moves> {
  const moves = await admin.balance({ isTrial: true });
  const plan = hash("sha256", JSON.stringify(moves));
  if (seen !== undefined && seen !== plan) {
    throw new HttpError("DT_HTTP_CHANGED", "the cluster has changed, and needs another plan");
  }
  return { moves: seen === undefined ? moves : await admin.balance(), plan };
}

const MAX_ACTION_BYTES = 10_000;
const SHOWN_GROUPS = 100;
const REUSE_MS_PER_GROUP = 2;
const MAX_REUSE_MS = 20_000;
const QUORUM_CHECK_MS = 100;
type Names = Pick<Cluster, "clusterId" | "nodeId">;

/** The console's cluster-wide routes. Any node can serve them. */
export function clusterRoutes(
  names: Names,
  client: NodeClient,
  admission: Admission,
  monitor: Pick<Monitor, "copies">,
  health: () => NodeHealth | null,
): [string, Route][] {
  const cluster = new SharedReading(
    () => readCluster(client, health()),
    ({ groups }) => reuseMsFor(groups.length),
  );
  let hadLeader = true;
  const status =
    (show: (query: Query, isAdmin: boolean) => Promise<HttpResponse>): Handle =>
    async (query) => {
      const { isAdmin } = await admission.admitToStatus(query.request);
      // A reused reading must not hide the start or the end of an outage.
      if (health()?.hasLeader === !hadLeader) {
        hadLeader = !hadLeader;
        cluster.invalidate();
      }
      return show(query, isAdmin);
    };
  return [
    ["/console/overview", { GET: status((_, isAdmin) => showOverview(names, cluster, isAdmin)) }],
    [
      "/console/cluster",
      {
        GET: status((query, isAdmin) => showCluster(query, names, cluster, isAdmin)),
        POST: async (query) => {
          const caller = await admission.admitAdmin(query.request);
          return act(query, client.onBehalfOf(caller)).finally(() => cluster.invalidate());
        },
      },
    ],
    ["/console/load", { GET: status((query) => showLoad(query, client, monitor.copies)) }],
  ];
}

/** Alarms and the problems of replicas can name keys and files. */
const REDACTED = "needs an administrator's attention";

function redactNode<T extends NodeRow>(node: T): T {
  const { own } = node;
  return own === null || own.alarms.length === 0
    ? node
    : { ...node, own: { ...own, alarms: [REDACTED] } };
}

/** A group's status has more fields than its row, such as its settings. */
function redactGroup(group: GroupRow): GroupRow {
  const { groupId, kind, voters, replicas, wantedReplicas, leaderId, spare, outlook } = group;
  const problems = group.problems.map(({ nodeId }) => ({ nodeId, reason: REDACTED }));
  return { groupId, kind, voters, replicas, wantedReplicas, leaderId, spare, outlook, problems };
}

/** A reading queries every group, so a large cluster is read less often. A small one is read for each request. */
function reuseMsFor(groupCount: number): number {
  return groupCount <= SHOWN_GROUPS ? 0 : Math.min(MAX_REUSE_MS, groupCount * REUSE_MS_PER_GROUP);
}

async function showOverview(
  names: Names,
  cluster: SharedReading<ClusterView>,
  isAdmin: boolean,
): Promise<HttpResponse> {
  const { nodes, groups, domains, warnings, failedRollouts } = await cluster.get();
  const overview = isAdmin
    ? overviewOf(names, nodes, groups)
    : overviewOf(names, nodes.map(redactNode), groups.map(redactGroup));
  // Other users may not know that a namespace exists.
  const shown = { domains, warnings, failedRollouts: isAdmin ? failedRollouts : [] };
  return jsonResponse(200, { ...overview, ...shown } satisfies Overview);
}

async function showCluster(
  { parameters }: Query,
  names: Names,
  cluster: SharedReading<ClusterView>,
  isAdmin: boolean,
): Promise<HttpResponse> {
  const given = new Parameters(parameters);
  const wanted = { find: given.text("find") ?? "", limit: given.integer("limit") ?? SHOWN_GROUPS };
  given.finish();
  const reading = await cluster.get();
  const { clusterStatus, nodes, groups } = reading;
  reading.managed ??= nodes.map((node) => ({
    ...node,
    mayStop:
      node.isDrained &&
      (checkDrained(clusterStatus, [node.nodeId]) ?? checkQuorums(clusterStatus, [node.nodeId])) ===
        null,
    absence: view(riskOfAbsence(clusterStatus, node.nodeId)),
    departure: view(riskOfDeparture(clusterStatus, node.nodeId, null)),
  }));
  return jsonResponse(200, {
    ...names,
    isAdmin,
    nodes: isAdmin ? reading.managed : reading.managed.map(redactNode),
    ...pageOf(isAdmin ? groups : groups.map(redactGroup), wanted),
  } satisfies Cluster);
}

function view({ fragile, stopped }: Risk): ShownRisk {
  return { fragile: nameSome(fragile), stopped: nameSome(stopped) };
}

interface ClusterView extends Pick<Overview, "warnings" | "failedRollouts"> {
  readonly clusterStatus: ClusterStatus;
  readonly nodes: readonly NodeRow[];
  readonly groups: readonly GroupRow[];
  readonly domains: readonly Domain[];
  /** The nodes with their risks, computed on first use. */
  managed?: Cluster["nodes"];
}

/** Stops waiting for a leader as soon as this node sees that none can be elected. */
async function readStatus(raft: RaftClient, health: NodeHealth | null): Promise<ClusterStatus> {
  let asking: Promise<ClusterStatus> | undefined;
  for (;;) {
    const status =
      (await health?.statusWithoutQuorum()) ??
      (await within((asking ??= adminOf(raft).lookAnyway()), QUORUM_CHECK_MS, null));
    if (status !== null) {
      return status;
    }
  }
}

async function readCluster({ raft }: NodeClient, health: NodeHealth | null): Promise<ClusterView> {
  const clusterStatus = await readStatus(raft, health);
  const spares = sparesOf(clusterStatus);
  const reachable = clusterStatus.nodes.filter(({ reason }) => reason === "");
  const [views, responses] = await Promise.all([
    askEach({ raft }, reachable, (monitor) => monitor.look({ topic: "", partitionGroups: [] })),
    askNodes(raft, reachable, QUERY_TIMEOUT_MS, NO_GROUP, true),
  ]);
  const reports = responses.flatMap(({ report }) => report ?? []);
  const down = clusterStatus.nodes.flatMap(({ nodeId, reason }) => (reason === "" ? [] : nodeId));
  return {
    clusterStatus,
    warnings: warningsOf(reports, down),
    failedRollouts: failedRolloutsOf(reports),
    domains: failureDomains(clusterStatus).map((each) => ({
      ...each,
      stopped: nameSome(each.stopped),
    })),
    nodes: clusterStatus.nodes.map((node) => ({
      ...node,
      own: views[reachable.indexOf(node)] ?? null,
    })),
    groups: clusterStatus.groups.map((group) => ({
      ...group,
      spare: isLeaderless(group) ? -1 : (spares.get(group.groupId) ?? 0),
    })),
  };
}

/** Only applies to the config group. Other groups elect a leader as soon as they have enough voters. */
function isLeaderless({ groupId, leaderId }: Pick<GroupRow, "groupId" | "leaderId">): boolean {
  return groupId === CONFIG_GROUP_ID && leaderId === 0;
}

/** A `ClusterAdmin` is reused because it caches what has not changed. */
const admins = new WeakMap<RaftClient, ClusterAdmin>();

export function adminOf(raft: RaftClient): ClusterAdmin {
  const admin = admins.get(raft) ?? new ClusterAdmin(raft, { timeoutMs: 2 * QUERY_TIMEOUT_MS });
  admins.set(raft, admin);
  return admin;
}

async function act(query: Query, client: NodeClient): Promise<HttpResponse> {
  const tooLarge = (): Error => new HttpError("DT_HTTP_REQUEST", "the request body is too large");
  const body = await readBody(query, MAX_ACTION_BYTES, tooLarge);
  return jsonResponse(200, await administrate(parseBody(CLUSTER_ACTION, body), client));
}

async function showLoad(
  { parameters }: Query,
  { known, raft }: NodeClient,
  copies: LoadCopies | null,
): Promise<HttpResponse> {
  const given = new Parameters(parameters);
  const afterSlot = given.integer("after") ?? 0;
  given.finish();
  const nodes = known.members;
  const replies = await askEach({ raft }, nodes, (monitor) =>
    monitor.load({ afterSlot, copies: false }),
  );
  const slots = nodes.flatMap(({ nodeId }, at) => {
    const reported = replies[at]?.slots ?? [];
    return copies?.complete(nodeId, reported, afterSlot) ?? reported;
  });
  return jsonResponse(200, mergeLoad(slots, currentSlot()));
}
