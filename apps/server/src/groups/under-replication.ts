/**
 * The replicas of a group on nodes of the cluster. A new member counts once it votes, and a member that leaves does not count
 * once the cluster metadata says so. `voters` is empty if it is not known.
 */
export function countReplicas(
  members: readonly number[],
  voters: readonly number[],
  nodes: ReadonlySet<number>,
): number {
  const count = (ids: readonly number[]): number => ids.filter((id) => nodes.has(id)).length;
  return voters.length === 0 ? count(members) : Math.min(count(members), count(voters));
}

/** The warning for a group or topic that has fewer replicas than it wants. */
export function describeUnderReplication(replicas: number, wanted: number): string {
  return `under-replicated, ${replicas} of ${wanted} replicas. Once the cluster has ${wanted} nodes and all are up, dt cluster balance adds the rest`;
}
