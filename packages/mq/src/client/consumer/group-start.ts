import type { SeekTarget } from "../../command/find.ts";
import { readPartitionName, type PartitionName } from "../../group/assign.ts";
import type { GroupPosition } from "../../group/consumer-group.ts";
import type { TopicCache } from "../topic-cache.ts";

const METADATA = /^dt-latest:(\d+)$/u;
/** Not a valid topic name. */
const ALL_TOPICS = "";

type Committed = ReadonlyMap<PartitionName, GroupPosition>;

/**
 * Decides where a group starts in a partition without a committed offset.
 *
 * `latest` skips only what existed when the group started, so a partition that was created later is read from its first message. Raft
 * group ids only grow. The highest id at the group's start therefore tells the two cases apart, and each commit carries it as metadata.
 */
export class GroupStart {
  readonly #from: SeekTarget;
  readonly #names: readonly string[];
  /** The highest raft group id of a partition when this member started. Only `latest` needs it. */
  #highestId: number | null = null;
  /** The result of `lowestIdsIn` for each set of committed offsets. */
  readonly #lowestIds = new WeakMap<Committed, ReadonlyMap<string, number>>();

  constructor(from: SeekTarget, names: readonly string[]) {
    this.#from = from;
    this.#names = names;
  }

  /** Call it before the member joins. */
  async prepare(topics: TopicCache): Promise<void> {
    if (this.#from === "latest" && this.#highestId === null) {
      const ids = (await topics.all()).flatMap(({ groupIds }) => groupIds);
      this.#highestId = ids.reduce((highest, id) => Math.max(highest, id), 0);
    }
  }

  /** Whether `committed` suffices for these partitions. If not, `resolve` needs the offsets of the whole group. */
  canResolve(names: readonly PartitionName[], committed: Committed): boolean {
    return (
      this.#highestId === null ||
      names.every((name) => METADATA.test(committed.get(name)?.metadata ?? ""))
    );
  }

  /** Returns where to start in a partition of `topic`, and the metadata of its commits. */
  resolve(
    topic: string,
    groupId: number,
    committed: Committed,
  ): { readonly target: SeekTarget; readonly metadata: string } {
    let highestId = this.#highestId;
    if (highestId === null) {
      return { target: this.#from, metadata: "" };
    }
    // A topic that is added to the subscription by name starts now. A pattern has covered its topics since the group started.
    const isByPattern = !this.#names.includes(topic);
    const lowestIds = this.#lowestIds.get(committed) ?? lowestIdsIn(committed);
    this.#lowestIds.set(committed, lowestIds);
    highestId = Math.min(highestId, lowestIds.get(isByPattern ? ALL_TOPICS : topic) ?? Infinity);
    return {
      target: groupId > highestId ? "earliest" : "latest",
      metadata: `dt-latest:${highestId}`,
    };
  }
}

/** Returns the lowest raft group id in the metadata, for each topic and for `ALL_TOPICS`. */
function lowestIdsIn(committed: Committed): Map<string, number> {
  const lowest = new Map<string, number>();
  for (const [name, { metadata }] of committed) {
    const id = Number(METADATA.exec(metadata)?.[1] ?? Infinity);
    for (const topic of [readPartitionName(name).topic, ALL_TOPICS]) {
      lowest.set(topic, Math.min(id, lowest.get(topic) ?? Infinity));
    }
  }
  return lowest;
}
