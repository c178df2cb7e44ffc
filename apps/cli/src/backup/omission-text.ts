import type { Omissions } from "@dt/cluster";

export const NEVER_SAVED =
  "never in a backup: earlier values of keys, client sessions, and the nodes' configuration, certificates and users\n";

const CONTENTS: Readonly<Record<string, string>> = {
  flat: "keys of etcd clients",
  consumers: "offsets of consumer groups",
};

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
