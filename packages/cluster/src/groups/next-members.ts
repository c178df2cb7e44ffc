import type { Configuration } from "@dt/raft";

/**
 * The voters that a group gets next on its way to `wanted`: one node comes, one goes, or one takes the place of another.
 * Null when it has arrived. A node comes before another one goes, so that the group never has fewer than both lists. The leader
 * goes last: it may have the only copy.
 */
export function nextMembers(
  voters: readonly number[],
  wanted: readonly number[],
  leaderId: number,
): readonly number[] | null {
  const coming = wanted.find((id) => !voters.includes(id));
  const leaving = voters.filter((id) => !wanted.includes(id));
  const going = leaving.find((id) => id !== leaderId) ?? leaving[0];
  if (coming === undefined && going === undefined) {
    return null;
  }
  const staying = voters.filter((id) => id !== going);
  return coming === undefined ? staying : [...staying, coming];
}

/**
 * The witness that a group is to have. Each has a lower id than those before it, which vote no more: the directory may have lost what it
 * said last, and the group knows better.
 */
export function nextWitness(
  { witnesses = [] }: Pick<Configuration, "witnesses">,
  wanted: number | undefined,
): number | undefined {
  return wanted === undefined ? undefined : Math.min(wanted, ...witnesses);
}

/** In any order. */
export function areSameNodes(some: readonly number[], others: readonly number[]): boolean {
  return some.length === others.length && some.every((id) => others.includes(id));
}
