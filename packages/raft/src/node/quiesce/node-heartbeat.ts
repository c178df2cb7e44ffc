/** Tells another node that a group has become quiescent or has woken. */
export interface QuiescenceNotice {
  readonly groupId: number;
  readonly incarnation: number;
  /** The term in which the sender leads the idle group, or 0 if the group has woken. */
  readonly term: number;
  /** The last log index, which is committed. Set only with a term. */
  readonly index: number;
}

/**
 * Replaces the heartbeats, or heartbeat responses, of all quiescent groups between two nodes. A clock
 * reading is meaningful only when echoed to the node that took it. An absent reading is -1 or 0.
 */
export interface NodeHeartbeat {
  /** Identifies the sender's current run. */
  readonly run: number;
  /** A sequence number per run and receiver, starting at 1. A gap reveals a lost message. */
  readonly number: number;
  /** The sender missed node heartbeats from the receiver and has woken all groups that they share. */
  readonly hasMissed: boolean;
  /** The sender's clock, or -1 if no response is requested. */
  readonly sentAtMs: number;
  /** In a response, the `sentAtMs` of the request. Otherwise -1. */
  readonly echoedMs: number;
  /** In a response, the sender's clock. */
  readonly clockMs: number;
  /**
   * A reading of the receiver's clock, after which the sender confirmed its leadership of its quiescent
   * groups. Their commit indexes therefore cover everything committed up to that time.
   */
  readonly coveredMs: number;
  /** Processed first. The other fields describe the state after these notices. */
  readonly notices: readonly QuiescenceNotice[];
}
