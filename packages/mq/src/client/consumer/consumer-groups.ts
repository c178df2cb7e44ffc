import { encodeNothing } from "@dt/codec/internal";
import type { SeekTarget } from "../../command/find.ts";
import { decodeSummary, type PartitionSummary } from "../../command/describe.ts";
import { MqCommand } from "../../command/numbers.ts";
import { MqError } from "../../errors.ts";
import { partitionName, readPartitionName, type PartitionName } from "../../group/assign.ts";
import { lagOf, offsetsOf } from "../../group/group-lag.ts";
import {
  decodeJson,
  encodeJson,
  type DeleteReply,
  type GroupDescription,
} from "../../group/group-request.ts";
import { lookupOf } from "../../group/topic-names.ts";
import { historyTermOf } from "../../history.ts";
import { rejectionReason } from "../../rejection.ts";
import type { MqChannel } from "../channel.ts";
import { resolveClientOptions } from "../client-options.ts";
import { checkSeek } from "./partition-choice.ts";
import { toMqError } from "../to-mq-error.ts";
import { TopicCache } from "../topic-cache.ts";
import { findHistories, findOffset } from "./find-offset.ts";

/** The progress of a consumer group in one partition. */
export interface GroupProgress {
  readonly topic: string;
  readonly partition: number;
  /** The committed offset, which is the next message to read. Null before the first commit. */
  readonly offset: number | null;
  /** The end offset of the partition, or null if the partition was deleted. */
  readonly nextOffset: number | null;
  /** The unread messages that the partition still has: all of them before the first commit. Null if the partition was deleted. */
  readonly lag: number | null;
  /** The owner of the partition. Empty if it has none or if the members use client-side assignment. */
  readonly clientId: string;
  readonly memberId: string;
}

/** A consumer group and its progress in each partition. */
export interface GroupOverview {
  readonly group: string;
  /** The current number of members. */
  readonly members: number;
  readonly partitions: readonly GroupProgress[];
}

/** Administers the consumer groups of a cluster: lists and describes them, resets their offsets and deletes them. */
export class ConsumerGroups {
  readonly #channel: MqChannel;
  readonly #topics: TopicCache;

  /**
   * `channel` is a `RaftClient` from `dt/raft`. `groupId` is the raft group that stores topic
   * metadata. Throws DT_MQ_OPTIONS.
   */
  constructor(channel: MqChannel, options: { readonly groupId?: number } = {}) {
    const { groupId } = resolveClientOptions(channel, options);
    this.#channel = channel;
    this.#topics = new TopicCache(channel, groupId);
  }

  /** Lists all consumer groups that have not expired, sorted by name. */
  async list(): Promise<GroupOverview[]> {
    const coordinators = await this.#topics.coordinators();
    const found = await Promise.all(coordinators.map((each) => this.#describe(each, "")));
    const groups = found.flat().toSorted((a, b) => (a.group < b.group ? -1 : 1));
    return this.#overviews(groups);
  }

  /** Describes one consumer group. Rejects with DT_MQ_GROUP_UNKNOWN. */
  async describe(group: string): Promise<GroupOverview> {
    const found = await this.#describe(await this.#topics.coordinatorOf(group), group);
    const [overview] = await this.#overviews(found);
    if (overview === undefined) {
      throw new MqError({ code: "DT_MQ_GROUP_UNKNOWN", group });
    }
    return overview;
  }

  /**
   * Resets a group's offsets in one or all partitions of a topic, creating the group if needed.
   * Resolves with the new offsets. Rejects with DT_MQ_GROUP_IN_USE if the group has members, and
   * with DT_MQ_OFFSET_AHEAD or DT_MQ_OFFSET_TRIMMED if the offset is out of range.
   */
  async seek(
    group: string,
    topic: string,
    to: SeekTarget | { readonly offset: number },
    partition?: number,
  ): Promise<{ readonly partition: number; readonly offset: number }[]> {
    checkSeek(to, partition === undefined ? { topic } : { topic, partition });
    const { groupIds } = await this.#topics.find(topic);
    if (partition !== undefined && groupIds[partition] === undefined) {
      throw new MqError({ code: "DT_MQ_PARTITION_UNKNOWN", topic, partition });
    }
    const wanted = partition === undefined ? groupIds.map((_, at) => at) : [partition];
    const targets = await Promise.all(
      wanted.map(async (each) => {
        const groupId = groupIds[each] as number;
        // The coordinator may know another history when the commit arrives.
        const historyTerm = historyTermOf(await findHistories(this.#channel, groupId));
        const offset = await this.#find(topic, each, groupId, to);
        return { partition: each, offset, groupId, historyTerm };
      }),
    );
    const positions = targets.map(({ partition: each, offset, ...origin }) => [
      partitionName(topic, each),
      { offset, metadata: "", ...origin },
    ]);
    const request = { group, memberId: "", positions };
    await this.#call(MqCommand.commit, await this.#topics.coordinatorOf(group), request);
    return targets.map(({ partition: each, offset }) => ({ partition: each, offset }));
  }

  /**
   * Deletes a group and its committed offsets. Rejects with DT_MQ_GROUP_IN_USE if it has members,
   * and with DT_MQ_GROUP_UNKNOWN.
   */
  async delete(group: string): Promise<void> {
    const coordinator = await this.#topics.coordinatorOf(group);
    const reply = (await this.#call(MqCommand.deleteGroup, coordinator, { group })) as DeleteReply;
    if (!reply.isDeleted) {
      throw new MqError({ code: "DT_MQ_GROUP_UNKNOWN", group });
    }
  }

  async #find(
    topic: string,
    partition: number,
    groupId: number,
    to: SeekTarget | { readonly offset: number },
  ): Promise<number> {
    if (typeof to === "string" || !("offset" in to)) {
      return findOffset(this.#channel, groupId, to);
    }
    const { offset } = to;
    const { startOffset, nextOffset } = await this.#summary(groupId);
    if (offset > nextOffset) {
      const code = "DT_MQ_OFFSET_AHEAD";
      throw new MqError({ code, reason: rejectionReason(code) });
    }
    if (offset < startOffset) {
      const code = "DT_MQ_OFFSET_TRIMMED";
      throw new MqError({ code, topic, partition, offset, startOffset });
    }
    return offset;
  }

  async #overviews(groups: readonly GroupDescription[]): Promise<GroupOverview[]> {
    const topics = lookupOf(await this.#topics.all());
    const all = groups.map((group) => ({ group, offsets: offsetsOf(group, topics) }));
    const names = new Set(all.flatMap(({ offsets }) => [...offsets.keys()]));
    const summaries = new Map<PartitionName, PartitionSummary>();
    await Promise.all(
      Array.from(names, async (name) => {
        const { topic, partition } = readPartitionName(name);
        const groupId = topics.find(topic)?.groupIds[partition];
        if (groupId !== undefined) {
          summaries.set(name, await this.#summary(groupId));
        }
      }),
    );
    return all.map(({ group, offsets }) => ({
      group: group.group,
      members: group.members.length + (group.classic?.members.length ?? 0),
      partitions: progressOf(group, offsets, summaries),
    }));
  }

  #summary(groupId: number): Promise<PartitionSummary> {
    const options = { idempotent: true, toError: toMqError };
    return this.#channel.call(
      MqCommand.describe,
      groupId,
      encodeNothing,
      null,
      decodeSummary,
      options,
    );
  }

  async #describe(coordinator: number, group: string): Promise<readonly GroupDescription[]> {
    return (await this.#call(MqCommand.describeGroup, coordinator, {
      group,
    })) as readonly GroupDescription[];
  }

  #call(command: number, coordinator: number, request: object): Promise<unknown> {
    const options = { idempotent: true, toError: toMqError };
    return this.#channel.call(
      command,
      coordinator,
      encodeJson,
      request,
      decodeJson<unknown>,
      options,
    );
  }
}

function progressOf(
  group: GroupDescription,
  offsets: ReadonlyMap<PartitionName, number | null>,
  summaries: ReadonlyMap<PartitionName, PartitionSummary>,
): GroupProgress[] {
  const all = Array.from(offsets, ([name, offset]): GroupProgress => {
    const summary = summaries.get(name);
    const member = group.members.find(({ partitions }) => partitions.includes(name));
    return {
      ...readPartitionName(name),
      offset,
      nextOffset: summary?.nextOffset ?? null,
      lag: summary === undefined ? null : lagOf(offset, summary),
      clientId: member?.clientId ?? "",
      memberId: member?.memberId ?? "",
    };
  });
  return all.toSorted(
    (a, b) => Number(a.topic > b.topic) - Number(a.topic < b.topic) || a.partition - b.partition,
  );
}
