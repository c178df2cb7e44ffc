import { COORDINATOR_KIND, PARTITION_KIND } from "@dt/cluster/internal";
import { CoordinatorState, PartitionState, partitionName } from "@dt/mq";
import type { ForcedMembers } from "@dt/raft";
import { LogError } from "@dt/raft-log-file";
import { type ReadOnlyView } from "@dt/raft-log-file/internal";
import type { ClusterMetadata } from "./cluster-metadata.ts";
import { OfflineReplica } from "./offline-replica.ts";
import type { GroupPlan } from "./group-plan.ts";

/** A partition that the recovery may shorten. */
export interface RecoveredPartition {
  readonly groupId: number;
  readonly topic: string;
  /** Null without cluster metadata. */
  readonly partition: number | null;
  /** The offset of its next message; null if another survivor recovers it, or if its log cannot be replayed. */
  readonly end: number | null;
}

/** A committed offset after the end of its partition. The consumer group would skip new messages up to that offset. */
interface Rewind extends RecoveredPartition {
  readonly group: string;
  readonly offset: number;
}

/** The changes that keep consumer groups from skipping messages produced after a recovery. */
export interface OffsetPlan {
  readonly rewinds: readonly Rewind[];
  /** The log entries that make the rewinds, by the group id of the coordinator. */
  readonly commands: ReadonlyMap<number, NonNullable<ForcedMembers["commands"]>>;
  /** The partitions whose consumer groups the operator has to check, because this node cannot rewind them all. */
  readonly unchecked: readonly RecoveredPartition[];
  /** Why the offsets of some groups are unknown. */
  readonly problems: readonly string[];
}

type Replay = <S extends PartitionState | CoordinatorState>(
  group: Pick<GroupPlan, "groupId" | "entry">,
  state: S,
) => Promise<S | null>;

/** Plans to lower every committed offset to the recovered end of its partition. Rejects with the errors of a log. */
export async function planOffsets(
  view: ReadOnlyView,
  groups: readonly GroupPlan[],
  metadata: ClusterMetadata | null,
): Promise<OffsetPlan> {
  const problems: string[] = [];
  // An entry that one state machine cannot apply must not prevent the recovery of the other groups.
  const replay: Replay = ({ groupId, entry }, state) =>
    OfflineReplica.replay(view, groupId, entry, state).catch((error: unknown) => {
      if (error instanceof LogError) {
        throw error;
      }
      problems.push(`the offsets of group ${groupId} cannot be read: ${String(error)}`);
      return null;
    });
  const partitions = await recoveredPartitions(replay, groups, metadata);
  const known = partitions.filter(({ end }) => end !== null);
  const rewinds: Rewind[] = [];
  const commands = new Map<number, NonNullable<ForcedMembers["commands"]>>();
  let coversAllCoordinators = metadata !== null;
  for (const { groupId, entry, action } of groups) {
    if (entry?.kind !== COORDINATOR_KIND || action.kind === "restart" || known.length === 0) {
      continue;
    }
    const isWritable =
      action.kind === "force" || (action.kind === "leave" && action.asOnlyVoter !== undefined);
    const state = isWritable ? await replay({ groupId, entry }, new CoordinatorState()) : null;
    if (state === null) {
      coversAllCoordinators = false;
      continue;
    }
    const entries = [...state.groups].flatMap(([group, { positions }]) => {
      const lowered = [...positions].flatMap(([name, { offset, metadata: text, groupId: id }]) => {
        const found = known.find((each) =>
          id === undefined
            ? name === partitionName(each.topic, each.partition ?? -1)
            : id === each.groupId,
        );
        if (found === undefined || found.end === null || offset <= found.end) {
          return [];
        }
        rewinds.push({ ...found, group, offset });
        return [[name, { offset: found.end, metadata: text, groupId: found.groupId }] as const];
      });
      return lowered.length === 0 ? [] : state.seekEntries(group, lowered);
    });
    if (entries.length > 0) {
      commands.set(groupId, entries);
    }
  }
  const unchecked = partitions.filter(({ end }) => end === null || !coversAllCoordinators);
  return { rewinds, commands, unchecked, problems };
}

async function recoveredPartitions(
  replay: Replay,
  groups: readonly GroupPlan[],
  metadata: ClusterMetadata | null,
): Promise<RecoveredPartition[]> {
  const partitions: RecoveredPartition[] = [];
  for (const { groupId, entry, action } of groups) {
    if (entry?.kind !== PARTITION_KIND) {
      continue;
    }
    const partition = metadata?.partitions.get(groupId) ?? null;
    const named = { groupId, topic: String(entry["topic"]), partition };
    if (action.kind === "force") {
      const state = await replay({ groupId, entry }, new PartitionState());
      partitions.push({ ...named, end: state?.nextOffset ?? null });
    } else if (action.kind === "restart") {
      partitions.push({ ...named, end: 0 });
    } else if (action.kind === "elsewhere" && !action.hasMajority) {
      partitions.push({ ...named, end: null });
    }
  }
  return partitions;
}
