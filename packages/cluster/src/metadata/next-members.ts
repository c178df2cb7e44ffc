import type { Configuration, Member } from "@dt/raft";

/**
 * The next voters of a group on its way to `wanted`. Null when there is nothing to do. Nodes are added or replaced one at
 * a time and before any removal, so the group never has fewer voters than both lists. The remaining followers leave
 * together, because a step in between could need one that is down. The leader leaves last, because it may have the only copy.
 * Raft rejects the removal of a follower that an incomplete replica still needs. `failures` counts the failed changes, and
 * each retry removes a different single follower.
 */
export function nextMembers(
  voters: readonly number[],
  wanted: readonly number[],
  leaderId: number,
  failures: number = 0,
): readonly number[] | null {
  const coming = wanted.find((id) => !voters.includes(id));
  const leaving = voters.filter((id) => !wanted.includes(id));
  const followers = leaving.filter((id) => id !== leaderId);
  const choices = followers.length > 0 ? [followers, ...followers.map((id) => [id])] : [leaving];
  const going = choices[failures % choices.length] ?? [];
  if (coming !== undefined) {
    return [...voters.filter((id) => id !== going[0]), coming];
  }
  return going.length === 0 ? null : voters.filter((id) => !going.includes(id));
}

/**
 * The witness that a group should have. Each witness has a lower id than its predecessors, which no longer vote. The
 * group's own log wins, because the cluster metadata may have lost its last change.
 */
export function nextWitness(
  { witnesses = [] }: Pick<Configuration, "witnesses">,
  wanted: number | undefined,
): number | undefined {
  return wanted === undefined ? undefined : Math.min(wanted, ...witnesses);
}

/** Ignores the order. */
export function areSameNodes(some: readonly number[], others: readonly number[]): boolean {
  return some.length === others.length && some.every((id) => others.includes(id));
}

/** Whether `members` has the node at another address. */
export function hasMoved(node: Member, members: readonly Member[]): boolean {
  return members.some((each) => each.nodeId === node.nodeId && !isSameAddress(each, node));
}

/** Gives the members their `wanted` addresses, except those that another member keeps. Members can swap addresses. */
export function withAddresses(members: readonly Member[], wanted: readonly Member[]): Member[] {
  const next = members.map((each) => wanted.find(({ nodeId }) => nodeId === each.nodeId) ?? each);
  const free = wanted.filter((one) => !next.some((other) => sharesAddress(one, other)));
  return free.length === wanted.length ? next : withAddresses(members, free);
}

/** Whether two different nodes have the same address. */
export function sharesAddress(one: Member, other: Member): boolean {
  return one.nodeId !== other.nodeId && isSameAddress(one, other);
}

function isSameAddress(one: Member, other: Member): boolean {
  return one.host === other.host && one.port === other.port;
}
