import { PARTITION_KIND } from "@dt/cluster/internal";
import { MqError } from "@dt/mq";
import type { LeftOut, NamedGroup } from "./omissions.ts";

/** Selects what to save in addition to the config group. */
export interface WantedGroups {
  /** Groups to exclude, by id or kind. */
  readonly without: readonly string[];
  /** Topics whose messages are saved, or `ALL_TOPICS`. */
  readonly messages: readonly string[];
}

export interface ChosenGroups<G extends NamedGroup> {
  /** In the order in which they must be saved. `withLog` saves the log of a group that keeps its data there. */
  readonly groups: readonly (G & { readonly withLog: boolean })[];
  readonly leftOut: readonly LeftOut[];
}

const ALL_TOPICS = "all";

/** Applies `--without` and `--messages`. Throws DT_MQ_TOPIC_UNKNOWN for a name that is not among `topics`. */
export function chooseGroups<G extends NamedGroup>(
  all: readonly G[],
  topics: readonly (string | null)[],
  { without, messages }: WantedGroups,
): ChosenGroups<G> {
  const unknown = messages.find((name) => name !== ALL_TOPICS && !topics.includes(name));
  if (unknown !== undefined) {
    throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: unknown });
  }
  const isExcluded = ({ groupId, kind }: G): boolean =>
    without.includes(String(groupId)) || without.includes(kind);
  const hasMessages = ({ topic }: G): boolean =>
    topic !== null && (messages.includes(topic) || messages.includes(ALL_TOPICS));
  return {
    groups: all
      .filter((group) => !isExcluded(group))
      .map((group) => ({ ...group, withLog: !isPartition(group) || hasMessages(group) }))
      // Offsets are saved before messages, so that no offset is after the end of its partition.
      .toSorted((a, b) => Number(isPartition(a)) - Number(isPartition(b))),
    leftOut: all
      .filter(isExcluded)
      .map(({ groupId, kind, topic }) => ({ groupId, kind, topic, reason: "it is not wanted" })),
  };
}

function isPartition({ kind }: NamedGroup): boolean {
  return kind === PARTITION_KIND;
}
