import { argumentError } from "../errors.ts";
import { BUILT_IN_KINDS, PARTITION_KIND } from "../metadata/names.ts";
import { requireQueue, type OfflineOptions } from "../offline/offline-kinds.ts";
import type { NamedGroup, LeftOut } from "./omissions.ts";

/** Selects what to save in addition to the config group. */
export interface WantedGroups extends OfflineOptions {
  /** Groups to exclude, by id or kind. */
  readonly without?: readonly (number | string)[] | undefined;
  /** Topics whose messages are saved, or `["none"]`. Default: `["all"]`. */
  readonly messages?: readonly string[] | undefined;
}

export interface ChosenGroups<G extends NamedGroup> {
  /** In the order in which they must be saved. `withLog` saves the log of a group that keeps its data there. */
  readonly groups: readonly (G & { readonly withLog: boolean })[];
  readonly leftOut: readonly LeftOut[];
}

const ALL_TOPICS = "all";
const NO_TOPICS = "none";

/**
 * Applies `without` and `messages`. Throws DT_MQ_TOPIC_UNKNOWN for a name that is not among `topics`, and DT_SERVER_ARGUMENT for an
 * unknown group or kind. `strayIds` are the groups that have replicas, but are not in the cluster metadata.
 */
export function chooseGroups<G extends NamedGroup>(
  all: readonly G[],
  topics: readonly (string | null)[],
  wanted: WantedGroups,
  strayIds: readonly number[],
): ChosenGroups<G> {
  const { without = [], messages = [ALL_TOPICS] } = wanted;
  const unknown = messages.find((name) => ![ALL_TOPICS, NO_TOPICS, ...topics].includes(name));
  if (unknown !== undefined) {
    throw requireQueue(wanted).unknownTopic(unknown);
  }
  const names = [...all.flatMap(({ groupId, kind }) => [groupId, kind]), ...strayIds];
  const known = new Set([
    ...names.map(String),
    ...BUILT_IN_KINDS,
    ...Object.keys(wanted.kinds ?? {}),
  ]);
  const mistaken = without.find((each) => !known.has(String(each)));
  if (mistaken !== undefined) {
    throw argumentError(
      `cannot exclude ${JSON.stringify(mistaken)}: it is not the id or kind of a group other than the config group`,
    );
  }
  const isExcluded = ({ groupId, kind }: G): boolean =>
    without.some((each) => String(each) === String(groupId) || each === kind);
  if (all.some((group) => isPartition(group) && !isExcluded(group))) {
    requireQueue(wanted);
  }
  const hasMessages = ({ topic }: G): boolean =>
    messages.includes(ALL_TOPICS) || (topic !== null && messages.includes(topic));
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
