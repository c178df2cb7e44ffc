/** Timing and limits of one group's core. All times in milliseconds. */
export interface CoreOptions {
  /** Minimum election timeout. Also how long a voter rejects candidates after contact with a leader. Default 1500. */
  readonly electionTimeoutMinMs: number;
  /** Maximum election timeout. Each round picks a random timeout in [min, max). Default 3000. */
  readonly electionTimeoutMaxMs: number;
  /**
   * Heartbeat interval, at most a third of `electionTimeoutMinMs`. Only every third heartbeat is sent while
   * followers acknowledge writes more often. Default 300.
   */
  readonly heartbeatMs: number;
  /** How much the lease is shortened to allow for clock drift, in percent of `electionTimeoutMinMs`. Default 10. */
  readonly leaseDriftPercent: number;
  /**
   * Serves reads from a leader lease, without messages. This is safe only if the leader's clock keeps running during
   * suspension, VM snapshots and migrations. Default false: one heartbeat round confirms all pending reads.
   */
  readonly leaseReads: boolean;
  /** The maximum number of entries by which a member may lag when it is promoted to voter. Default 1024. */
  readonly catchUpEntries: number;
  /** Runs a pre-vote before starting a new term. Default true. */
  readonly preVote: boolean;
  /**
   * Starts an election as soon as the leader has closed its connections and refuses new ones. It has no effect with `leaseReads`, or
   * without `preVote`. Turn it off if one proxy carries all of a node's traffic and refuses connections while it restarts. Default true.
   */
  readonly fastFailover?: boolean;
  /**
   * Makes a leader step down after an election timeout without contact to a quorum. Required for leases. Default true.
   */
  readonly checkQuorum: boolean;
  /** Maximum bytes of entries in one append message. A single larger entry is sent on its own. Default 1 MiB. */
  readonly maxAppendBytes: number;
  /** Maximum unacknowledged append messages per follower. Default 256. */
  readonly windowAppends: number;
  /**
   * Maximum unacknowledged bytes of entries per follower. Reduced while more than two groups on the
   * node are busy. Default 16 MiB.
   */
  readonly windowBytes: number;
  /**
   * Maximum bytes of durable, applied entries that stay in memory for followers, for up to two seconds.
   * Reduced while more than four groups on the node are busy. A node with less than 4 GiB reduces it
   * earlier. Default 16 MiB.
   */
  readonly tailBytes: number;
  /**
   * The highest feature level that this member allows its group to reach. Defaults to the highest
   * level that this version supports. The minimum is 6.
   */
  readonly maxLevel?: number;
}

/** The default values of `CoreOptions`. */
export const DEFAULT_CORE_OPTIONS: CoreOptions = Object.freeze({
  electionTimeoutMinMs: 1500,
  electionTimeoutMaxMs: 3000,
  heartbeatMs: 300,
  leaseDriftPercent: 10,
  leaseReads: false,
  catchUpEntries: 1024,
  preVote: true,
  checkQuorum: true,
  maxAppendBytes: 1 << 20,
  windowAppends: 256,
  windowBytes: 16 << 20,
  tailBytes: 16 << 20,
});
