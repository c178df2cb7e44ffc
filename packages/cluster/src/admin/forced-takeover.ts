import type { Member, RaftClient } from "@dt/raft";
import { ServerError } from "../errors.ts";
import type { ReportedGroup } from "../gen/groups.ts";
import type { GroupAdmin } from "../metadata/group-admin.ts";
import { REPLICAS_WITH_WITNESS } from "../metadata/wanted-replicas.ts";
import { Spread } from "../placement/spread.ts";
import { planGroup, type GroupDecision } from "../recovery/group-planner.ts";
import { retryUntil } from "../retry-until.ts";
import { labelsByNode } from "../zones/labels.ts";
import { pending } from "./admin-errors.ts";
import { hasVoters, type ClusterStatus, type GroupRow, type NodeRow } from "./cluster-status.ts";
import { askNodes, nodeService } from "./node-reports.ts";

/** The part of `ClusterAdmin` that a takeover uses. */
interface Admin {
  readonly groups: GroupAdmin;
  status(): Promise<ClusterStatus>;
  until(isOver: (clusterStatus: ClusterStatus) => boolean): Promise<ClusterStatus>;
}

/** What a forced takeover loses by abandoning the node that had the newest entries of a group. */
export interface TakeOverPlan {
  readonly groupId: number;
  /** The node that becomes leader, with the entries that it has. */
  readonly survivor: Member;
  /** The abandoned nodes. They must never be restarted with their old data. */
  readonly givenUp: readonly number[];
  /** The newest entry that is kept. `stampMs` is its timestamp, or 0 if unknown. */
  readonly last: { readonly index: number; readonly stampMs: number };
  /**
   * The minimum number of acknowledged entries that are lost, based on the highest commit index that the survivor saw.
   */
  readonly missing: number;
}

/**
 * Rejects with DT_SERVER_GROUP_UNKNOWN. Rejects with DT_SERVER_GROUP_INVALID if no node has to be abandoned, or if that
 * node responds.
 */
export async function planTakeOver(
  raft: RaftClient,
  admin: Admin,
  groupId: number,
  timeoutMs: number,
): Promise<TakeOverPlan> {
  const { groups, nodes } = await admin.status();
  const group = groups.find((each) => each.groupId === groupId);
  if (group === undefined) {
    throw new ServerError({ code: "DT_SERVER_GROUP_UNKNOWN", groupId });
  }
  const reject = (problem: string): ServerError => rejection(groupId, problem);
  if (!group.hasWitness) {
    throw reject(
      "the group has no witness; for a group with three replicas, use dt cluster recover or dt log recover",
    );
  }
  if (group.leaderId !== 0) {
    throw reject(
      `node ${group.leaderId} is the leader; replace the other node with dt cluster replace`,
    );
  }
  const running = nodes.filter(
    ({ nodeId }) => group.voters.includes(nodeId) && group.nodes.some(runs(nodeId)),
  );
  const [survivor] = running;
  if (survivor === undefined) {
    throw reject("no node of the group responds; start one");
  }
  if (running.length > 1) {
    const ids = running.map(({ nodeId }) => nodeId).join(" and ");
    throw reject(`nodes ${ids} are running; stop the node that you want to abandon`);
  }
  const own = await replicaOn(raft, survivor, groupId, timeoutMs);
  if (own === undefined) {
    throw reject(`node ${survivor.nodeId} no longer responds`);
  }
  const { leaderId, lastIndex, lastStampMs, heardCommitIndex } = own;
  if (leaderId !== 0) {
    throw reject(`node ${leaderId} is the leader, and is only unreachable from this machine`);
  }
  return {
    groupId,
    survivor: memberOf(survivor),
    givenUp: decide(survivor, group.voters, own).gone,
    last: { index: lastIndex, stampMs: lastStampMs },
    missing: Math.max(0, heardCommitIndex - lastIndex),
  };
}

/**
 * Rejects with DT_SERVER_GROUP_INVALID if a node to be abandoned has returned, because its entries need not be lost.
 */
export async function takeOver(
  raft: RaftClient,
  admin: Admin,
  plan: TakeOverPlan,
  timeoutMs: number,
): Promise<ClusterStatus> {
  const { groupId, survivor, givenUp } = plan;
  const rowIn = ({ groups }: ClusterStatus): GroupRow | undefined =>
    groups.find((each) => each.groupId === groupId);
  // With the vote of the witness, the survivor is a majority and needs no new history.
  await retryUntil(() => replicaOn(raft, survivor, groupId, timeoutMs), {
    timeoutMs,
    isDone: (own) =>
      own?.leaderId !== 0 || decide(survivor, [survivor.nodeId, ...givenUp], own).isForced,
  });
  const row = rowIn(await admin.status());
  const { leaderId = -1, nodes = [], wantedReplicas: replicas = REPLICAS_WITH_WITNESS } = row ?? {};
  const isBack = (id: number): boolean => (leaderId === 0 ? nodes.some(runs(id)) : leaderId === id);
  const back = givenUp.find(isBack);
  if (back !== undefined) {
    throw rejection(groupId, `node ${back} is running again; nothing was changed`);
  }
  if (leaderId === 0) {
    const service = await nodeService(raft, survivor, timeoutMs);
    await service.takeOver({ groupId });
  }
  const moveTo = async (members: readonly number[]): Promise<ClusterStatus> => {
    await admin.groups.change(groupId, { members, replicas });
    return admin.until((now) => hasVoters(rowIn(now), members));
  };
  // An abandoned node must not return with entries that the others never had.
  const clusterStatus = await moveTo([survivor.nodeId]);
  if (!hasVoters(rowIn(clusterStatus), [survivor.nodeId])) {
    throw pending(clusterStatus, [groupId]);
  }
  // The takeover has succeeded. The status shows whether the new replica is still catching up.
  const next = nextReplica(clusterStatus, plan);
  return next === null ? clusterStatus : moveTo([survivor.nodeId, next]);
}

function decide(
  { nodeId }: Member,
  replicas: readonly number[],
  { witnessFault }: ReportedGroup,
): GroupDecision {
  // A report does not name the witness, and no node has the id 0.
  const configuration = { voters: [...replicas, 0], nextVoters: [], witnesses: [0] };
  return planGroup({ nodeId, configuration, witnessFault }, [nodeId]);
}

async function replicaOn(
  raft: RaftClient,
  node: Member,
  groupId: number,
  timeoutMs: number,
): Promise<ReportedGroup | undefined> {
  const [response] = await askNodes(raft, [node], timeoutMs);
  return response?.report?.groups.find((each) => each.groupId === groupId);
}

/** The eligible replacement with the best spread and then the fewest groups, or null. */
function nextReplica({ nodes }: ClusterStatus, { survivor, givenUp }: TakeOverPlan): number | null {
  const free = nodes.filter(
    ({ nodeId, reason }) =>
      reason === "" && nodeId !== survivor.nodeId && !givenUp.includes(nodeId),
  );
  const ids = free.toSorted((a, b) => a.groups - b.groups).map(({ nodeId }) => nodeId);
  return new Spread(labelsByNode(nodes)).choose(1, ids, [survivor.nodeId])[0] ?? null;
}

function rejection(groupId: number, problem: string): ServerError {
  return new ServerError({ code: "DT_SERVER_GROUP_INVALID", groupId, problems: [problem] });
}

function runs(nodeId: number): (each: { nodeId: number; phase: string }) => boolean {
  return (each) => each.nodeId === nodeId && each.phase === "running";
}

function memberOf({ nodeId, host, port }: NodeRow): Member {
  return { nodeId, host, port };
}
