import type { Member, MemberTarget } from "@dt/raft";
import { ServerError } from "../errors.ts";
import { labelsByNode } from "../metadata/labels.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import type { ClusterStatus, GroupRow } from "../status/cluster-status.ts";
import { toPlaced } from "./placed-groups.ts";
import type { PlacementStrategy } from "./placement.ts";
import { Spread } from "./spread.ts";

/** One step in removing a node from its cluster. */
export type DepartureStep =
  /** Changes the members of the config group. */
  | { readonly kind: "members"; readonly target: MemberTarget }
  /** Changes the members of other groups. */
  | { readonly kind: "groups"; readonly moves: readonly GroupMove[] }
  /** Waits for the leaders of these groups to complete the change. */
  | { readonly kind: "wait"; readonly groupIds: readonly number[] };

interface GroupMove {
  readonly groupId: number;
  readonly members: readonly number[];
}

/** The number of groups that move at a time. Each may send a snapshot. */
export const MOVES = 16;

/**
 * The next step of removing a node from its cluster, or null when it is gone. `successor` replaces it in every group,
 * unless that worsens the group's spread and another node is better. Without one, its groups are spread over the other nodes.
 * The step depends only on the current status, so an interrupted
 * caller can resume. The node is removed from the config group only after it has left its other groups.
 */
export function nextDeparture(
  clusterStatus: ClusterStatus,
  nodeId: number,
  successor: Member | null,
  placing: PlacementStrategy,
): DepartureStep | null {
  const { nodes, groups } = clusterStatus;
  const node = nodes.find((each) => each.nodeId === nodeId);
  const isThere = nodes.some((each) => each.nodeId === successor?.nodeId);
  const staying = groups.filter((group) => isOn(group, nodeId));
  const isFollowing = staying.length > 0 && node !== undefined;
  const hasToStepDown = isFollowing && node.role === "voter";
  if ((successor !== null && !isThere) || hasToStepDown || (node !== undefined && !isFollowing)) {
    return { kind: "members", target: targetOf(clusterStatus, nodeId, successor, isFollowing) };
  }
  const moves = movesOf(staying, clusterStatus, nodeId, successor, placing);
  if (moves.length > 0) {
    return { kind: "groups", moves };
  }
  return staying.length > 0
    ? { kind: "wait", groupIds: staying.map(({ groupId }) => groupId) }
    : null;
}

function isOn({ groupId, state, members, voters }: GroupRow, nodeId: number): boolean {
  const isListed = groupId !== CONFIG_GROUP_ID && state === "wanted";
  return isListed && (members.includes(nodeId) || voters.includes(nodeId));
}

/** The successor gets the role of the leaving node. That node stays as an observer while `isFollowing`. */
function targetOf(
  { nodes }: ClusterStatus,
  nodeId: number,
  successor: Member | null,
  isFollowing: boolean,
): MemberTarget {
  const own = nodes.find((each) => each.nodeId === nodeId);
  const others = nodes.filter((each) => each.nodeId !== nodeId);
  const known = others.find((each) => each.nodeId === successor?.nodeId);
  const observes = own?.role === "observer" && known?.role !== "voter";
  const coming =
    successor === null ? [] : [{ ...successor, role: observes ? "observer" : "voter" }];
  const next = [...others.filter((each) => each !== known), ...coming];
  const ofRole = (wanted: string): Member[] =>
    next.filter(({ role }) => role === wanted).map(memberOf);
  const following = isFollowing && own !== undefined ? [memberOf(own)] : [];
  return { voters: ofRole("voter"), observers: [...ofRole("observer"), ...following] };
}

function memberOf({ nodeId, host, port }: Member): Member {
  return { nodeId, host, port };
}

function movesOf(
  staying: readonly GroupRow[],
  clusterStatus: ClusterStatus,
  nodeId: number,
  successor: Member | null,
  placing: PlacementStrategy,
): GroupMove[] {
  const moving = staying.filter(({ members }) => members.includes(nodeId)).slice(0, MOVES);
  const ids = clusterStatus.nodes
    .filter((each) => each.nodeId !== nodeId && each.reason === "")
    .map((each) => each.nodeId);
  let placed = toPlaced(clusterStatus.groups).map((group) => ({ ...group, isFixed: true }));
  const labels = labelsByNode(clusterStatus.nodes);
  const spread = new Spread(labels);
  return moving.map(({ groupId, members, leaderZones }) => {
    const rest = members.filter((id) => id !== nodeId);
    let next: readonly number[];
    const [best = successor?.nodeId ?? nodeId] = spread.choose(1, ids, rest);
    const fits = (id: number): boolean =>
      !rest.includes(id) &&
      spread.cost(id, rest) <= Math.max(spread.cost(nodeId, rest), spread.cost(best, rest));
    if (successor !== null && fits(successor.nodeId)) {
      next = [...rest, successor.nodeId];
    } else {
      const own = { groupId, members, leaderId: 0, size: members.length, leaderZones };
      const others = placed.filter((group) => group.groupId !== groupId);
      // An unreachable member stays. Otherwise it would be replaced instead of the node that leaves.
      const placement = placing(
        [own, ...others],
        [...new Set([...ids, ...rest])],
        new Map(),
        labels,
      );
      // If no node is available, the group shrinks.
      const isPlaced = placement?.groupId === groupId && !placement.members.includes(nodeId);
      next = isPlaced ? placement.members : rest;
    }
    if (next.length === 0) {
      const problems = [`node ${nodeId} is the last member: remove the group, or add a node`];
      throw new ServerError({ code: "DT_SERVER_GROUP_INVALID", groupId, problems });
    }
    placed = placed.map((group) =>
      group.groupId === groupId ? { ...group, members: next } : group,
    );
    return { groupId, members: next };
  });
}
