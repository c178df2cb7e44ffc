import type { PartitionName } from "./assign.ts";
import type { ClassicGeneration } from "./classic-group.ts";
import type { GroupMember, GroupPosition } from "./consumer-group.ts";

/** The only entry type: a `GroupChange` as JSON. */
export const GROUP_CHANGE = 1;

type Topics = readonly (readonly [string, number])[];

/** An entry in a coordinator's log. */
export type GroupChange =
  | {
      readonly kind: "join";
      readonly group: string;
      readonly member: GroupMember;
      readonly topics: Topics;
    }
  | { readonly kind: "leave"; readonly group: string; readonly memberId: string }
  | {
      readonly kind: "release";
      readonly group: string;
      readonly memberId: string;
      readonly partitions: readonly PartitionName[];
    }
  /** The subscribed topics or their partition counts have changed. */
  | { readonly kind: "topics"; readonly group: string; readonly topics: Topics }
  | {
      readonly kind: "commit";
      readonly group: string;
      /** Empty for a commit from outside the group, which requires the group to be empty. */
      readonly memberId: string;
      /** Set by members of a classic group. */
      readonly generation?: number;
      readonly positions: readonly (readonly [PartitionName, GroupPosition])[];
    }
  | {
      readonly kind: "deleteOffsets";
      readonly group: string;
      readonly partitions: readonly PartitionName[];
      /** Deletes each offset only if it still belongs to this raft group. Requires feature level 5. */
      readonly groupIds?: readonly number[];
    }
  | { readonly kind: "classic"; readonly group: string; readonly classic: ClassicGeneration }
  /**
   * Deletes the group unless it was used after `usedMs` or is too young by the log's timestamps.
   * The leader's clock may be wrong.
   */
  | {
      readonly kind: "forget";
      readonly group: string;
      readonly usedMs: number;
      readonly unusedMs?: number;
    };

/** The result of applying a `GroupChange`. */
export interface GroupOutcome {
  readonly code:
    | ""
    | "DT_MQ_MEMBER_UNKNOWN"
    | "DT_MQ_MEMBER_FENCED"
    | "DT_MQ_GROUP_IN_USE"
    | "DT_MQ_GROUP_PROTOCOL"
    | "DT_MQ_GENERATION";
  /** The partitions whose commit was rejected because the member does not own them. */
  readonly refused: readonly PartitionName[];
}
