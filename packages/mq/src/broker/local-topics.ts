import { dirname } from "node:path/posix";
import type { GroupEntry } from "@dt/cluster";
import { decodeGroupEntry, groupKey, isDeletedPartition, TOPICS } from "@dt/cluster/internal";
import { type KvStateMachine } from "@dt/kv";
import { changedValuesIn, valueAt, valuesIn } from "@dt/kv/internal";
import type { TopicInfo } from "../command/topics.ts";
import { MqError } from "../errors.ts";
import type { Histories } from "../history.ts";
import {
  CHUNK_OVERHEAD_BYTES,
  DEFAULT_PARTITION_OPTIONS,
  isCompacted,
  type PartitionOptions,
} from "../server/partition-options.ts";
import type { TopicSource } from "../server/topic-commands.ts";
import { COORDINATORS, decodeCoordinators } from "../topic/coordinators.ts";
import { decodeTopicEntry, optionsOfTopic } from "../topic/topic-entry.ts";
import { PublishedHistories } from "./published-histories.ts";

interface KnownTopic {
  readonly revision: number;
  readonly info: TopicInfo;
  readonly options: PartitionOptions;
}

/** This node's metadata may lag behind its partitions. They delete nothing until their settings are known. */
const UNKNOWN_TOPIC: PartitionOptions = { ...DEFAULT_PARTITION_OPTIONS, retentionMs: null };

/** The topics in this node's replica of the cluster metadata. Reading them sends no message. */
export class LocalTopics implements TopicSource {
  readonly #stateMachine: KvStateMachine;
  readonly #maxEntryBytes: number;
  readonly #topics = new Map<string, KnownTopic>();
  /** Null after a change. */
  #sorted: readonly TopicInfo[] | null = null;
  readonly #byGroup = new Map<number, KnownTopic>();
  #coordinators: { revision: number; groupIds: readonly number[] } = { revision: -1, groupIds: [] };
  readonly #histories = new PublishedHistories();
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
    this.#sorted ??= Array.from(this.#topics.values(), ({ info }) => info).toSorted((a, b) =>
      a.name < b.name ? -1 : 1,
    );
    return this.#sorted;
  }

  coordinators(): readonly number[] {
    const { directory } = this.#stateMachine;
    if (this.#coordinators.revision !== directory.revision) {
      const values = [...valuesIn(directory, dirname(COORDINATORS))];
      const found = values.find(({ key }) => key === COORDINATORS);
      const groupIds = found === undefined ? [] : decodeCoordinators(found.copyValue());
      this.#coordinators = { revision: directory.revision, groupIds };
    }
    return this.#coordinators.groupIds;
  }

  /** @internal */
  histories(): ReadonlyMap<number, Histories> {
    return this.#histories.read(this.#stateMachine);
  }

  /** @internal */
  isDeleted(groupId: number): boolean {
    const value =
      this.nameOf(groupId) === "" ? valueAt(this.#stateMachine.directory, groupKey(groupId)) : null;
    return value !== null && isDeletedPartition(decodeGroupEntry(groupId, value.copyValue()));
  }

  /** @internal */
  createdMs(groupId: number): number {
    const entry = this.#entryOf(groupId);
    // A partition that has started empty has a new incarnation, but may have had committed offsets.
    return entry === null || entry.emptiedMs !== undefined ? 0 : entry.incarnation;
  }

  /** Whether the partition has started empty since it was created. @internal */
  isEmptied(groupId: number): boolean {
    return this.#entryOf(groupId)?.emptiedMs !== undefined;
  }

  /** Returns the topic of a partition's raft group, or an empty string if it is not known yet. */
  nameOf(groupId: number): string {
    this.#refresh();
    return this.#byGroup.get(groupId)?.info.name ?? "";
  }

  /** Returns the options of the partition with this raft group id. */
  optionsOf(groupId: number): PartitionOptions {
    this.#refresh();
    return this.#byGroup.get(groupId)?.options ?? UNKNOWN_TOPIC;
  }

  #entryOf(groupId: number): GroupEntry | null {
    const value = valueAt(this.#stateMachine.directory, groupKey(groupId));
    const entry = value && decodeGroupEntry(groupId, value.copyValue());
    return entry instanceof Error ? null : entry;
  }

  /** Refreshes the cache, decoding only the entries that changed. */
  #refresh(): void {
    const { directory } = this.#stateMachine;
    if (directory.revision === this.#seenRevision) {
      return;
    }
    const changed = changedValuesIn(directory, TOPICS, this.#seenRevision);
    this.#seenRevision = directory.revision;
    const missing = new Set(changed === null ? this.#topics.keys() : []);
    for (const value of changed ?? valuesIn(directory, TOPICS)) {
      const name = value.key.slice(TOPICS.length + 1);
      missing.delete(name);
      if (this.#topics.get(name)?.revision !== value.modRevision) {
        this.#set(name, toKnown(name, value.modRevision, value.copyValue(), this.#maxEntryBytes));
      }
    }
    for (const name of missing) {
      this.#set(name, null);
    }
  }

  #set(name: string, known: KnownTopic | null): void {
    const before = this.#topics.get(name) ?? null;
    if (before === known) {
      return;
    }
    this.#revision++;
    this.#sorted = null;
    before?.info.groupIds.forEach(
      (id) => this.#byGroup.get(id) === before && this.#byGroup.delete(id),
    );
    if (known === null) {
      this.#topics.delete(name);
    } else {
      this.#topics.set(name, known);
      known.info.groupIds.forEach((id) => this.#byGroup.set(id, known));
    }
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
  const overheadBytes = isCompacted(wanted) ? CHUNK_OVERHEAD_BYTES : 0;
  const maxBatchBytes = Math.min(wanted.maxBatchBytes, maxEntryBytes - overheadBytes);
  const options = { ...wanted, maxBatchBytes };
  return { revision, options, info: { name, groupIds: entry.groups, maxBatchBytes } };
}
