import type { SeekTarget } from "../../command/find.ts";
import { readPartitionName, type PartitionName } from "../../group/assign.ts";
import type { GroupPosition } from "../../group/consumer-group.ts";
import type { TopicCache } from "../topic-cache.ts";

const METADATA = /^dt-latest:(\d+)$/u;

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

  constructor(from: SeekTarget, names: readonly string[]) {
    this.#from = from;
    this.#names = names;
  }

  /** False for `earliest`, which loses nothing if it is resolved again later. */
  get needsCommit(): boolean {
    return this.#from !== "earliest";
  }

  /** Call it before the member joins. */
  async prepare(topics: TopicCache): Promise<void> {
    if (this.#from === "latest" && this.#highestId === null) {
      const ids = (await topics.all()).flatMap(({ groupIds }) => groupIds);
      this.#highestId = ids.reduce((highest, id) => Math.max(highest, id), 0);
    }
  }

  /** Returns where to start in a partition of `topic`, and the metadata of its commits. */
  resolve(
    topic: string,
    groupId: number,
    committed: ReadonlyMap<PartitionName, GroupPosition>,
  ): { readonly target: SeekTarget; readonly metadata: string } {
    let highestId = this.#highestId;
    if (highestId === null) {
      return { target: this.#from, metadata: "" };
    }
    // A topic that is added to the subscription by name starts now. A pattern has covered its topics since the group started.
    const isByPattern = !this.#names.includes(topic);
    for (const [name, { metadata }] of committed) {
      if (isByPattern || readPartitionName(name).topic === topic) {
        highestId = Math.min(highestId, Number(METADATA.exec(metadata)?.[1] ?? Infinity));
      }
    }
    return {
      target: groupId > highestId ? "earliest" : "latest",
      metadata: `dt-latest:${highestId}`,
    };
  }
}
