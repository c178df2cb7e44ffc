import { randomUUID } from "node:crypto";
import { RaftError } from "@dt/raft";
import type { SeekTarget } from "../../command/find.ts";
import { MqCommand } from "../../command/numbers.ts";
import { MqError } from "../../errors.ts";
import { partitionName, readPartitionName, type PartitionName } from "../../group/assign.ts";
import type { GroupPosition } from "../../group/consumer-group.ts";
import { MAX_POSITIONS } from "../../group/group-check.ts";
import {
  decodeJson,
  encodeJson,
  type CommitReply,
  type GroupDescription,
  type JoinRequest,
  type Shares,
} from "../../group/group-request.ts";
import { staticMemberId } from "../../group/member-id.ts";
import type { ChannelCallOptions, MqChannel } from "../channel.ts";
import { isOutage } from "../outage.ts";
import { isDenied, isGone, toMqError } from "../to-mq-error.ts";
import type { TopicCache } from "../topic-cache.ts";
import { AssignedPartition } from "./assigned-partition.ts";
import { AssignmentCallbacks } from "./assignment-callbacks.ts";
import { findHistories, findOffset } from "./find-offset.ts";
import type { ResolvedGroupOptions } from "./group-options.ts";
import { GroupStart } from "./group-start.ts";

const NO_SHARES: Shares = { version: 0, held: [], revoked: [] };
const RETRY_MS = 200;
/** The response timeout, in addition to the long-poll time of a heartbeat. */
const RESPONSE_MS = 10_000;

/** What a member requires of the consumer that delivers its messages. */
interface Delivery {
  readonly isClosed: () => boolean;
  /** Whether the application holds no messages of the partition. */
  readonly isFree: (name: PartitionName) => boolean;
  /** Receives all partitions that may be read now. */
  readonly onAssigned: (parts: readonly AssignedPartition[]) => void;
  /** One of the application's callbacks has ended. */
  readonly onCallback: (parts: readonly AssignedPartition[]) => void;
  readonly onFailed: (error: Error) => void;
  /** The member has stopped because of an error that `isFinal`. */
  readonly onFinalError: (error: Error) => void;
}

/** The membership of a `GroupConsumer`: it joins, sends heartbeats, opens and releases partitions, commits and leaves. */
export class GroupMember {
  readonly group: string;
  memberId: string;
  readonly parts: Map<PartitionName, AssignedPartition> = new Map();
  readonly callbacks: AssignmentCallbacks;
  readonly #channel: MqChannel;
  readonly #topics: TopicCache;
  readonly #names: readonly string[];
  readonly #options: ResolvedGroupOptions;
  readonly #delivery: Delivery;
  readonly #start: GroupStart;
  /** Start offsets that are not committed yet, by raft group. A retry after an outage must not find later ones. */
  readonly #startOffsets = new Map<number, number>();
  readonly #leaving = new AbortController();
  readonly #createdMs = Date.now();
  #wasEvicted = false;
  #shares = NO_SHARES;
  /** The member's own view, which may be stale. */
  #isMember = false;
  #following: Promise<void> | null = null;
  /** Aborts the pending heartbeat when there is something to report. */
  #waiting: AbortController | null = null;
  #commitTimer: NodeJS.Timeout | null = null;
  readonly #pendingCommits = new Set<Promise<CommitReply>>();

  constructor(
    channel: MqChannel,
    topics: TopicCache,
    group: string,
    names: readonly string[],
    options: ResolvedGroupOptions,
    delivery: Delivery,
  ) {
    this.group = group;
    this.#channel = channel;
    this.#topics = topics;
    this.#names = names;
    this.#options = options;
    this.#delivery = delivery;
    this.memberId = this.#newMemberId();
    this.#start = new GroupStart(options.from, names);
    this.callbacks = new AssignmentCallbacks(options, delivery.onCallback);
  }

  /** Aborted by `close`. */
  get leaving(): AbortSignal {
    return this.#leaving.signal;
  }

  /** Joins the group and starts the periodic commits. Idempotent. */
  open(): void {
    if (this.#following === null) {
      this.#following = this.#follow();
      const { commitEveryMs } = this.#options;
      if (commitEveryMs > 0) {
        // A failed commit is covered by the next one.
        this.#commitTimer = setInterval(() => void this.commit().catch(() => {}), commitEveryMs);
        this.#commitTimer.unref();
      }
    }
  }

  /** Commits the processed offsets. Resolves with the partitions whose commit was rejected. */
  commit(): Promise<readonly PartitionName[]> {
    return this.#commit([...this.parts.values()]);
  }

  /** Commits before the member gives up partitions. With `commitEveryMs: 0`, it only waits for the application's commits. */
  async autoCommit(parts: readonly AssignedPartition[] = [...this.parts.values()]): Promise<void> {
    if (this.#options.commitEveryMs > 0) {
      await this.#commit(parts);
    } else if (parts.length > 0) {
      await Promise.allSettled(this.#pendingCommits);
    }
  }

  /** Ends the pending heartbeat, so that the next one reports what has changed. */
  wake(): void {
    this.#waiting?.abort();
  }

  /** Drops a partition whose topic was deleted, and looks it up again. */
  reopen(topic: string, partition: number): void {
    this.#topics.forget(topic);
    this.#drop([partitionName(topic, partition)]);
    this.wake();
  }

  /** Stops the heartbeats, commits and leaves the group. */
  async close(): Promise<void> {
    this.#leaving.abort();
    this.wake();
    clearInterval(this.#commitTimer ?? undefined);
    if (this.#following !== null) {
      await this.#following;
      await this.autoCommit();
      if (this.#isMember && this.#options.instanceId === "") {
        await this.#leave();
      }
    }
  }

  #newMemberId(): string {
    const { instanceId } = this.#options;
    return instanceId === "" ? randomUUID() : staticMemberId(instanceId);
  }

  /** Maintains the membership and applies the group's assignments. */
  async #follow(): Promise<void> {
    let lastResponseMs = performance.now();
    // A closing member keeps its partitions while its handlers run, but it does not join again.
    while (!this.#leaving.signal.aborted && (this.#isMember || !this.#delivery.isClosed())) {
      try {
        const shares = this.#isMember ? await this.#heartbeat() : await this.#join();
        this.#isMember = true;
        lastResponseMs = performance.now();
        await this.#take(shares);
      } catch (error) {
        const isOut = isUnknown(error);
        const isLate = performance.now() - lastResponseMs > this.#options.sessionTimeoutMs;
        if (isOut || isFenced(error) || isLate) {
          // Other members may own the partitions by now. The coordinator decides whether this one is still a member.
          this.#shares = NO_SHARES;
          this.#drop([...this.parts.keys()]);
          this.#delivery.onAssigned([]);
        }
        if (this.#channel.isClosed === true) {
          clearInterval(this.#commitTimer ?? undefined);
          this.#delivery.onFailed(
            new RaftError({ code: "DT_RAFT_CLIENT_CLOSED" }, { cause: error }),
          );
          return;
        }
        if (isFinal(error)) {
          this.#delivery.onFinalError(error);
          return;
        }
        if (isOut) {
          this.#isMember = false;
          // A commit that is still in flight must not be accepted if the member gets the same partition again.
          this.memberId = this.#newMemberId();
          this.#wasEvicted = true;
        } else {
          this.#report(error);
          await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
        }
      }
    }
  }

  /** A rejected request ends the loop. Any other failure is passed to `onError`. */
  #report(error: unknown): void {
    if (error instanceof MqError || (isDenied(error) && !isOutage(error))) {
      this.#delivery.onFailed(error as Error);
      return;
    }
    try {
      this.#options.onError(error);
    } catch (thrown) {
      this.#delivery.onFailed(thrown as Error);
    }
  }

  async #join(): Promise<Shares> {
    await this.#start.prepare(this.#topics);
    const { instanceId, clientId, sessionTimeoutMs, forgetAfterMs } = this.#options;
    const { memberId, group } = this;
    const topics = this.#names;
    const member = { memberId, instanceId, clientId, topics, sessionTimeoutMs };
    const request: JoinRequest = {
      group,
      member: { ...member, ...(forgetAfterMs !== null && { forgetAfterMs }), tracksHistory: true },
      isRejoin: this.#wasEvicted,
    };
    return this.#call(MqCommand.join, request, decodeJson<Shares>);
  }

  async #leave(): Promise<void> {
    const { group, memberId } = this;
    try {
      await this.#call(MqCommand.leave, { group, memberId }, () => null);
    } catch (error) {
      if (!isUnknown(error)) {
        throw error;
      }
    }
  }

  async #heartbeat(): Promise<Shares> {
    const { group, memberId } = this;
    const { version, revoked } = this.#shares;
    const released = this.#releasable(revoked);
    await this.autoCommit(this.#partsOf(released));
    this.#drop(released);
    // A handler may have ended during the commit, or the member may be leaving by now.
    const isUrgent = this.#leaving.signal.aborted || this.#releasable(revoked).length > 0;
    const waitMs = isUrgent ? 0 : Math.floor(this.#options.sessionTimeoutMs / 3);
    this.#waiting = new AbortController();
    const { signal } = this.#waiting;
    const request = { group, memberId, version, released, waitMs };
    try {
      const options = { signal, timeoutMs: waitMs + RESPONSE_MS };
      return await this.#call(MqCommand.heartbeat, request, decodeJson<Shares>, options);
    } catch (error) {
      if (signal.aborted) {
        return this.#shares;
      }
      throw error;
    }
  }

  /** Starts `onRevoked` for the partitions whose handlers have ended. Returns those whose callbacks have ended too. */
  #releasable(revoked: readonly PartitionName[]): PartitionName[] {
    const free = revoked.filter(this.#delivery.isFree);
    this.callbacks.revoke(this.#partsOf(free), false);
    return free.filter((name) => (this.parts.get(name)?.pendingCallbacks ?? 0) === 0);
  }

  #partsOf(names: readonly PartitionName[]): AssignedPartition[] {
    return names.flatMap((name) => this.parts.get(name) ?? []);
  }

  async #take(shares: Shares): Promise<void> {
    this.#shares = shares;
    const revoked = new Set(shares.revoked);
    const held = new Set(shares.held);
    for (const part of this.parts.values()) {
      // A revocation may have been canceled.
      part.isRevoked = this.#delivery.isClosed() || revoked.has(part.name);
    }
    const isKept = (name: PartitionName): boolean => held.has(name) || revoked.has(name);
    this.#drop([...this.parts.keys()].filter((name) => !isKept(name)));
    // A partition that is revoked before it was opened gets its start position too, because the next owner would find a later one.
    const owned = [...shares.held, ...shares.revoked];
    const added = owned.filter((name) => !this.parts.has(name));
    if (added.length > 0 && !this.#delivery.isClosed()) {
      for (const part of await this.#openParts(added)) {
        part.isRevoked = this.#delivery.isClosed() || revoked.has(part.name);
        this.parts.set(part.name, part);
      }
    }
    const reading = [...this.parts.values()].filter(({ isRevoked }) => !isRevoked);
    this.callbacks.assign(reading);
    this.#delivery.onAssigned(reading);
  }

  /** Resolves when the start positions are committed, with the partitions that this member still owns. */
  async #openParts(names: readonly PartitionName[]): Promise<AssignedPartition[]> {
    // A partition that was dropped during an outage can still have a commit in flight.
    await Promise.allSettled(this.#pendingCommits);
    const own = await this.#committed(names.length <= MAX_POSITIONS ? names : undefined);
    const all = this.#start.canResolve(names, own) ? [] : await this.#committed();
    const committed = new Map([...own, ...all]);
    const opened = await Promise.all(names.map((name) => this.#openPart(name, committed)));
    const parts = opened.filter((part) => part !== null);
    const rejected = await this.#commit(parts);
    this.#startOffsets.clear();
    return parts.filter(({ name }) => !rejected.includes(name));
  }

  /** Returns null if the topic matched only a pattern and was deleted. */
  async #openPart(
    name: PartitionName,
    committed: ReadonlyMap<PartitionName, GroupPosition>,
  ): Promise<AssignedPartition | null> {
    const { topic, partition } = readPartitionName(name);
    if (!this.#names.includes(topic) && (await this.#isDeleted(topic))) {
      return null;
    }
    try {
      return await this.#openPartition(topic, partition, committed);
    } catch (error) {
      const isOld = error instanceof MqError && error.code === "DT_MQ_PARTITION_UNKNOWN";
      if (!isOld && !isGone(error)) {
        throw error;
      }
      // The topic has gained partitions or was recreated.
      this.#topics.forget(topic);
      const isDeleted = !this.#names.includes(topic) && (await this.#isDeleted(topic));
      return isDeleted ? null : this.#openPartition(topic, partition, committed);
    }
  }

  /** Rejects with DT_MQ_PARTITION_UNKNOWN. */
  async #openPartition(
    topic: string,
    partition: number,
    committed: ReadonlyMap<PartitionName, GroupPosition>,
  ): Promise<AssignedPartition> {
    const { groupIds } = await this.#topics.find(topic);
    const groupId = groupIds[partition];
    if (groupId === undefined) {
      throw new MqError({ code: "DT_MQ_PARTITION_UNKNOWN", topic, partition });
    }
    const { target, metadata } = this.#start.resolve(topic, groupId, committed);
    const position = committed.get(partitionName(topic, partition));
    const isLost = position?.isLost === true;
    if (position !== undefined && !isLost && (position.groupId ?? groupId) === groupId) {
      const part = new AssignedPartition(topic, partition, groupId, position.offset, metadata);
      part.committedTerm = position.historyTerm ?? 0;
      part.historyTerm = part.committedTerm;
      return part;
    }
    // Only `latest` can skip a backlog. A time or an offset finds the same start again.
    const offset =
      isLost && typeof target === "string"
        ? await findOffset(this.#channel, groupId, "earliest")
        : (this.#startOffsets.get(groupId) ?? (await this.#findStart(groupId, target)));
    const part = new AssignedPartition(topic, partition, groupId, offset, metadata);
    this.#startOffsets.set(groupId, offset);
    // Even `earliest` is committed, so that a group that fails at its first message has a lag.
    part.committedOffset = null;
    return part;
  }

  /** A restore may have lost the whole group. `latest` must then not skip what has been sent since. */
  async #findStart(groupId: number, target: SeekTarget): Promise<number> {
    const histories =
      this.#wasEvicted && target === "latest"
        ? await findHistories(this.#channel, groupId, true)
        : [];
    const history = histories.find(({ timestampMs }) => timestampMs >= this.#createdMs);
    return findOffset(this.#channel, groupId, history ?? target);
  }

  async #isDeleted(topic: string): Promise<boolean> {
    try {
      await this.#topics.find(topic);
      return false;
    } catch (error) {
      if (error instanceof MqError && error.code === "DT_MQ_TOPIC_UNKNOWN") {
        return true;
      }
      throw error;
    }
  }

  /** Returns the offsets of at least `partitions`, or of all partitions. */
  async #committed(
    partitions?: readonly PartitionName[],
  ): Promise<ReadonlyMap<PartitionName, GroupPosition>> {
    const { group } = this;
    const decode = decodeJson<readonly GroupDescription[]>;
    const [found] = await this.#call(MqCommand.describeGroup, { group, partitions }, decode);
    return new Map(found?.positions);
  }

  #drop(names: readonly PartitionName[]): void {
    const parts = this.#partsOf(names);
    for (const part of parts) {
      part.isRevoked = true;
      this.parts.delete(part.name);
    }
    // This has no effect on the partitions that were released in a rebalance.
    this.callbacks.revoke(parts, true);
  }

  /** Resolves with the partitions whose commit was rejected. */
  async #commit(parts: readonly AssignedPartition[]): Promise<readonly PartitionName[]> {
    const due = parts.filter(
      (part) =>
        part.doneOffset !== part.committedOffset || (part.historyTerm ?? 0) > part.committedTerm,
    );
    if (due.length === 0) {
      return [];
    }
    const offsets = due.map(({ doneOffset }) => doneOffset);
    const terms = due.map(({ historyTerm }) => historyTerm ?? undefined);
    const positions = due.map(({ name, groupId, metadata }, at) => [
      name,
      { offset: offsets[at], metadata, groupId, historyTerm: terms[at] },
    ]);
    const { group, memberId } = this;
    const request = { group, memberId, positions };
    const call = this.#call(MqCommand.commit, request, decodeJson<CommitReply>);
    this.#pendingCommits.add(call);
    const { refused } = await call.finally(() => this.#pendingCommits.delete(call));
    due.forEach((part, at) => {
      if (!refused.includes(part.name)) {
        part.committedOffset = offsets[at] as number;
        part.committedTerm = terms[at] ?? 0;
      }
    });
    return refused;
  }

  async #call<T>(
    command: number,
    request: object,
    decode: (body: Buffer, start: number, end: number) => T,
    own: Pick<ChannelCallOptions, "signal" | "timeoutMs"> = {},
  ): Promise<T> {
    const coordinator = await this.#topics.coordinatorOf(this.group);
    // All group requests are idempotent: see group-request.ts.
    const options = { idempotent: true, toError: toMqError, ...own };
    try {
      return await this.#channel.call(command, coordinator, encodeJson, request, decode, options);
    } catch (error) {
      if (isGone(error)) {
        this.#topics.forgetCoordinators();
      }
      throw error;
    }
  }
}

/** The member is no longer in the group. */
function isUnknown(error: unknown): boolean {
  return error instanceof MqError && error.code === "DT_MQ_MEMBER_UNKNOWN";
}

/** A newer member has the same instance id. */
function isFenced(error: unknown): error is MqError {
  return error instanceof MqError && error.code === "DT_MQ_MEMBER_FENCED";
}

/**
 * The member cannot continue: its channel is closed, or rejoining would fence the current holder of its instance id.
 */
export function isFinal(error: unknown): error is Error {
  const isRejected = error instanceof RaftError && error.code === "DT_RAFT_LOGIN_REJECTED";
  return isFenced(error) || isClientClosed(error) || isRejected;
}

export function isClientClosed(error: unknown): boolean {
  return error instanceof RaftError && error.code === "DT_RAFT_CLIENT_CLOSED";
}
