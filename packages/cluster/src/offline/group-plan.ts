import type { StateMachine, Configuration, ForcedMembers, Member, SnapshotMeta } from "@dt/raft";
import type { GroupEntry } from "../metadata/group-entry.ts";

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
      /** The entries and snapshots that the recovery discards. Absent if there are none. */
      readonly discards?: readonly string[];
      /** The position of the state machine's store. @internal */
      readonly stored: SnapshotMeta | null;
    }
  /** Only other survivors have a usable replica. `hasMajority` is an estimate: only their logs name the actual voters. */
  | { readonly kind: "elsewhere"; readonly nodeIds: number[]; readonly hasMajority: boolean }
  /** No survivor has a usable replica: it starts empty. */
  | { readonly kind: "restart" }
  /** This node has no usable replica, and no cluster metadata says who else has one. */
  | { readonly kind: "fail" };

/** The part of a recovery plan for one group. */
export interface GroupPlan {
  readonly groupId: number;
  readonly action: GroupAction;
  /** Null for a group that no cluster metadata describes. */
  readonly entry: GroupEntry | null;
  /** Replaces `entry` in the cluster metadata; null if that stays. */
  readonly nextEntry: GroupEntry | null;
  /** The initial members in the record of the local replica; null without a usable replica. @internal */
  readonly began: readonly Member[] | null;
  /** Corruption before this entry costs nothing if a snapshot covers it. @internal */
  readonly retainedIndex?: number;
  /** Why the local replica is unusable. Null if it is usable or does not exist. */
  readonly problem: string | null;
}

/** A partition that the recovery may shorten. */
export interface RecoveredPartition {
  readonly groupId: number;
  readonly topic: string;
  /** Null without cluster metadata. */
  readonly partition: number | null;
  /** The offset of its next message; null if another survivor recovers it, or if its log cannot be replayed. */
  readonly end: number | null;
}

/** The changes that keep consumer groups from skipping messages produced after a recovery. */
export interface OffsetPlan {
  /** The committed offsets after the end of their partition, which the recovery lowers. */
  readonly rewinds: readonly (RecoveredPartition & {
    readonly group: string;
    readonly offset: number;
  })[];
  /** The log entries that make the rewinds, by the group id of the coordinator. @internal */
  readonly commands: ReadonlyMap<number, NonNullable<ForcedMembers["commands"]>>;
  /** The partitions whose consumer groups the operator has to check, because this node cannot rewind them all. */
  readonly unchecked: readonly RecoveredPartition[];
  /** Why the offsets of some groups are unknown. */
  readonly problems: readonly string[];
}

/** Applies the entries that the recovery keeps to `state`. Null if the state machine fails. */
export type Replay = <S extends StateMachine>(
  group: Pick<GroupPlan, "groupId" | "entry">,
  state: S,
) => Promise<S | null>;
