import type { GroupEntry } from "../metadata/group-entry.ts";
import type { LeftOutMessages } from "../offline/offline-kinds.ts";

/** Identifies a group in reports. */
export interface NamedGroup {
  readonly groupId: number;
  /** Empty if unknown. */
  readonly kind: string;
  /** The topic if the group is a partition, otherwise null. */
  readonly topic: string | null;
}

/** A group that is missing from a backup. */
export interface LeftOut extends NamedGroup {
  readonly reason: string;
}

/** Why a group may lack writes, or why a replica was skipped. */
export interface GroupWarning {
  readonly groupId: number;
  readonly message: string;
}

/** What a backup omits. */
export interface Omissions {
  readonly leftOut: readonly LeftOut[];
  readonly leftOutMessages: readonly LeftOutMessages[];
  readonly warnings: readonly GroupWarning[];
}

export const UNKNOWN_GROUP = "the directory does not know it";

export function nameGroup(groupId: number, entry: GroupEntry | undefined): NamedGroup {
  const topic = entry?.["topic"];
  return { groupId, kind: entry?.kind ?? "", topic: typeof topic === "string" ? topic : null };
}

/** Adds up the partitions of each topic, and drops empty topics and queues. */
export function byTopic(partitions: readonly LeftOutMessages[]): LeftOutMessages[] {
  const topics = Map.groupBy(partitions, ({ topic }) => topic);
  return Array.from(topics, ([topic, all]) => {
    const jobs = all.flatMap(({ pendingJobs }) => pendingJobs).filter((each) => each.jobs > 0);
    const queues = Map.groupBy(jobs, ({ queue }) => queue);
    return {
      topic,
      messages: sum(all.map(({ messages }) => messages)),
      pendingJobs: Array.from(queues, ([queue, parts]) => ({
        queue,
        jobs: sum(parts.map((each) => each.jobs)),
      })),
    };
  }).filter(({ messages }) => messages > 0);
}

function sum(counts: readonly number[]): number {
  return counts.reduce((total, count) => total + count, 0);
}
