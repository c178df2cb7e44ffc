// Hot path: per message. Bench: apps/bench mq.
import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { is } from "@dt/codec/internal";
import { RaftError } from "@dt/raft";
import type { BatchCodecs } from "../../batch/compression.ts";
import { encodeFind, type SeekTarget } from "../../command/find.ts";
import { MqCommand } from "../../command/numbers.ts";
import { decodeOffset } from "../../command/offset.ts";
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
import { resolveOptions } from "../check-options.ts";
import { ConcurrentRun, type RunHost } from "./concurrent-run.ts";
import { Fetcher } from "./fetcher.ts";
import {
  resolveGroupOptions,
  type GroupConsumerOptions,
  type ResolvedGroupOptions,
} from "./group-options.ts";
import { AssignedPartition, type MemberPosition } from "./assigned-partition.ts";
import { AssignmentCallbacks } from "./assignment-callbacks.ts";
import { GroupStart } from "./group-start.ts";
import { isInLoop, markLoop } from "./loop-context.ts";
import { MessageIterator, type MessageRun } from "./message-iterator.ts";
import { isOutage, OutageRetry } from "../outage.ts";
import { checkChoice, checkSeek, isChosen, type PartitionChoice } from "./partition-choice.ts";
import type { ReceivedMessage } from "./received-message.ts";
import { isDenied, isGone, toMqError } from "../to-mq-error.ts";
import type { TopicCache } from "../topic-cache.ts";
import type { Tracer } from "../tracer.ts";

const NO_SHARES: Shares = { version: 0, held: [], revoked: [] };
const RETRY_MS = 200;
/** The response timeout, in addition to the long-poll time of a heartbeat. */
const RESPONSE_MS = 10_000;
/** How long `close()` waits for the body of a `for await` loop, which may be waiting for the caller of `close()`. */
const LOOP_WAIT_MS = 10_000;
/** How long a closed member waits for the handlers of `run`. The coordinator waits as long for a rebalance. */
const HANDLER_WAIT_MS = 60_000;

/** The message of the current handler of `run`. */
const handling = new AsyncLocalStorage<ReceivedMessage>();

/** Options of `GroupConsumer.run`. */
export interface RunOptions {
  /**
   * The number of messages processed concurrently, across all partitions and topics. The messages of a partition that have
   * the same key are processed in order. One of several partitions never occupies all slots. Default 1.
   */
  readonly concurrency?: number;
}

/** A partition whose offset commit was rejected because another member owns it. */
export interface RejectedPosition {
  readonly topic: string;
  readonly partition: number;
  readonly code: "DT_MQ_NOT_OWNER";
}

/**
 * A member of a consumer group. The members share the partitions of the group's topics, and the group stores their
 * committed offsets. Iterate over it in a single loop, or call `run`. A message counts as processed when the loop
 * requests the next one. After a crash, messages since the last commit are redelivered.
 */
export class GroupConsumer implements AsyncIterable<ReceivedMessage> {
  readonly group: string;
  #memberId: string;
  #wasEvicted = false;
  readonly #channel: MqChannel;
  readonly #topics: TopicCache;
  readonly #names: readonly string[];
  readonly #options: ResolvedGroupOptions;
  readonly #fetcher: Fetcher;
  readonly #start: GroupStart;
  readonly #callbacks: AssignmentCallbacks;
  readonly #tracer: Tracer | null;
  readonly #parts = new Map<PartitionName, AssignedPartition>();
  /** Start offsets that are not committed yet, by raft group. A retry after an outage must not find later ones. */
  readonly #startOffsets = new Map<number, number>();
  /** Aborted when a closing member has no more running handlers. This stops its heartbeats. */
  readonly #leaving = new AbortController();
  /** The partitions of which the application holds messages, even if the member has dropped them since. */
  readonly #active: AssignedPartition[] = [];
  /** Calls of `run` in progress. */
  #runCalls = 0;
  /** The messages whose handlers are running and have not called `close()`. */
  readonly #handlers = new Set<ReceivedMessage>();
  #isClosedByHandler = false;
  #onIdle: (() => void) | null = null;
  /** A call of `close()` may resolve before the member has left, so the loop waits for that. */
  #isLoopClosing = false;
  #hasClosedEarly = false;
  /** The error of the callback that has closed the member. */
  #closedBy: { readonly error: unknown } | null = null;
  #shares = NO_SHARES;
  #next = 0;
  #error: Error | null = null;
  /** Settles when the member has left the group. Null until `close` is called. */
  #closed: Promise<void> | null = null;
  /** The member's own view, which may be stale. */
  #isMember = false;
  #following: Promise<void> | null = null;
  /** Aborts the pending heartbeat when there is something to report. */
  #waiting: AbortController | null = null;
  #commitTimer: NodeJS.Timeout | null = null;
  #wake: (() => void) | null = null;

  constructor(
    channel: MqChannel,
    topics: TopicCache,
    codecs: BatchCodecs,
    group: string,
    names: readonly string[],
    options: GroupConsumerOptions,
    tracer: Tracer | null = null,
  ) {
    this.#tracer = tracer;
    this.group = group;
    this.#channel = channel;
    this.#topics = topics;
    this.#names = names;
    this.#options = resolveGroupOptions(group, names, options);
    this.#memberId = this.#newMemberId();
    this.#start = new GroupStart(this.#options.from, names);
    this.#callbacks = new AssignmentCallbacks(this.#options, (parts) => this.#onCallback(parts));
    const retry = new OutageRetry(this.#options.onError, this.#leaving.signal, channel);
    this.#fetcher = new Fetcher(channel, codecs, this.#options.fetchBytes, retry, {
      onReady: () => this.#notify(),
      onFailed: (error) => this.#fail(error),
      skipsDeleted: true,
      onGone: ({ topic, partition }) => {
        this.#topics.forget(topic);
        this.#drop([partitionName(topic, partition)]);
        // Look up the partition again.
        this.#waiting?.abort();
      },
    });
  }

  /** The id of this member. It changes if the group evicts the member. */
  get memberId(): string {
    return this.#memberId;
  }

  /** Joins the group. Reading does this automatically. */
  open(): void {
    if (this.#following === null && !this.#isClosed) {
      this.#following = this.#follow();
      const { commitEveryMs } = this.#options;
      if (commitEveryMs > 0) {
        // A failed commit is covered by the next one.
        this.#commitTimer = setInterval(() => void this.commit().catch(() => {}), commitEveryMs);
        this.#commitTimer.unref();
      }
    }
  }

  [Symbol.asyncIterator](): MessageIterator {
    return markLoop(this, new MessageIterator(this.#runs()));
  }

  /**
   * Yields arrays of messages, each from one partition. This is the fastest way to read. An array
   * counts as processed when the loop requests the next one.
   */
  batches(): AsyncGenerator<readonly ReceivedMessage[], void, void> {
    return markLoop(this, this.#batches());
  }

  async *#batches(): AsyncGenerator<readonly ReceivedMessage[], void, void> {
    for await (const run of this.#runs()) {
      if (run.hand(0)) {
        yield run.messages;
        run.hand(run.messages.length);
      }
    }
  }

  /**
   * Calls `handle` for each message until the consumer is closed. If `handle` throws, this rejects
   * with the error and the message is redelivered.
   */
  async run(
    handle: (message: ReceivedMessage) => Promise<void> | void,
    options: RunOptions = {},
  ): Promise<void> {
    const rules = {
      concurrency: is.matching(
        "a finite number of 0 or more",
        (count: number) => Number.isFinite(count) && count >= 0,
      ),
    };
    const { concurrency } = resolveOptions(options, { concurrency: 1 }, rules, { handler: handle });
    const traced = this.#tracer?.wrap(MqCommand.fetch, handle) ?? handle;
    this.#runCalls++;
    try {
      await (concurrency < 2
        ? this.#run(traced)
        : this.#runConcurrently(traced, Math.floor(concurrency)));
    } finally {
      this.#runCalls--;
    }
  }

  async #run(handle: (message: ReceivedMessage) => Promise<void> | void): Promise<void> {
    for await (const message of new MessageIterator(this.#runs())) {
      try {
        await this.#callHandler(handle, message);
      } finally {
        this.#releaseHandler(message);
      }
    }
  }

  async #runConcurrently(
    handle: (message: ReceivedMessage) => Promise<void> | void,
    concurrency: number,
  ): Promise<void> {
    const host: RunHost = {
      parts: this.#parts,
      acquire: () => this.#acquire(),
      release: (part) => this.#release(part),
      take: (part) => this.#takeMessages(part),
      handle: (message) => this.#callHandler(handle, message),
      onHandled: (message) => this.#releaseHandler(message),
      onIdle: () => this.#notify(),
    };
    const run = new ConcurrentRun(host, concurrency);
    this.open();
    this.#fetcher.schedule();
    for (;;) {
      const woken = new Promise<void>((resolve) => (this.#wake = resolve));
      if (this.#isClosed || this.#error !== null) {
        run.stop();
      }
      run.poll();
      if (run.isDone) {
        break;
      }
      await woken;
    }
    await this.#awaitOwnClose();
    if (run.failure !== null) {
      throw run.failure.error;
    }
    this.#throwError();
  }

  #callHandler(
    handle: (message: ReceivedMessage) => Promise<void> | void,
    message: ReceivedMessage,
  ): Promise<void> | void {
    this.#handlers.add(message);
    return handling.run(message, handle, message);
  }

  /** A closing member no longer waits for the handler of this message. */
  #releaseHandler(message: ReceivedMessage): void {
    this.#handlers.delete(message);
    if (this.#isIdle) {
      this.#onIdle?.();
    }
  }

  get #isIdle(): boolean {
    return this.#active.length === 0 || (this.#isClosedByHandler && this.#handlers.size === 0);
  }

  /** Returns the partitions assigned to this member, each with the offset of its first unprocessed message. */
  positions(): MemberPosition[] {
    return Array.from(this.#parts.values(), (part) => part.progress());
  }

  /**
   * Commits the processed offsets. Resolves with the partitions whose commit was rejected because
   * another member owns them. That member receives the messages since the last commit again.
   */
  async commit(): Promise<RejectedPosition[]> {
    const rejected = await this.#commit([...this.#parts.values()]);
    return rejected.map((name) => ({ ...readPartitionName(name), code: "DT_MQ_NOT_OWNER" }));
  }

  /**
   * Stops delivery from these partitions until `resume`. They stay assigned to this member.
   * Messages that the loop already holds are still delivered.
   */
  pause(choice: PartitionChoice = {}): void {
    this.#chosen(choice).forEach((part) => (part.isPaused = true));
  }

  /** Resumes delivery from paused partitions. */
  resume(choice: PartitionChoice = {}): void {
    this.#chosen(choice).forEach((part) => (part.isPaused = false));
    this.#notify();
    this.#fetcher.schedule();
  }

  /** Moves the read position in partitions assigned to this member. */
  async seek(
    to: SeekTarget | { readonly offset: number },
    choice: PartitionChoice = {},
  ): Promise<void> {
    checkSeek(to, choice);
    await Promise.all(
      this.#chosen(choice).map(async (part) => {
        const isOffset = typeof to !== "string" && "offset" in to;
        part.seek(isOffset ? to.offset : await this.#find(part.groupId, to));
      }),
    );
    this.#fetcher.schedule();
  }

  /**
   * Stops delivery, waits for running handlers, commits and leaves the group, so that other members
   * take over immediately. A member with an `instanceId` does not leave, and keeps its partitions
   * if it returns within `sessionTimeoutMs`. Idempotent.
   *
   * It does not wait for a handler of `run` that calls it, and waits at most 60 seconds for the others. If the body of a
   * `for await` loop calls it or is still busy after 10 seconds, the promise resolves after a commit.
   * The member then leaves when the body ends.
   */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    if (this.#callbacks.isCaller) {
      // The member waits for the callback. A later call of `close()` gets the error.
      this.#closed.catch(() => {});
      return Promise.resolve();
    }
    const message = handling.getStore();
    if (message !== undefined && this.#handlers.has(message)) {
      this.#isClosedByHandler = true;
      this.#releaseHandler(message);
    } else if (this.#active.length === 0 || this.#runCalls > 0) {
      return this.#closed;
    }
    this.#isLoopClosing = true;
    const result = this.#isClosedByHandler ? this.#closed : this.#closeEarly(this.#closed);
    // A caller that does not wait gets the error from its loop.
    result.catch(() => {});
    return result;
  }

  /** Only commits if the body of the loop continues to run, because the body may be waiting for the result. */
  async #closeEarly(closed: Promise<void>): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, isInLoop(this) ? 0 : LOOP_WAIT_MS);
    await Promise.race([closed, promise]).finally(() => clearTimeout(timer));
    if (this.#leaving.signal.aborted) {
      return closed;
    }
    await this.commit();
    this.#hasClosedEarly = true;
  }

  async #close(): Promise<void> {
    // The loop ends after its current message. The next owner receives the rest.
    this.#parts.forEach((part) => (part.isRevoked = true));
    // Yield, so that `#closed` is set before the code below runs.
    await Promise.resolve();
    this.#fetcher.close();
    this.#notify();
    // A handler or callback may hang, and an iterator may never be advanced again.
    const isInBody = this.#runCalls === 0 && !this.#isIdle;
    const waitMs = isInBody ? LOOP_WAIT_MS + this.#options.sessionTimeoutMs : HANDLER_WAIT_MS;
    const late = Promise.withResolvers<void>();
    const timer = setTimeout(late.resolve, waitMs).unref();
    if (!this.#isIdle) {
      await Promise.race([late.promise, new Promise<void>((resolve) => (this.#onIdle = resolve))]);
    }
    this.#callbacks.revoke([...this.#parts.values()], !this.#isIdle);
    await Promise.race([late.promise, this.#callbacks.settled]);
    clearTimeout(timer);
    this.#leaving.abort();
    this.#waiting?.abort();
    clearInterval(this.#commitTimer ?? undefined);
    if (this.#following !== null) {
      await this.#following;
      await this.commit();
      if (this.#isMember && this.#options.instanceId === "") {
        await this.#leave();
      }
    }
    if (this.#callbacks.failure !== this.#closedBy) {
      throw this.#callbacks.failure?.error;
    }
  }

  #onCallback(parts: readonly AssignedPartition[]): void {
    if (this.#callbacks.failure !== null && !this.#isClosed) {
      this.#closedBy = this.#callbacks.failure;
      // The loop reports the callback's error, and a later call of `close()` reports this one.
      this.close().catch(() => {});
    }
    if (parts.some(({ isRevoked }) => isRevoked)) {
      this.#waiting?.abort();
    }
    this.#fetcher.schedule();
    this.#notify();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #isClosed(): boolean {
    return this.#closed !== null;
  }

  async *#runs(): AsyncGenerator<GroupRun, void, void> {
    this.open();
    this.#fetcher.schedule();
    while (!this.#isClosed) {
      const part = this.#acquire();
      if (part !== null) {
        try {
          yield new GroupRun(part, this.#takeMessages(part));
        } finally {
          this.#release(part);
          await this.#awaitOwnClose();
        }
      } else if (this.#error === null) {
        await new Promise<void>((resolve) => (this.#wake = resolve));
      } else {
        this.#throwError();
      }
    }
    this.#throwError();
  }

  #throwError(): void {
    if (this.#closedBy !== null) {
      throw this.#closedBy.error;
    }
    const error = this.#error;
    if (error !== null && !this.#isClosed) {
      // A final error also ends every later loop.
      this.#error = isFinal(error) ? error : null;
      throw error;
    }
  }

  /** A loop whose body or handler has called `close()` ends when the member has left. */
  async #awaitOwnClose(): Promise<void> {
    if (this.#isLoopClosing) {
      await this.#closed?.catch((error: unknown) => {
        // The application may close its client as soon as `close()` has resolved.
        if (!this.#hasClosedEarly || !isClientClosed(error)) {
          throw error;
        }
      });
    }
  }

  #chosen(choice: PartitionChoice): AssignedPartition[] {
    checkChoice(choice);
    return [...this.#parts.values()].filter((part) => isChosen(part, choice));
  }

  /** Reserves the next partition with messages, in round-robin order. */
  #acquire(): AssignedPartition | null {
    const parts = [...this.#parts.values()];
    for (let tried = 0; tried < parts.length; tried++) {
      const part = parts[this.#next++ % parts.length] as AssignedPartition;
      const isHeld = part.isRevoked || part.isPaused || part.pendingCallbacks > 0;
      if (part.isReady && !isHeld && this.#isFree(part.name)) {
        this.#active.push(part);
        return part;
      }
    }
    return null;
  }

  #takeMessages(part: AssignedPartition): readonly ReceivedMessage[] {
    this.#fetcher.schedule();
    return part.take(this.#options);
  }

  #release(part: AssignedPartition): void {
    part.takeBack();
    this.#active.splice(this.#active.indexOf(part), 1);
    this.#fetcher.schedule();
    if (part.isRevoked) {
      this.#waiting?.abort();
    }
    if (this.#active.length === 0) {
      this.#onIdle?.();
    }
  }

  /** Compares names, because handlers from an earlier assignment of the partition may still be running. */
  readonly #isFree = (name: PartitionName): boolean =>
    !this.#active.some((part) => part.name === name);

  #newMemberId(): string {
    const { instanceId } = this.#options;
    return instanceId === "" ? randomUUID() : staticMemberId(instanceId);
  }

  /** Maintains the membership and applies the group's assignments. */
  async #follow(): Promise<void> {
    let lastResponseMs = performance.now();
    // A closing member keeps its partitions while its handlers run, but it does not join again.
    while (!this.#leaving.signal.aborted && (this.#isMember || !this.#isClosed)) {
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
          this.#drop([...this.#parts.keys()]);
          this.#fetcher.follow([]);
        }
        if (this.#channel.isClosed === true) {
          clearInterval(this.#commitTimer ?? undefined);
          this.#fail(new RaftError({ code: "DT_RAFT_CLIENT_CLOSED" }, { cause: error }));
          return;
        }
        if (isFinal(error)) {
          this.#fetcher.close();
          this.#error = error;
          this.#notify();
          return;
        }
        if (isOut) {
          this.#isMember = false;
          // A commit that is still in flight must not be accepted if the member gets the same partition again.
          this.#memberId = this.#newMemberId();
          this.#wasEvicted = true;
        }
        if (!isOut) {
          this.#report(error);
          await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
        }
      }
    }
  }

  /** A rejected request ends the loop. Any other failure is passed to `onError`. */
  #report(error: unknown): void {
    if (error instanceof MqError || (isDenied(error) && !isOutage(error))) {
      this.#fail(error as Error);
      return;
    }
    try {
      this.#options.onError(error);
    } catch (thrown) {
      this.#fail(thrown as Error);
    }
  }

  async #join(): Promise<Shares> {
    await this.#start.prepare(this.#topics);
    const { instanceId, clientId, sessionTimeoutMs, forgetAfterMs } = this.#options;
    const { memberId, group } = this;
    const topics = this.#names;
    const member = { memberId, instanceId, clientId, topics, sessionTimeoutMs, forgetAfterMs };
    const request: JoinRequest = { group, member, isRejoin: this.#wasEvicted };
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
    await this.#commit(this.#partsOf(released));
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
    const free = revoked.filter(this.#isFree);
    this.#callbacks.revoke(this.#partsOf(free), false);
    return free.filter((name) => (this.#parts.get(name)?.pendingCallbacks ?? 0) === 0);
  }

  #partsOf(names: readonly PartitionName[]): AssignedPartition[] {
    return names.flatMap((name) => this.#parts.get(name) ?? []);
  }

  async #take(shares: Shares): Promise<void> {
    this.#shares = shares;
    const revoked = new Set(shares.revoked);
    const held = new Set(shares.held);
    for (const part of this.#parts.values()) {
      // A revocation may have been canceled.
      part.isRevoked = this.#isClosed || revoked.has(part.name);
    }
    const isKept = (name: PartitionName): boolean => held.has(name) || revoked.has(name);
    this.#drop([...this.#parts.keys()].filter((name) => !isKept(name)));
    // A partition that is revoked before it was opened gets its start position too, because the next owner would find a later one.
    const owned = this.#start.needsCommit ? [...shares.held, ...shares.revoked] : shares.held;
    const added = owned.filter((name) => !this.#parts.has(name));
    if (added.length > 0 && !this.#isClosed) {
      for (const part of await this.#openParts(added)) {
        part.isRevoked = this.#isClosed || revoked.has(part.name);
        this.#parts.set(part.name, part);
      }
    }
    const reading = [...this.#parts.values()].filter(({ isRevoked }) => !isRevoked);
    this.#callbacks.assign(reading);
    this.#fetcher.follow(reading);
    this.#notify();
  }

  /** Resolves when the start positions are committed, with the partitions that this member still owns. */
  async #openParts(names: readonly PartitionName[]): Promise<AssignedPartition[]> {
    const own = await this.#committed(names.length <= MAX_POSITIONS ? names : undefined);
    const committed = this.#start.canResolve(names, own) ? own : await this.#committed();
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
    if (position !== undefined && (position.groupId ?? groupId) === groupId) {
      return new AssignedPartition(topic, partition, groupId, position.offset, metadata);
    }
    const offset = this.#startOffsets.get(groupId) ?? (await this.#find(groupId, target));
    const part = new AssignedPartition(topic, partition, groupId, offset, metadata);
    if (this.#start.needsCommit) {
      this.#startOffsets.set(groupId, offset);
      part.committedOffset = null;
    }
    return part;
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
      this.#parts.delete(part.name);
    }
    // This has no effect on the partitions that were released in a rebalance.
    this.#callbacks.revoke(parts, true);
  }

  /** Resolves with the partitions whose commit was rejected. */
  async #commit(parts: readonly AssignedPartition[]): Promise<readonly PartitionName[]> {
    const due = parts.filter((part) => part.doneOffset !== part.committedOffset);
    if (due.length === 0) {
      return [];
    }
    const offsets = due.map(({ doneOffset }) => doneOffset);
    const positions = due.map(({ name, groupId, metadata }, at) => [
      name,
      { offset: offsets[at], metadata, groupId },
    ]);
    const { group, memberId } = this;
    const request = { group, memberId, positions };
    const { refused } = await this.#call(MqCommand.commit, request, decodeJson<CommitReply>);
    due.forEach((part, at) => {
      if (!refused.includes(part.name)) {
        part.committedOffset = offsets[at] as number;
      }
    });
    return refused;
  }

  #find(groupId: number, target: SeekTarget): Promise<number> {
    return this.#channel.call(MqCommand.find, groupId, encodeFind, target, decodeOffset, {
      idempotent: true,
      toError: toMqError,
    });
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
    return this.#channel.call(command, coordinator, encodeJson, request, decode, options);
  }

  #fail(error: Error): void {
    this.#error ??= error;
    this.#notify();
  }

  #notify(): void {
    this.#wake?.();
    this.#wake = null;
  }
}

/** Messages that a loop processes one after the other. */
class GroupRun implements MessageRun {
  readonly messages: readonly ReceivedMessage[];
  readonly #part: AssignedPartition;
  readonly #era: number;

  constructor(part: AssignedPartition, messages: readonly ReceivedMessage[]) {
    this.messages = messages;
    this.#part = part;
    this.#era = part.era;
  }

  hand(at: number): boolean {
    const part = this.#part;
    if (part.era !== this.#era) {
      // The application has called `seek`.
      return false;
    }
    const message = this.messages[at];
    part.doneOffset = message === undefined ? part.offset : message.offset;
    return message !== undefined && !part.isRevoked;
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
function isFinal(error: unknown): error is Error {
  return isFenced(error) || isClientClosed(error);
}

function isClientClosed(error: unknown): boolean {
  return error instanceof RaftError && error.code === "DT_RAFT_CLIENT_CLOSED";
}
