import type { GroupEntry } from "@dt/cluster";
import type { PartitionState } from "@dt/mq";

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

/** The messages of a topic or partition that are missing from a backup. */
export interface LeftOutMessages {
  readonly topic: string;
  readonly messages: number;
  /** Jobs are messages, so waiting, delayed and running jobs are lost with them. */
  readonly pendingJobs: readonly { readonly queue: string; readonly jobs: number }[];
}

export interface GroupWarning {
  readonly groupId: number;
  readonly message: string;
}

/** What a backup omits. Every command that writes or reads a backup includes these fields in its JSON output. */
export interface Omissions {
  readonly leftOut: readonly LeftOut[];
  readonly leftOutMessages: readonly LeftOutMessages[];
  readonly warnings: readonly GroupWarning[];
}

export const NEVER_SAVED =
  "never in a backup: earlier values of keys, client sessions, and the nodes' configuration, certificates and users\n";

export const UNKNOWN_GROUP = "the directory does not know it";

const CONTENTS: Readonly<Record<string, string>> = {
  flat: "keys of etcd clients",
  consumers: "offsets of consumer groups",
};

export function nameGroup(groupId: number, entry: GroupEntry | undefined): NamedGroup {
  const topic = entry?.["topic"];
  return { groupId, kind: entry?.kind ?? "", topic: typeof topic === "string" ? topic : null };
}

/** Returns what is lost if a partition is restored without its log. */
export function messagesOf(topic: string, state: PartitionState): LeftOutMessages {
  return {
    topic,
    messages: state.messageCount,
    pendingJobs: state
      .queueSummaries()
      .map(({ queue, left, open }) => ({ queue, jobs: left + open })),
  };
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

/** One line for each omission, after `prefix`. `messageLines` replaces the lines that count messages. */
export function describeOmissions(
  prefix: string,
  { leftOut, leftOutMessages, warnings }: Omissions,
  messageLines: readonly string[] = leftOutMessages.map(
    ({ topic, messages }) => `${counted(messages, "message")} of topic ${topic}`,
  ),
): string {
  const groups = leftOut.map(({ groupId, kind, topic, reason }) => {
    const content = topic === null ? CONTENTS[kind] : `a partition of topic ${topic}`;
    const held = content === undefined ? "" : `; it holds ${content}`;
    return `group ${groupId} (${kind || "?"}): ${reason}${held}`;
  });
  const jobs = leftOutMessages.flatMap(({ topic, pendingJobs }) =>
    pendingJobs.map(
      (each) => `${counted(each.jobs, "pending job")} of queue ${each.queue} in topic ${topic}`,
    ),
  );
  return [
    ...[...groups, ...messageLines, ...jobs].map((line) => `${prefix}: ${line}\n`),
    ...warnings.map(({ groupId, message }) => `warning: group ${groupId}: ${message}\n`),
  ].join("");
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function sum(counts: readonly number[]): number {
  return counts.reduce((total, count) => total + count, 0);
}
