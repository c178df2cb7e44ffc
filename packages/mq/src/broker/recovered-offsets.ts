import type { GroupPlan, OffsetPlan, RecoveredPartition } from "@dt/cluster";
import { COORDINATOR_KIND, PARTITION_KIND, type Replay } from "@dt/cluster/internal";
import type { ForcedMembers } from "@dt/raft";
import { partitionName } from "../group/assign.ts";
import { CoordinatorState } from "../group/coordinator-state.ts";
import { PartitionState } from "../partition/partition-state.ts";

/** Plans to lower every committed offset to the recovered end of its partition. `numbers` has the number of each partition, by group id. */
export async function planOffsets(
  replay: Replay,
  groups: readonly GroupPlan[],
  numbers: ReadonlyMap<number, number> | null,
): Promise<Omit<OffsetPlan, "problems">> {
  const partitions = await recoveredPartitions(replay, groups, numbers);
  const known = partitions.filter(({ end }) => end !== null);
  const rewinds: OffsetPlan["rewinds"][number][] = [];
  const commands = new Map<number, NonNullable<ForcedMembers["commands"]>>();
  let coversAllCoordinators = numbers !== null;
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
      const lowered = [...positions].flatMap(([name, position]) => {
        const { offset, metadata: text, groupId: id, historyTerm } = position;
        const found = known.find((each) =>
          id === undefined
            ? name === partitionName(each.topic, each.partition ?? -1)
            : id === each.groupId,
        );
        if (found === undefined || found.end === null || offset <= found.end) {
          return [];
        }
        rewinds.push({ ...found, group, offset });
        const history = historyTerm === undefined ? {} : { historyTerm };
        return [
          [
            name,
            { offset: found.end, metadata: text, groupId: found.groupId, ...history },
          ] as const,
        ];
      });
      return lowered.length === 0 ? [] : state.seekEntries(group, lowered);
    });
    if (entries.length > 0) {
      commands.set(groupId, entries);
    }
  }
  const unchecked = partitions.filter(({ end }) => end === null || !coversAllCoordinators);
  return { rewinds, commands, unchecked };
}

async function recoveredPartitions(
  replay: Replay,
  groups: readonly GroupPlan[],
  numbers: ReadonlyMap<number, number> | null,
): Promise<RecoveredPartition[]> {
  const partitions: RecoveredPartition[] = [];
  for (const { groupId, entry, action } of groups) {
    if (entry?.kind !== PARTITION_KIND) {
      continue;
    }
    const partition = numbers?.get(groupId) ?? null;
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
