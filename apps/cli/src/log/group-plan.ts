import type { GroupEntry } from "@dt/cluster";
import type { Configuration, ForcedMembers, Member } from "@dt/raft";

/** What the recovery does with a group. */
export type GroupAction =
  /** Its kept voters are a majority, or the operator excluded it. */
  | {
      readonly kind: "leave";
      readonly reason: string;
      /** Present if this node is the only voter, so that entries can be appended to its log offline. */
      readonly asOnlyVoter?: Omit<ForcedMembers, "wallMs">;
    }
  /** The kept voters become the whole group, with the log of this node. */
  | {
      readonly kind: "force";
      readonly members: Omit<ForcedMembers, "wallMs">;
      readonly before: Configuration;
      readonly lastIndex: number;
      readonly term: number;
      /** The last index before corrupt entries are dropped. Null for an intact log. */
      readonly foundIndex: number | null;
    }
  /** Only other survivors have a usable replica. `hasMajority` is an estimate: only their logs name the actual voters. */
  | { readonly kind: "elsewhere"; readonly nodeIds: number[]; readonly hasMajority: boolean }
  /** No survivor has a usable replica: it starts empty. */
  | { readonly kind: "restart" }
  /** This node has no usable replica, and no cluster metadata says who else has one. */
  | { readonly kind: "fail" };

export interface GroupPlan {
  readonly groupId: number;
  readonly action: GroupAction;
  /** Null for a group that no cluster metadata describes. */
  readonly entry: GroupEntry | null;
  /** Replaces `entry` in the cluster metadata; null if that stays. */
  readonly nextEntry: GroupEntry | null;
  /** The initial members in the record of the local replica; null without a usable replica. */
  readonly began: readonly Member[] | null;
  /** Why the local replica is unusable. Null if it is usable or does not exist. */
  readonly problem: string | null;
}
