/**
 * Throws, which stops the group. Only a bug or corrupt state violates an invariant, and continuing
 * could lose or fork committed entries.
 */
export function invariant(holds: boolean, claim: string): asserts holds {
  if (!holds) {
    throw new Error(`raft core invariant violated: ${claim}`);
  }
}
