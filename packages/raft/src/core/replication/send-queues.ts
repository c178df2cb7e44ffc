import type { NodeId } from "../message.ts";

/** The state of the two connections to each member, which all groups of a node share. @internal */
export interface SendQueues {
  /** How many bytes of entries one group may have in flight on the heartbeat connection; -1 if it accepts no append. */
  urgentBytes(to: NodeId): number;
  /** How many bytes of entries one group may have in flight on the bulk connection. Always positive. */
  bulkBytes(to: NodeId): number;
}
