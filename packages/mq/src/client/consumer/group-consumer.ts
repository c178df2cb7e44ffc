// Hot path: per message. Bench: apps/bench mq.
import { AsyncLocalStorage } from "node:async_hooks";
import { is } from "@dt/codec/internal";
import type { BatchCodecs } from "../../batch/compression.ts";
import type { SeekTarget } from "../../command/find.ts";
import { MqCommand } from "../../command/numbers.ts";
import { readPartitionName, type PartitionName } from "../../group/assign.ts";
import type { MqChannel } from "../channel.ts";
import { resolveOptions } from "../check-options.ts";
import { OutageRetry } from "../outage.ts";
import type { TopicCache } from "../topic-cache.ts";
import type { Tracer } from "../tracer.ts";
import type { AssignedPartition, MemberPosition } from "./assigned-partition.ts";
import { ConcurrentRun, type RunHost } from "./concurrent-run.ts";
import { Fetcher } from "./fetcher.ts";
import { findOffset } from "./find-offset.ts";
import { GroupMember, isClientClosed, isFinal } from "./group-member.ts";
import {
  resolveGroupOptions,
  type GroupConsumerOptions,
  type ResolvedGroupOptions,
} from "./group-options.ts";
import { isInLoop, markLoop } from "./loop-context.ts";
import { MessageIterator, type MessageRun } from "./message-iterator.ts";
import { checkSeek, choose, type PartitionChoice } from "./partition-choice.ts";
import type { ReceivedMessage } from "./received-message.ts";

/** How long `close()` waits for the body of a `for await` loop, which may be waiting for the caller of `close()`. */
const LOOP_WAIT_MS = 10_000;
/** How long a closed member waits for the handlers of `run`. The coordinator waits as long for a rebalance. */
const HANDLER_WAIT_MS = 60_000;

/** The message of the current handler of `run`. */
const handling = new AsyncLocalStorage<ReceivedMessage>();

/** Options of `GroupConsumer.run`. */
export interface RunOptions {
  /**
   * The number of messages processed concurrently, across all partitions and topics. The messages of a
   * partition that have the same key are processed in order. One of several partitions never occupies all
   * slots. Default 1.
   *
   * A free slot goes to the partition with the fewest running handlers. A slow key does not block the
   * partition's other keys, until 1,000 messages or 16 fetch responses are waiting.
   *
   * If a handler throws, no more handlers start, and `run` rejects when the running ones have ended.
   */
  readonly concurrency?: number;
}

/** A partition whose offset commit was rejected because another member owns it. */
export interface RejectedPosition {
  readonly topic: string;
  readonly partition: number;
  readonly code: "DT_MQ_NOT_OWNER";
}

interface Closing {
  /** Settles when the member has left the group. */
  readonly done: Promise<void>;
  /** Resolves when `done` settles. Waiting for it does not hide a rejection that the caller of `close()` has not handled. */
  readonly ended: Promise<void>;
  /** The error of the callback that has closed the consumer. */
  readonly cause: { readonly error: unknown } | null;
  /**
   * Where `close()` was called: in a handler of `run`, while the body of a loop ran, or outside both. In the first two cases
   * the loop waits for `done`. "inLoop" becomes "resolvedEarly" when the call resolves before the member has left.
   */
  state: "outside" | "inHandler" | "inLoop" | "resolvedEarly";
}

/**
 * A member of a consumer group. The members share the partitions of the group's topics, and the group stores their
 * committed offsets. Iterate over it in a single loop, or call `run`. A message counts as processed when the loop
 * requests the next one. After a crash, messages since the last commit are redelivered.
 */
export class GroupConsumer implements AsyncIterable<ReceivedMessage> {
  readonly group: string;
  readonly #channel: MqChannel;
  readonly #options: ResolvedGroupOptions;
  readonly #member: GroupMember;
  readonly #fetcher: Fetcher;
  readonly #tracer: Tracer | null;
  /** The partitions of which the application holds messages, even if the member has dropped them since. */
  readonly #active: AssignedPartition[] = [];
  /** Calls of `run` in progress. */
  #runCalls = 0;
  /** The messages whose handlers are running and have not called `close()`. */
  readonly #handlers = new Set<ReceivedMessage>();
  #onIdle: (() => void) | null = null;
  /** Null until the consumer is closed. */
  #closing: Closing | null = null;
  #next = 0;
  #error: Error | null = null;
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
    this.#options = resolveGroupOptions(group, names, options);
    this.#member = new GroupMember(channel, topics, group, names, this.#options, {
      isClosed: () => this.#isClosed(),
      isFree: (name) => this.#isFree(name),
      onAssigned: (parts) => {
        this.#fetcher.follow(parts);
        this.#notify();
      },
      onCallback: (parts) => this.#onCallback(parts),
      onFailed: (error) => this.#fail(error),
      onFinalError: (error) => {
        this.#fetcher.close();
        this.#error = error;
        this.#notify();
      },
    });
    const retry = new OutageRetry(this.#options.onError, this.#member.leaving, channel);
    this.#fetcher = new Fetcher(channel, codecs, this.#options.fetchBytes, retry, {
      onReady: () => this.#notify(),
      onFailed: (error) => this.#fail(error),
      skipsDeleted: true,
      onGone: ({ topic, partition }) => this.#member.reopen(topic, partition),
    });
  }

  /** The id of this member. It changes if the group evicts the member. */
  get memberId(): string {
    return this.#member.memberId;
  }

  /** Joins the group. Reading does this automatically. */
  open(): void {
    if (!this.#isClosed()) {
      this.#member.open();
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
    return this.batchesUpTo(Infinity);
  }

  /** Like `batches`, but ends once `count` messages are processed. @internal */
  batchesUpTo(count: number): AsyncGenerator<readonly ReceivedMessage[], void, void> {
    return markLoop(this, this.#batches(count));
  }

  async *#batches(count: number): AsyncGenerator<readonly ReceivedMessage[], void, void> {
    let left = count;
    for await (const run of this.#runs()) {
      if (run.hand(0)) {
        const messages = run.messages.length > left ? run.messages.slice(0, left) : run.messages;
        yield messages;
        run.hand(messages.length);
        left -= messages.length;
      }
      if (left === 0) {
        return;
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
      parts: this.#member.parts,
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
      if (this.#isClosed() || this.#error !== null) {
        run.stop();
      }
      run.poll();
      if (run.isDone) {
        break;
      }
      await woken;
    }
    await this.#awaitOwnClose();
    await this.#awaitOutsideClose();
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
    if (this.#isIdle()) {
      this.#onIdle?.();
    }
  }

  #isIdle(): boolean {
    return (
      this.#active.length === 0 ||
      (this.#closing?.state === "inHandler" && this.#handlers.size === 0)
    );
  }

  /** Returns the partitions assigned to this member, each with the offset of its first unprocessed message. */
  positions(): MemberPosition[] {
    return Array.from(this.#member.parts.values(), (part) => part.progress());
  }

  /**
   * Commits the processed offsets. Resolves with the partitions whose commit was rejected because
   * another member owns them. That member receives the messages since the last commit again.
   */
  async commit(): Promise<RejectedPosition[]> {
    const rejected = await this.#member.commit();
    return rejected.map((name) => ({ ...readPartitionName(name), code: "DT_MQ_NOT_OWNER" }));
  }

  /**
   * Stops delivery from these partitions until `resume`. They stay assigned to this member.
   * Messages that the loop already holds are still delivered.
   */
  pause(choice: PartitionChoice = {}): void {
    choose(this.#member.parts.values(), choice).forEach((part) => (part.isPaused = true));
  }

  /** Resumes delivery from paused partitions. */
  resume(choice: PartitionChoice = {}): void {
    choose(this.#member.parts.values(), choice).forEach((part) => (part.isPaused = false));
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
      choose(this.#member.parts.values(), choice).map(async (part) => {
        part.seek(await findOffset(this.#channel, part.groupId, to));
        part.historyTerm = null;
      }),
    );
    this.#fetcher.schedule();
  }

  /**
   * Stops delivery, waits for running handlers, commits and leaves the group, so that other members
   * take over immediately. A member with an `instanceId` does not leave, and keeps its partitions
   * if it returns within `sessionTimeoutMs`. With `commitEveryMs: 0`, it does not commit. Idempotent.
   *
   * It does not wait for a handler of `run` that calls it, and waits at most 60 seconds for the others. If the body of a
   * `for await` loop calls it or is still busy after 10 seconds, the promise resolves after a commit.
   * The member then leaves when the body ends.
   *
   * - If a `run` handler awaits this call, its message is delivered again. To commit that message, end the
   *   handler with `void member.close()`.
   * - The current message of a loop counts as processed if the body runs to its end. After `break`, it is
   *   delivered again.
   * - After a call from outside the loop, a busy body delays the leave by at most another
   *   `sessionTimeoutMs`. A loop over a generator or stream that wraps the member counts as outside.
   * - After a call from outside, `run` and the loop wait up to 10 seconds for the member to leave. You can then close the client.
   * - If you advance an iterator manually, call its `return()` first.
   * - It rejects after the timeout if the member cannot commit or leave.
   */
  close(): Promise<void> {
    const closing = this.#startClosing(null);
    if (this.#member.callbacks.isCaller) {
      // The member waits for the callback. A later call of `close()` gets the error.
      closing.done.catch(() => {});
      return Promise.resolve();
    }
    const message = handling.getStore();
    if (message !== undefined && this.#handlers.has(message)) {
      closing.state = "inHandler";
      this.#releaseHandler(message);
    } else if (this.#active.length === 0 || this.#runCalls > 0) {
      return closing.done;
    } else if (closing.state === "outside") {
      closing.state = "inLoop";
    }
    const result = closing.state === "inHandler" ? closing.done : this.#closeEarly(closing);
    // A caller that does not wait gets the error from its loop.
    result.catch(() => {});
    return result;
  }

  #startClosing(cause: Closing["cause"]): Closing {
    if (this.#closing === null) {
      const { promise: ended, resolve } = Promise.withResolvers<void>();
      this.#closing = { done: this.#close(cause).finally(resolve), ended, cause, state: "outside" };
    }
    return this.#closing;
  }

  /** Only commits if the body of the loop continues to run, because the body may be waiting for the result. */
  async #closeEarly(closing: Closing): Promise<void> {
    await waitAtMost(closing.done, isInLoop(this) ? 0 : LOOP_WAIT_MS);
    if (this.#member.leaving.aborted) {
      return closing.done;
    }
    await this.#member.autoCommit();
    closing.state = "resolvedEarly";
  }

  async #close(cause: Closing["cause"]): Promise<void> {
    const { parts, callbacks } = this.#member;
    // The loop ends after its current message. The next owner receives the rest.
    parts.forEach((part) => (part.isRevoked = true));
    // Yield, so that `#closing` is set before the code below runs.
    await Promise.resolve();
    this.#fetcher.close();
    this.#notify();
    // A handler or callback may hang, and an iterator may never be advanced again.
    const isInBody = this.#runCalls === 0 && !this.#isIdle();
    const waitMs = isInBody ? LOOP_WAIT_MS + this.#options.sessionTimeoutMs : HANDLER_WAIT_MS;
    const late = Promise.withResolvers<void>();
    const timer = setTimeout(late.resolve, waitMs).unref();
    if (!this.#isIdle()) {
      await Promise.race([late.promise, new Promise<void>((resolve) => (this.#onIdle = resolve))]);
    }
    callbacks.revoke([...parts.values()], !this.#isIdle());
    await Promise.race([late.promise, callbacks.settled]);
    clearTimeout(timer);
    await this.#member.close();
    if (callbacks.failure !== cause) {
      throw callbacks.failure?.error;
    }
  }

  #onCallback(parts: readonly AssignedPartition[]): void {
    const { failure } = this.#member.callbacks;
    if (failure !== null && !this.#isClosed()) {
      this.#startClosing(failure);
      // The loop reports the callback's error, and a later call of `close()` reports this one.
      this.close().catch(() => {});
    }
    if (parts.some(({ isRevoked }) => isRevoked)) {
      this.#member.wake();
    }
    this.#fetcher.schedule();
    this.#notify();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #isClosed(): boolean {
    return this.#closing !== null;
  }

  async *#runs(): AsyncGenerator<GroupRun, void, void> {
    this.open();
    this.#fetcher.schedule();
    while (!this.#isClosed()) {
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
    await this.#awaitOutsideClose();
    this.#throwError();
  }

  #throwError(): void {
    if (this.#closing?.cause) {
      throw this.#closing.cause.error;
    }
    const error = this.#error;
    if (error !== null && !this.#isClosed()) {
      // A final error also ends every later loop.
      this.#error = isFinal(error) ? error : null;
      throw error;
    }
  }

  /** A loop whose body or handler has called `close()` ends when the member has left. */
  async #awaitOwnClose(): Promise<void> {
    const closing = this.#closing;
    if (closing !== null && closing.state !== "outside") {
      await closing.done.catch((error: unknown) => {
        // The application may close its client as soon as `close()` has resolved.
        if (closing.state !== "resolvedEarly" || !isClientClosed(error)) {
          throw error;
        }
      });
    }
  }

  /** The application may close its client after the loop. The wait is limited, because a callback may be waiting for the loop. */
  async #awaitOutsideClose(): Promise<void> {
    if (this.#closing?.state === "outside") {
      await waitAtMost(this.#closing.ended, LOOP_WAIT_MS);
    }
  }

  /** Reserves the next partition with messages, in round-robin order. */
  #acquire(): AssignedPartition | null {
    const parts = [...this.#member.parts.values()];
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
      this.#member.wake();
    }
    if (this.#active.length === 0) {
      this.#onIdle?.();
    }
  }

  /** Compares names, because handlers from an earlier assignment of the partition may still be running. */
  #isFree(name: PartitionName): boolean {
    return !this.#active.some((part) => part.name === name);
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

function waitAtMost(done: Promise<void>, ms: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = setTimeout(resolve, ms);
  return Promise.race([done, promise]).finally(() => clearTimeout(timer));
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
