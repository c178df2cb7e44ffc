import { dirname } from "node:path/posix";
import { TOPICS } from "@dt/cluster/internal";
import { valuesIn, type KvStateMachine } from "@dt/kv";
import type { TopicInfo } from "../command/topics.ts";
import { MqError } from "../errors.ts";
import { DEFAULT_PARTITION_OPTIONS, type PartitionOptions } from "../server/partition-options.ts";
import type { TopicSource } from "../server/topic-commands.ts";
import { COORDINATORS, decodeCoordinators } from "../topic/coordinators.ts";
import { decodeTopicEntry, optionsOfTopic } from "../topic/topic-entry.ts";

interface KnownTopic {
  readonly revision: number;
  readonly info: TopicInfo;
  readonly options: PartitionOptions;
}

/** The topics in this node's replica of the cluster metadata. Reading them sends no message. */
export class LocalTopics implements TopicSource {
  readonly #stateMachine: KvStateMachine;
  readonly #maxEntryBytes: number;
  #topics: ReadonlyMap<string, KnownTopic> = new Map();
  readonly #byGroup = new Map<number, KnownTopic>();
  #seenRevision = -1;
  #revision = 0;

  /** `maxEntryBytes` is the largest entry of a partition on this node. It caps the batches of every topic. */
  constructor(stateMachine: KvStateMachine, maxEntryBytes: number = Infinity) {
    this.#maxEntryBytes = maxEntryBytes;
    this.#stateMachine = stateMachine;
  }

  get revision(): number {
    this.#refresh();
    return this.#revision;
  }

  find(name: string): TopicInfo | null {
    this.#refresh();
    return this.#topics.get(name)?.info ?? null;
  }

  all(): readonly TopicInfo[] {
    this.#refresh();
    return Array.from(this.#topics.values(), ({ info }) => info);
  }

  coordinators(): readonly number[] {
    const values = [...valuesIn(this.#stateMachine.directory, dirname(COORDINATORS))];
    const found = values.find(({ key }) => key === COORDINATORS);
    return found === undefined ? [] : decodeCoordinators(found.copyValue());
  }

  /** Returns the topic of a partition's raft group, or an empty string if it is not known yet. */
  nameOf(groupId: number): string {
    this.#refresh();
    return this.#byGroup.get(groupId)?.info.name ?? "";
  }

  /** Returns the options of the partition with this raft group id. */
  optionsOf(groupId: number): PartitionOptions {
    this.#refresh();
    return this.#byGroup.get(groupId)?.options ?? DEFAULT_PARTITION_OPTIONS;
  }

  /** Refreshes the cache, decoding only the entries that changed. */
  #refresh(): void {
    const { directory } = this.#stateMachine;
    if (directory.revision === this.#seenRevision) {
      return;
    }
    this.#seenRevision = directory.revision;
    const topics = new Map<string, KnownTopic>();
    for (const value of valuesIn(directory, TOPICS)) {
      const name = value.key.slice(TOPICS.length + 1);
      const before = this.#topics.get(name);
      const known =
        before?.revision === value.modRevision
          ? before
          : toKnown(name, value.modRevision, value.copyValue(), this.#maxEntryBytes);
      if (known !== null) {
        topics.set(name, known);
      }
    }
    for (const [name, before] of this.#topics) {
      if (topics.get(name) !== before) {
        this.#revision++;
        before.info.groupIds.forEach(
          (id) => this.#byGroup.get(id) === before && this.#byGroup.delete(id),
        );
      }
    }
    for (const [name, known] of topics) {
      if (this.#topics.get(name) !== known) {
        this.#revision++;
        known.info.groupIds.forEach((id) => this.#byGroup.set(id, known));
      }
    }
    this.#topics = topics;
  }
}

/** Null for an entry that is invalid or has no partition yet. */
function toKnown(
  name: string,
  revision: number,
  bytes: Buffer,
  maxEntryBytes: number,
): KnownTopic | null {
  const entry = decodeTopicEntry(name, bytes);
  if (entry instanceof MqError || entry.groups.length === 0) {
    return null;
  }
  const wanted = optionsOfTopic(entry);
  const maxBatchBytes = Math.min(wanted.maxBatchBytes, maxEntryBytes);
  const options = { ...wanted, maxBatchBytes };
  return { revision, options, info: { name, groupIds: entry.groups, maxBatchBytes } };
}
