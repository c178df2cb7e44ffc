import { definedFields } from "@dt/codec/internal";
import { CONFIG_GROUP_ID, ServerError, ClusterAdmin, type ClusterAdminOptions } from "@dt/cluster";
import {
  countReplicas,
  DEFAULT_REPLICAS,
  problemOfReplicas,
  PARTITION_KIND,
  COORDINATOR_KIND,
  TOPICS,
  errorCode,
  addPlacedGroups,
  ADMIN_TIMEOUT_MS,
  whenSupported,
} from "@dt/cluster/internal";
import { KvClient, type KvNode } from "@dt/kv";
import { RaftAdmin, type RaftClient } from "@dt/raft";
import { decodeSummary, type PartitionSummary } from "../command/describe.ts";
import { MqCommand } from "../command/numbers.ts";
import { decodeOffset, encodeOffset } from "../command/offset.ts";
import { MqError } from "../errors.ts";
import type { PartitionOptions } from "../server/partition-options.ts";
import { COORDINATORS, encodeCoordinators } from "./coordinators.ts";
import { checkTopicEntry, decodeTopicEntry, topicKey, type TopicEntry } from "./topic-entry.ts";

/** A topic in the cluster metadata. */
export interface ListedTopic {
  readonly name: string;
  /** An error if the entry is invalid. */
  readonly entry: TopicEntry | MqError;
  /** Of the last write to the entry. */
  readonly revision: number;
  /** The wanted replica count of its partitions. `entry.replicas` is what the partition with the fewest replicas has. */
  readonly wantedReplicas?: number;
}

export interface TopicPage {
  readonly topics: ListedTopic[];
  readonly hasMore: boolean;
}

/** One whose entry makes sense. */
export interface KnownTopic extends ListedTopic {
  readonly entry: TopicEntry;
}

export interface NewTopic {
  readonly name: string;
  /** Default 1: then all of its messages are in order. */
  readonly partitions?: number | undefined;
  /** Nodes that have each partition. Default 3: in a smaller cluster, the topic gets further replicas as nodes are added. */
  readonly replicas?: number | undefined;
  readonly options?: Partial<PartitionOptions> | undefined;
}

export interface TopicChange {
  /** More than there are. Keys may then belong to other partitions than before. */
  readonly partitions?: number | undefined;
  /** The wanted replica count of every partition, see `ClusterAdmin.setReplicas`. */
  readonly replicas?: number | undefined;
  /** Those that are left out stay. */
  readonly options?: Partial<PartitionOptions> | undefined;
}

/** The most entries that one list request returns. */
const PAGE_SIZE = 1000;
const MAX_PARTITIONS = 10_000;
const COORDINATOR_COUNT = 3;
/** What a question gets in time from a partition that has no leader yet, or from a node that has much to begin. */
const NOT_YET: readonly string[] = ["DT_RAFT_NO_LEADER", "DT_RAFT_OUTCOME_UNKNOWN"];

/**
 * Creates, changes and removes the topics of a cluster. Everything may be repeated after an error. Rejects with DT_MQ_TOPIC_
 * codes, and as `GroupAdmin` does.
 */
export class TopicAdmin {
  readonly #raft: RaftClient;
  readonly #tree: KvClient;
  readonly #cluster: ClusterAdmin;
  readonly #timeoutMs: number;

  constructor(raft: RaftClient, options: ClusterAdminOptions = {}) {
    const { timeoutMs = ADMIN_TIMEOUT_MS } = options;
    this.#raft = raft;
    this.#timeoutMs = timeoutMs;
    this.#tree = new KvClient(raft, { groupId: CONFIG_GROUP_ID, tree: "directory", timeoutMs });
    this.#cluster = new ClusterAdmin(raft, options);
  }

  /** All of them, by name. */
  async list(): Promise<ListedTopic[]> {
    return (await this.find("", Infinity)).topics;
  }

  /** The first so many, by name, that have a text in their names; small letters are as good as large ones. */
  async find(text: string, limit: number): Promise<TopicPage> {
    const wanted = text.toLowerCase();
    // One more than that says whether there is more.
    const pageSize = wanted === "" && limit < PAGE_SIZE ? limit + 1 : PAGE_SIZE;
    const topics: ListedTopic[] = [];
    for (let startAfter: string | undefined; ;) {
      const page = await this.#tree.list(TOPICS, { startAfter, limit: pageSize });
      for (const { key, node } of page.entries) {
        const name = key.slice(TOPICS.length + 1);
        const listed = name.toLowerCase().includes(wanted) ? toListed(name, node) : null;
        if (listed !== null && topics.length === limit) {
          return { topics: await this.#withReplicas(topics), hasMore: true };
        }
        if (listed !== null) {
          topics.push(listed);
        }
      }
      startAfter = page.entries.at(-1)?.key;
      if (!page.hasMore || startAfter === undefined) {
        return { topics: await this.#withReplicas(topics), hasMore: false };
      }
    }
  }

  /** Rejects with DT_MQ_TOPIC_UNKNOWN, and with DT_MQ_TOPIC_INVALID for an invalid entry. */
  async get(name: string): Promise<KnownTopic> {
    const known = await this.#get(name);
    const [counted = known] = await this.#withReplicas([known]);
    return counted;
  }

  /** Takes the replica counts from the groups: a restore, a recovery or a removed node changes them, and not the topic's entry. */
  async #withReplicas<T extends ListedTopic>(topics: readonly T[]): Promise<T[]> {
    if (topics.length === 0) {
      return [];
    }
    const [listed, { configuration }] = await Promise.all([
      this.#cluster.groups.list(),
      new RaftAdmin(this.#raft, CONFIG_GROUP_ID).status({ timeoutMs: this.#timeoutMs }),
    ]);
    const wanted = await this.#cluster.groups.wantedReplicas(listed);
    const nodes = new Set(configuration?.members.map(({ nodeId }) => nodeId));
    const counts = new Map<number, number>();
    for (const { groupId, entry } of listed) {
      if (!(entry instanceof ServerError)) {
        counts.set(groupId, countReplicas(entry.members, [], nodes));
      }
    }
    return topics.map((topic) => {
      const { entry } = topic;
      if (entry instanceof MqError || entry.groups.length === 0) {
        return topic;
      }
      const replicas = Math.min(...entry.groups.map((id) => counts.get(id) ?? entry.replicas));
      const wantedReplicas = Math.max(...entry.groups.map((id) => wanted.get(id) ?? replicas));
      return { ...topic, entry: { ...entry, replicas }, wantedReplicas };
    });
  }

  /** With the entry as it is stored. */
  async #get(name: string): Promise<KnownTopic> {
    const listed = await this.#find(name);
    if (listed === null) {
      throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: name });
    }
    if (listed.entry instanceof MqError) {
      throw listed.entry;
    }
    return { name, entry: listed.entry, revision: listed.revision };
  }

  /** Resolves when each partition has a leader. */
  async create({ name, partitions = 1, replicas, options = {} }: NewTopic): Promise<TopicEntry> {
    const { nodes } = await this.#cluster.look();
    const wanted = replicas ?? DEFAULT_REPLICAS;
    const size = replicas ?? Math.min(wanted, nodes.length);
    const entry = checkTopicEntry(name, {
      groups: [],
      replicas: size,
      options: definedFields(options),
      state: "creating",
    });
    checkCounts(name, partitions, size, nodes.length);
    const before = await this.#find(name);
    if (before !== null && !isRemoving(before)) {
      throw new MqError({ code: "DT_MQ_TOPIC_EXISTS", topic: name });
    }
    if (before !== null) {
      await this.delete(name);
    }
    const revision = await this.#store(name, entry, 0);
    if (revision === null) {
      throw new MqError({ code: "DT_MQ_TOPIC_EXISTS", topic: name });
    }
    const created = await this.#make(name, entry, revision, partitions, wanted).catch(
      async (error: unknown) => {
        // What is left of it would be in the way of the next try. Where that fails as well, the first reason is the better one.
        await this.#discardEntry(name, entry, revision).catch(() => {});
        throw error;
      },
    );
    await this.#whenLed(created);
    return created;
  }

  /** `revision` is that of the entry of a topic without partitions. */
  async #make(
    name: string,
    entry: TopicEntry,
    revision: number,
    partitions: number,
    wantedReplicas: number,
  ): Promise<TopicEntry> {
    // They are for all topics: the first one may be less important than those to come.
    await this.#ensureCoordinators();
    const partition = { kind: PARTITION_KIND, topic: name };
    const groups = await addPlacedGroups(this.#cluster, partition, partitions, wantedReplicas);
    const created = { ...entry, groups, state: "ready" } as const;
    if ((await this.#store(name, created, revision)) === null) {
      // Another caller has deleted the topic and may have missed these groups. A new topic may have its name by now.
      await this.#discard(groups);
      throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: name });
    }
    return created;
  }

  /** Other options are in force at once; further partitions and another replica count when it resolves. */
  async alter(
    name: string,
    { partitions, replicas, options = {} }: TopicChange,
  ): Promise<TopicEntry> {
    const { entry, wantedReplicas = entry.replicas } = await this.get(name);
    const missing = (partitions ?? entry.groups.length) - entry.groups.length;
    if (entry.state !== "ready") {
      throw invalid(name, `it is ${entry.state}`);
    }
    if (missing < 0) {
      throw invalid(name, `partitions: it has ${entry.groups.length}, and none can be taken away`);
    }
    checkTopicEntry(name, {
      ...entry,
      replicas: wantedReplicas,
      options: { ...entry.options, ...definedFields(options) },
    });
    checkCounts(name, partitions ?? 1, entry.replicas, Infinity);
    if (replicas !== undefined) {
      const problem = problemOfReplicas(replicas, (await this.#cluster.look()).nodes.length);
      if (problem !== null) {
        throw invalid(name, problem);
      }
      await this.#cluster.setReplicas(entry.groups, replicas);
    }
    const groups =
      missing === 0
        ? []
        : await addPlacedGroups(
            this.#cluster,
            { kind: PARTITION_KIND, topic: name },
            missing,
            replicas ?? wantedReplicas,
            entry.groups,
          );
    for (;;) {
      const now = await this.#find(name);
      if (now === null || !isSameTopic(now.entry, entry)) {
        await this.#discard(groups);
        throw new MqError({ code: "DT_MQ_TOPIC_UNKNOWN", topic: name });
      }
      const { entry: before, revision } = now;
      // Another caller may have added partitions too.
      const added = groups.slice(0, Math.max(0, (partitions ?? 0) - before.groups.length));
      const changed = checkTopicEntry(name, {
        ...before,
        replicas: replicas ?? before.replicas,
        options: { ...before.options, ...definedFields(options) },
        groups: [...before.groups, ...added],
      });
      if ((await this.#store(name, changed, revision)) !== null) {
        await this.#discard(groups.slice(added.length));
        await this.#whenLed(changed);
        const [counted] = await this.#withReplicas([{ name, entry: changed, revision }]);
        return counted?.entry ?? changed;
      }
    }
  }

  /** Has every node delete the messages of a topic. */
  async delete(name: string): Promise<void> {
    await this.#delete(await this.#get(name));
  }

  async #delete({ name, entry, revision }: KnownTopic): Promise<void> {
    const removing = { ...entry, state: "removing" } as const;
    const since =
      entry.state === "removing" ? revision : await this.#store(name, removing, revision);
    if (since === null) {
      const now = await this.#get(name);
      const [first] = entry.groups;
      // A different first partition means a new topic: another caller has deleted the intended one.
      return first === undefined || first === now.entry.groups[0] ? this.#delete(now) : undefined;
    }
    await this.#endRemoval(name, since);
  }

  /** Removes what an entry stands for, unless it has changed since `revision`. */
  async #discardEntry(name: string, entry: TopicEntry, revision: number): Promise<void> {
    const since = await this.#store(name, { ...entry, state: "removing" }, revision);
    if (since !== null) {
      await this.#endRemoval(name, since);
    }
  }

  async #endRemoval(name: string, since: number): Promise<void> {
    await this.#removeGroups(name, since);
    await this.#tree.txn({
      compare: [{ key: topicKey(name), modRevision: since }],
      success: [{ op: "delete", key: topicKey(name) }],
    });
  }

  /** Lets the messages before an offset go; resolves with the offset that the partition begins with since. */
  async trim(name: string, partition: number, offset: number): Promise<number> {
    const { entry } = await this.#get(name);
    const groupId = entry.groups[partition];
    if (groupId === undefined) {
      throw new MqError({ code: "DT_MQ_PARTITION_UNKNOWN", topic: name, partition });
    }
    return this.#raft.call(MqCommand.trim, groupId, encodeOffset, offset, decodeOffset, {
      idempotent: true,
    });
  }

  /** What each partition holds, as its leader says. */
  summaries({ groups }: TopicEntry): Promise<PartitionSummary[]> {
    return Promise.all(groups.map((groupId) => this.#summary(groupId)));
  }

  /** A thousand partitions take their time: as long as some more of them have a leader each time, the others are waited for. */
  async #whenLed({ groups }: TopicEntry): Promise<void> {
    for (let waiting: readonly number[] = groups; waiting.length > 0;) {
      const asked = await Promise.allSettled(waiting.map((groupId) => this.#summary(groupId)));
      const failures = asked.filter((answer) => answer.status === "rejected");
      const last = failures.find(
        ({ reason }) => failures.length === asked.length || !NOT_YET.includes(errorCode(reason)),
      );
      if (last !== undefined) {
        throw last.reason;
      }
      waiting = waiting.filter((_, at) => asked[at]?.status === "rejected");
    }
  }

  #summary(groupId: number): Promise<PartitionSummary> {
    return this.#raft.call(MqCommand.describe, groupId, () => {}, null, decodeSummary, {
      idempotent: true,
    });
  }

  async #find(name: string): Promise<ListedTopic | null> {
    // A name that none can have is no key.
    checkTopicEntry(name, { groups: [], replicas: 1, state: "ready" });
    return toListed(name, await this.#tree.get(topicKey(name)));
  }

  /** Those who keep the consumer groups begin with the first topic. */
  async #ensureCoordinators(): Promise<void> {
    if ((await this.#tree.get(COORDINATORS)) !== null) {
      return;
    }
    const groups = await addPlacedGroups(
      this.#cluster,
      { kind: COORDINATOR_KIND },
      COORDINATOR_COUNT,
      DEFAULT_REPLICAS,
    );
    const result = await whenSupported(this.#timeoutMs, () =>
      this.#tree.cas(COORDINATORS, { revision: 0 }, encodeCoordinators(groups)),
    );
    if (!result.isSwapped) {
      // Another caller was first.
      await this.#discard(groups);
    }
  }

  #discard(groups: readonly number[]): Promise<unknown> {
    return Promise.all(groups.map((groupId) => this.#cluster.groups.remove(groupId)));
  }

  /** Also those that an interrupted change has left. `since` is the revision since which the topic is being removed. */
  async #removeGroups(name: string, since: number): Promise<void> {
    const listed = await this.#cluster.groups.list();
    if ((await this.#find(name))?.revision !== since) {
      // Another caller has finished the removal. The listed groups may belong to a new topic with that name.
      return;
    }
    const own = listed.filter(
      ({ entry }) =>
        !(entry instanceof ServerError) &&
        entry.kind === PARTITION_KIND &&
        entry["topic"] === name &&
        entry.state === "wanted",
    );
    await this.#discard(own.map(({ groupId }) => groupId));
  }

  /** Null when the entry has changed since `revision`; 0 = there was none. */
  async #store(name: string, entry: TopicEntry, revision: number): Promise<number | null> {
    const result = await whenSupported(this.#timeoutMs, () =>
      this.#tree.cas(topicKey(name), { revision }, JSON.stringify(entry)),
    );
    return result.isSwapped ? result.revision : null;
  }
}

function toListed(name: string, node: KvNode | null): ListedTopic | null {
  return node?.kind === "value"
    ? { name, entry: decodeTopicEntry(name, node.value), revision: node.modRevision }
    : null;
}

function isRemoving({ entry }: ListedTopic): boolean {
  return !(entry instanceof MqError) && entry.state === "removing";
}

/** Not one that was deleted since `before`, nor the next one of its name, which has another first partition. */
function isSameTopic(now: ListedTopic["entry"], before: TopicEntry): now is TopicEntry {
  return !(now instanceof MqError) && now.state === "ready" && now.groups[0] === before.groups[0];
}

function checkCounts(name: string, partitions: number, replicas: number, nodes: number): void {
  if (!(Number.isInteger(partitions) && partitions >= 1 && partitions <= MAX_PARTITIONS)) {
    throw invalid(name, `partitions: ${partitions} is not an integer within 1..${MAX_PARTITIONS}`);
  }
  if (replicas > nodes) {
    throw invalid(name, `replicas: there are ${nodes} nodes, not ${replicas}`);
  }
}

function invalid(topic: string, problem: string): MqError {
  return new MqError({ code: "DT_MQ_TOPIC_INVALID", topic, problems: [problem] });
}
