import { endOfHistory, historyTermOf, type Histories } from "../history.ts";
import type { TopicSource } from "../server/topic-commands.ts";
import { partitionName, readPartitionName, type PartitionName } from "./assign.ts";
import type { ConsumerGroup, GroupPosition } from "./consumer-group.ts";
import { subscribedTopics } from "./subscription.ts";

type Position = readonly [PartitionName, GroupPosition];

/** Clients of earlier versions ignore `isLost`, and need this metadata for `latest`: see `GroupStart`. */
export const LOST_POSITION: GroupPosition = { offset: 0, metadata: "dt-latest:0", isLost: true };

/** Carries the committed offsets of a coordinator's groups into the current histories of their partitions. */
export class OffsetRewinder {
  readonly #topics: TopicSource;
  /** The histories and the version with which each group was last found up to date. */
  readonly #checked = new WeakMap<ConsumerGroup, { histories: unknown; version: string }>();

  constructor(topics: TopicSource) {
    this.#topics = topics;
  }

  /** Returns the position itself if it belongs to the current history. Otherwise the result is not past that history's start. */
  current(name: PartitionName, position: GroupPosition): GroupPosition {
    const histories = this.#historiesOf(name, position);
    const end = endOfHistory(histories, position.historyTerm ?? 0);
    if (end === Infinity) {
      return position;
    }
    // A Kafka client would resolve `sentAs` again.
    const { sentAs: _sentAs, leaderEpoch: _leaderEpoch, ...rest } = position;
    return { ...rest, offset: Math.min(rest.offset, end), historyTerm: historyTermOf(histories) };
  }

  /**
   * Gives a position its history term before it is committed. A member that does not track histories has continued from
   * the previous commit, so it is still in the history of that commit.
   */
  stamp(group: ConsumerGroup | null, memberId: string, [name, position]: Position): GroupPosition {
    const before = group?.positions.get(name);
    const hasBefore =
      before !== undefined && (before.groupId ?? position.groupId) === position.groupId;
    const isContinued =
      hasBefore && memberId !== "" && group?.members.get(memberId)?.tracksHistory !== true;
    const previous = hasBefore ? (before.historyTerm ?? 0) : 0;
    // This node's metadata may lag behind that of the previous leader.
    const latest = Math.max(previous, historyTermOf(this.#historiesOf(name, position)));
    const { historyTerm = isContinued ? previous : latest, ...rest } = position;
    return historyTerm > 0 ? { ...rest, historyTerm } : rest;
  }

  /** Returns the positions to store in place of outdated ones. A group whose members all track histories stores them itself. */
  due(group: ConsumerGroup): Position[] {
    const histories = this.#topics.histories?.();
    if (histories === undefined || histories.size === 0) {
      return [];
    }
    const version = `${group.version}/${group.positionsVersion}`;
    const checked = this.#checked.get(group);
    if (checked?.histories === histories && checked.version === version) {
      return [];
    }
    const members = [...group.members.values()];
    const isTracking = members.length > 0 && members.every((each) => each.tracksHistory === true);
    const due = (isTracking ? [] : [...group.positions]).flatMap(([name, position]): Position[] => {
      const current = this.current(name, position);
      return current === position ? [] : [[name, current]];
    });
    const uncommitted = this.#uncommitted(group);
    // An upgrade must not restart the members that have outlived a restore under 0.6.0.
    const joinedMs = group.classic?.storedMs ?? Infinity;
    const isOutdated = (each: Position): boolean =>
      this.#historiesOf(...each).some(({ timestampMs }) => timestampMs > joinedMs);
    if (due.length === 0 && !uncommitted.some(isOutdated)) {
      this.#checked.set(group, { histories, version });
      return [];
    }
    // Evicted members lose their positions in all partitions, also in those whose new history is not known yet.
    return [
      ...due,
      ...uncommitted.map(([name, lost]): Position => [name, this.current(name, lost)]),
    ];
  }

  /** The partitions of a Kafka group's members that have no offset. Such members commit no start position. */
  #uncommitted({ classic, positions }: ConsumerGroup): Position[] {
    const topics = classic?.members.flatMap((each) => subscribedTopics(classic.protocolType, each));
    return [...new Set(topics)]
      .flatMap((topic) =>
        (this.#topics.find(topic)?.groupIds ?? []).map((groupId, partition): Position => [
          partitionName(topic, partition),
          { ...LOST_POSITION, groupId },
        ]),
      )
      .filter(([name]) => !positions.has(name));
  }

  #historiesOf(name: PartitionName, position: GroupPosition): Histories {
    const all = this.#topics.histories?.();
    if (all === undefined || all.size === 0) {
      return [];
    }
    const { topic, partition } = readPartitionName(name);
    return all.get(position.groupId ?? this.#topics.find(topic)?.groupIds[partition] ?? 0) ?? [];
  }
}
