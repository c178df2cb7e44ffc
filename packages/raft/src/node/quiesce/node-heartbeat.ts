/** What a node says of one group to another node. */
export interface QuiescenceNotice {
  readonly groupId: number;
  readonly incarnation: number;
  /** The group may sleep: its leader of this term, the sender, has nothing to do. 0 = it is awake. */
  readonly term: number;
  /** With a term: the last entry, committed. */
  readonly index: number;
}

/**
 * Stands for the heartbeats of all sleeping groups between two nodes, or for the answers to them. Times are readings of
 * clocks that only come back to who read them, -1 or 0 where there is none.
 */
export interface NodeHeartbeat {
  /** Names this run of the sender. */
  readonly run: number;
  /** Counts what this run has sent to the receiver, from 1 on: a gap shows that something was lost. */
  readonly number: number;
  /** The sender has missed node heartbeats of the receiver: no group sleeps with it any more. */
  readonly hasMissed: boolean;
  /** The sender's clock; -1 = it asks for no answer. */
  readonly sentAtMs: number;
  /** Answer: `sentAtMs` of the node heartbeat that it answers; -1 = it is none. */
  readonly answersMs: number;
  /** Answer: what the sender's clock shows. */
  readonly clockMs: number;
  /**
   * A reading of the receiver's clock. The sender knows that it led its sleeping groups after that: what they have committed
   * is all that was committed by then.
   */
  readonly coveredMs: number;
  /** These come first: what the rest says of the groups is said after them. */
  readonly notices: readonly QuiescenceNotice[];
}
