/** The timing options of a raft group. */
export interface Timing {
  readonly electionTimeoutMinMs: number;
  readonly electionTimeoutMaxMs: number;
  readonly heartbeatMs: number;
  readonly tickMs: number;
}

/**
 * For tests that expect no failed call. No stall of the machine starts an election, so leadership changes only by a
 * transfer. Set `firstLeader` on the group, as `startCluster` does, or the first election takes ten seconds.
 */
export const STEADY: Timing = {
  electionTimeoutMinMs: 10_000,
  electionTimeoutMaxMs: 11_000,
  heartbeatMs: 60,
  tickMs: 20,
};

/**
 * For tests that wait for an election, because they stop a leader or restart a group. A stall of the machine can
 * start further elections, so these tests must tolerate failed calls or retry them.
 */
export const QUICK: Timing = {
  electionTimeoutMinMs: 300,
  electionTimeoutMaxMs: 600,
  heartbeatMs: 60,
  tickMs: 20,
};
