/** The timing options of a raft group. */
export type Timing = {
  readonly electionTimeoutMinMs: number;
  readonly electionTimeoutMaxMs: number;
  readonly heartbeatMs: number;
  readonly tickMs: number;
};

/**
 * For tests that expect no failed call. No stall of the machine starts an election, so leadership changes only by a
 * transfer. Set `firstLeader` on the group, or the first election takes ten seconds.
 */
export const STEADY: Timing = {
  electionTimeoutMinMs: 10_000,
  electionTimeoutMaxMs: 11_000,
  heartbeatMs: 60,
  tickMs: 20,
};

/**
 * For tests that wait for an election, because they stop a leader or restart a group. The timeout is longer than
 * the usual stalls and slow syncs of a busy machine. Tests of the elections themselves use the virtual clock.
 */
export const QUICK: Timing = {
  electionTimeoutMinMs: 1000,
  electionTimeoutMaxMs: 1400,
  heartbeatMs: 60,
  tickMs: 20,
};
