import { ServerError } from "../errors.ts";
import type { GroupEntry, ListedGroup } from "../metadata/group-entry.ts";
import { areSameNodes } from "../metadata/next-members.ts";
import { validEntry } from "../metadata/valid-groups.ts";
import { isFromOtherNode, type NodeResponse } from "../status/node-reports.ts";

/** A group to be added. */
export interface WantedGroup {
  readonly groupId: number;
  readonly kind: string;
  readonly members: readonly number[];
  /** These members need not respond. */
  readonly awaited?: readonly number[];
}

/**
 * The reasons why a group cannot be added. Its members must respond and support its kind. If an earlier group
 * had its id, enough nodes must have seen the removal that the rest cannot elect a leader, which clients would
 * find. A node that returns later deletes its old data before it joins the new group.
 */
export function problemsOf(
  { groupId, kind, members, awaited = [] }: WantedGroup,
  before: ListedGroup | null,
  responses: readonly NodeResponse[],
): string[] {
  const problems: string[] = [];
  /** The members that lack this kind, keyed by the kinds that they support. */
  const lacking = new Map<string, number[]>();
  for (const nodeId of members.filter((id) => !awaited.includes(id))) {
    const response = responses.find((each) => each.nodeId === nodeId);
    if (response === undefined) {
      problems.push(`node ${nodeId} is not a member of the cluster`);
    } else if (response.report === null) {
      problems.push(`node ${nodeId} does not respond (${response.reason})`);
    } else if (!response.report.kinds.includes(kind)) {
      const known = response.report.kinds.join(", ");
      lacking.set(known, [...(lacking.get(known) ?? []), nodeId]);
    }
  }
  for (const [known, ids] of lacking) {
    const who = ids.length === 1 ? `node ${ids[0]} does` : `nodes ${ids.join(", ")} do`;
    problems.push(`${who} not support kind ${kind}, only ${known}`);
  }
  const late = lateNodes(groupId, before, responses);
  if (late.length > maxLate(before)) {
    for (const { nodeId } of late) {
      problems.push(`node ${nodeId} may still have the earlier group ${groupId}; use another id`);
    }
  }
  return problems;
}

/**
 * Whether reachable nodes are about to delete a removed group, which frees its id. A minority may do so later. Until the
 * reachable ones have, one of them could accept writes as the leader of the removed group.
 */
export function isEnding(
  groupId: number,
  before: ListedGroup | null,
  responses: readonly NodeResponse[],
): boolean {
  const late = lateNodes(groupId, before, responses);
  const silent = late.filter(({ report }) => report === null);
  return before !== null && late.length > silent.length && silent.length <= maxLate(before);
}

function lateNodes(
  groupId: number,
  before: ListedGroup | null,
  responses: readonly NodeResponse[],
): NodeResponse[] {
  // Only a node's own report shows that it has deleted the group.
  return responses
    .map((response) => (isFromOtherNode(response) ? { ...response, report: null } : response))
    .filter(({ report }) => mayHave(groupId, report, before?.revision ?? 0));
}

function mayHave(groupId: number, report: NodeResponse["report"], revision: number): boolean {
  return report === null
    ? revision > 0
    : report.revision < revision || report.groups.some((each) => each.groupId === groupId);
}

/** The largest minority of any membership that the group had. Zero for a group that is not in the cluster metadata. */
function maxLate(before: ListedGroup | null): number {
  const { members = [], founders = [] } = validEntry(before) ?? {};
  return Math.max(0, Math.ceil(Math.min(members.length, founders.length) / 2) - 1);
}

/**
 * Whether a group has had a leader, which means that a majority of its initial members run it. Its members must not
 * change before that: initial members that were dropped would never start, and no leader could be elected.
 */
export function hasBegun(
  groupId: number,
  { members, founders = [], incarnation }: GroupEntry,
  responses: readonly NodeResponse[],
): boolean {
  const groups = responses.flatMap(({ report }) => report?.groups ?? []);
  return (
    !areSameNodes(members, founders) ||
    groups.some(
      (each) => each.groupId === groupId && each.incarnation === incarnation && each.lastIndex > 0,
    )
  );
}

/** Throws DT_SERVER_GROUP_INVALID with every problem. */
export function checkNewGroup(
  wanted: WantedGroup,
  before: ListedGroup | null,
  responses: readonly NodeResponse[],
): void {
  const problems = problemsOf(wanted, before, responses);
  if (problems.length > 0) {
    throw new ServerError({ code: "DT_SERVER_GROUP_INVALID", groupId: wanted.groupId, problems });
  }
}
