// Hot path: per message. Bench: apps/bench mq.
import type { BatchCodecs } from "../../batch/compression.ts";
import type { SeekTarget } from "../../command/find.ts";
import { MqCommand } from "../../command/numbers.ts";
import { MqError } from "../../errors.ts";
import type { MqChannel } from "../channel.ts";
import { resolveOptions } from "../check-options.ts";
import {
  resolveConsumerOptions,
  type ConsumerOptions,
  type ResolvedConsumerOptions,
} from "./consumer-options.ts";
import { Fetcher } from "./fetcher.ts";
import { findOffset } from "./find-offset.ts";
import { MessageIterator, type MessageRun } from "./message-iterator.ts";
import { OutageRetry } from "../outage.ts";
import { checkSeek, choose, isChosen, type PartitionChoice } from "./partition-choice.ts";
import { PartitionPosition } from "./partition-position.ts";
import type { ReceivedMessage } from "./received-message.ts";
import type { TopicCache } from "../topic-cache.ts";
import type { Tracer } from "../tracer.ts";

/** How often the consumer checks for new partitions and topics. */
const REFRESH_MS = 30_000;

/**
 * Reads topics from a position that the application chooses, without a consumer group. The messages of a partition
 * arrive in order. Use a single loop to iterate over the consumer or its `batches`.
 */
export class Consumer implements AsyncIterable<ReceivedMessage> {
  readonly #channel: MqChannel;
  readonly #topics: TopicCache;
  readonly #names: readonly string[];
  readonly #options: ResolvedConsumerOptions;
  readonly #fetcher: Fetcher;
  readonly #closing = new AbortController();
  readonly #retry: OutageRetry;
  readonly #tracer: Tracer | null;
  #positions: PartitionPosition[] = [];
  #opening: Promise<void> | null = null;
  /** The next position to deliver from, in round-robin order. */
  #next = 0;
  #error: Error | null = null;
  #wake: (() => void) | null = null;
  #refreshTimer: NodeJS.Timeout | null = null;

  constructor(
    channel: MqChannel,
    topics: TopicCache,
    codecs: BatchCodecs,
    names: readonly string[],
    options: ConsumerOptions,
    tracer: Tracer | null = null,
  ) {
    this.#tracer = tracer;
    this.#channel = channel;
    this.#topics = topics;
    this.#names = names;
    this.#options = resolveConsumerOptions(names, options);
    this.#retry = new OutageRetry(this.#options.onError, this.#closing.signal, channel);
    this.#fetcher = new Fetcher(channel, codecs, this.#options.fetchBytes, this.#retry, {
      onReady: () => this.#notify(),
      onFailed: (error) => this.#fail(error),
      skipsDeleted: this.#options.onSkipped !== null,
      onGone: (position) => {
        this.#positions = this.#positions.filter((each) => each !== position);
        this.#fetcher.follow(this.#positions);
        this.#retry.run(() => this.#open("earliest")).catch((error: Error) => this.#fail(error));
      },
    });
  }

  /**
   * Resolves the partitions and start offsets. Reading does this automatically and retries during
   * an outage, whereas this call rejects.
   */
  open(): Promise<void> {
    this.#opening ??= this.#begin().catch((error: unknown) => {
      // The next loop tries again.
      this.#opening = null;
      throw error;
    });
    return this.#opening;
  }

  async #begin(): Promise<void> {
    await this.#open(this.#options.from);
    if (!this.#isClosed()) {
      // A failed refresh is retried at the next interval.
      this.#refreshTimer = setInterval(
        () => void this.#open("earliest").catch(() => {}),
        REFRESH_MS,
      );
      this.#refreshTimer.unref();
    }
  }

  /**
   * Yields arrays of messages, each from one partition. The loop ends when the consumer is closed
   * and throws if it cannot continue. After `seek`, a new loop can resume.
   */
  async *batches(): AsyncGenerator<readonly ReceivedMessage[], void, void> {
    for await (const run of this.#runs()) {
      run.count = run.messages.length;
      yield run.messages;
    }
  }

  [Symbol.asyncIterator](): MessageIterator {
    return new MessageIterator(this.#runs());
  }

  /**
   * Calls `handle` for each message in turn until the consumer is closed. If `handle` throws, this rejects with the
   * error and the message is redelivered. There are no options: only groups and workers support `concurrency`.
   */
  async run(
    handle: (message: ReceivedMessage) => Promise<void> | void,
    options: Readonly<Record<string, never>> = {},
  ): Promise<void> {
    resolveOptions(options, {}, {}, { handler: handle });
    const traced = this.#tracer?.wrap(MqCommand.fetch, handle) ?? handle;
    for await (const run of this.#runs()) {
      for (const message of run.messages) {
        if (run.isOver) {
          break;
        }
        await traced(message);
        run.count++;
      }
    }
  }

  /**
   * Makes the next loop start at the message that the current loop has just received.
   * @internal
   */
  putBack(message: ReceivedMessage): void {
    this.#positions
      .find(({ held }) => held?.messages[held.count - 1] === message)
      ?.seek(message.offset);
  }

  /** Returns the next offset of each partition. */
  positions(): { readonly topic: string; readonly partition: number; readonly offset: number }[] {
    return this.#positions.map(({ topic, partition, offset }) => ({ topic, partition, offset }));
  }

  /** Stops delivery from these partitions until `resume`. Messages that the loop already holds are still delivered. */
  pause(choice: PartitionChoice = {}): void {
    choose(this.#positions, choice).forEach((position) => (position.isPaused = true));
  }

  /** Resumes delivery from paused partitions. */
  resume(choice: PartitionChoice = {}): void {
    choose(this.#positions, choice).forEach((position) => (position.isPaused = false));
    this.#notify();
    this.#fetcher.schedule();
  }

  /** Moves the read position of the chosen partitions. */
  async seek(
    to: SeekTarget | { readonly offset: number },
    choice: PartitionChoice = {},
  ): Promise<void> {
    checkSeek(to, choice);
    await this.open();
    await Promise.all(
      choose(this.#positions, choice).map(async (position) => {
        position.seek(await findOffset(this.#channel, position.groupId, to));
        position.historyTerm = null;
      }),
    );
    this.#fetcher.schedule();
  }

  /** Closes the consumer and ends its loop. Idempotent. */
  close(): void {
    this.#closing.abort();
    clearInterval(this.#refreshTimer ?? undefined);
    this.#fetcher.close();
    this.#notify();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async *#runs(): AsyncGenerator<ConsumerRun, void, void> {
    await this.#retry.runUntilClosed(async () => {
      await this.open();
      if (this.#positions.length === 0) {
        // Any partition found now is new, so read it from the start.
        await this.#open("earliest");
      }
    });
    this.#fetcher.schedule();
    while (!this.#isClosed()) {
      const run = this.#take();
      if (run !== null) {
        try {
          yield run;
        } finally {
          run.keepRest();
        }
      } else if (this.#error === null) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      } else {
        const error = this.#error;
        this.#error = null;
        throw error;
      }
    }
  }

  /** Adds the partitions that the consumer is not reading yet. */
  async #open(from: ResolvedConsumerOptions["from"]): Promise<void> {
    const { partitions } = this.#options;
    const topics = await this.#topics.named(this.#names);
    const knownIds = (): Set<number> => new Set(this.#positions.map(({ groupId }) => groupId));
    let known = knownIds();
    const found = topics.flatMap(({ name: topic, groupIds }) =>
      (partitions ?? groupIds.map((_, at) => at)).map(async (partition) => {
        const groupId = groupIds[partition];
        if (groupId === undefined) {
          throw new MqError({ code: "DT_MQ_PARTITION_UNKNOWN", topic, partition });
        }
        return known.has(groupId)
          ? []
          : new PartitionPosition(
              topic,
              partition,
              groupId,
              await findOffset(this.#channel, groupId, from),
            );
      }),
    );
    const all = (await Promise.all(found)).flat();
    // A concurrent refresh may have added them.
    known = knownIds();
    const added = all.filter(({ groupId }) => !known.has(groupId));
    if (added.length > 0) {
      // The partitions of a recreated topic replace the old ones.
      const rest = this.#positions.filter((each) => !added.some((other) => isChosen(each, other)));
      this.#positions = [...rest, ...added];
      this.#fetcher.follow(this.#positions);
    }
  }

  #take(): ConsumerRun | null {
    const { length } = this.#positions;
    for (let tried = 0; tried < length; tried++) {
      const position = this.#positions[this.#next % length] as PartitionPosition;
      this.#next = (this.#next + 1) % length;
      while (position.isReady && !position.isPaused) {
        const ready = position.take(this.#options);
        this.#fetcher.schedule();
        if (ready.length > 0) {
          return new ConsumerRun(position, ready);
        }
      }
    }
    return null;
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

class ConsumerRun implements MessageRun {
  readonly messages: readonly ReceivedMessage[];
  /** The number of messages delivered to the loop. */
  count = 0;
  readonly #position: PartitionPosition;
  readonly #era: number;

  constructor(position: PartitionPosition, messages: readonly ReceivedMessage[]) {
    this.messages = messages;
    this.#position = position;
    this.#era = position.era;
    position.held = this;
  }

  /** True if the application has called `seek` since the run began. */
  get isOver(): boolean {
    return this.#position.era !== this.#era;
  }

  hand(at: number): boolean {
    if (at >= this.messages.length || this.isOver) {
      return false;
    }
    this.count = at + 1;
    return true;
  }

  /** Called when the loop exits, so that the next loop resumes at the first undelivered message. */
  keepRest(): void {
    this.#position.held = null;
    const rest = this.messages[this.count];
    if (rest !== undefined && !this.isOver) {
      this.#position.seek(rest.offset);
    }
  }
}
