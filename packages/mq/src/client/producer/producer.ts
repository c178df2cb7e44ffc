// Hot path: per message. Bench: apps/bench mq. No closures, and only the promise that the caller needs.
import type { RpcError } from "@dt/rpc";
import type { BytesInput } from "../../batch/batch-writer.ts";
import type { Delivery, StoredJob, StoredRun } from "../../delivery.ts";
import { MqError } from "../../errors.ts";
import type { MqChannel } from "../channel.ts";
import { checkMessage, isBytesInput, type Message, type MessageInput } from "./message.ts";
import type { BulkSend, Sender, SettleOne } from "./outgoing-batch.ts";
import { SendBuffers, type ProducerParts, type ResolvedProducerOptions } from "./producer-parts.ts";
import { toMqError } from "../to-mq-error.ts";
import type { TopicCache } from "../topic-cache.ts";
import { withParent, type Tracer } from "../tracer.ts";
import { rejectOne, TopicSender } from "./topic-sender.ts";

/** How often the producer checks for new partitions and deleted topics. */
const REFRESH_MS = 60_000;

/** Sends messages to topics. An acknowledged message is on the disks of a majority of replicas. */
export class Producer {
  /** Called at each refresh while the producer has no topic. @internal */
  onUnused: (() => void) | null = null;
  readonly #topics: TopicCache;
  readonly #parts: ProducerParts;
  readonly #tracer: Tracer | null;
  readonly #senders = new Map<string, TopicSender>();
  /** Caches the sender of the last topic, because most producers use only one. */
  #lastName = "";
  #last: TopicSender | null = null;
  readonly #refresh: NodeJS.Timeout;
  /** Reused for each message that is given as a bare value. */
  readonly #bare: { value: BytesInput | null } = { value: null };
  #isClosed = false;

  constructor(
    channel: MqChannel,
    topics: TopicCache,
    options: ResolvedProducerOptions & { readonly timeoutMs: number },
    tracer: Tracer | null = null,
  ) {
    this.#tracer = tracer;
    const { idempotent, maxBufferedBytes, timeoutMs } = options;
    this.#topics = topics;
    this.#parts = {
      channel,
      options,
      buffers: new SendBuffers(maxBufferedBytes, () => this.#resume()),
      callOptions: { idempotent, timeoutMs, toError: toMqError, isEarlyRejection },
    };
    this.#refresh = setInterval(() => this.#refreshTopics(), REFRESH_MS).unref();
  }

  /**
   * Sends a message and resolves with its partition and offset once it is durable. After a failure, the error's
   * `mayHaveExecuted` indicates whether the message may have been stored. Concurrent sends are batched. The message
   * is copied before this returns. Rejects with DT_MQ_OPTIONS if the input is not a message.
   */
  send(topic: string, message: MessageInput): Promise<Delivery> {
    const error = checkTopic(topic) ?? checkMessage(message);
    if (error !== null) {
      return Promise.reject(error);
    }
    return this.#tracer === null
      ? this.#sendOne(topic, message)
      : this.#sendTraced(this.#tracer, topic, message);
  }

  /** Separate, so that `send` allocates no closure context. */
  #sendTraced(tracer: Tracer, topic: string, message: MessageInput): Promise<Delivery> {
    return tracer.send(topic, [message], ([traced]) => this.#sendOne(topic, traced as Message));
  }

  #sendOne(topic: string, message: MessageInput): Promise<Delivery> {
    const promise = new Promise<Delivery>(capture);
    this.#add(topic, message, captured as SettleOne);
    return promise;
  }

  /** Like `send`, but also tells the history. @internal */
  sendJob(topic: string, message: Message): Promise<StoredJob> {
    const error = checkTopic(topic) ?? checkMessage(message);
    if (error !== null) {
      return Promise.reject(error);
    }
    const send = ([traced]: readonly MessageInput[]): Promise<StoredJob> =>
      new Promise((resolve, reject) => {
        this.#add(topic, traced as Message, {
          stored: ({ partition, offset }, history) => resolve({ partition, offset, history }),
          failed: reject,
        });
      });
    return this.#tracer?.send(topic, [message], send) ?? send([message]);
  }

  /**
   * Sends many messages with one promise and resolves with the offset ranges in which they were
   * stored. Rejects with DT_MQ_INCOMPLETE if only some were stored. If an element is not a message,
   * it rejects with DT_MQ_OPTIONS and sends nothing.
   */
  sendBatch(topic: string, messages: readonly MessageInput[]): Promise<readonly StoredRun[]> {
    const error = checkTopic(topic) ?? checkMessages(messages);
    if (error !== null) {
      return Promise.reject(error);
    }
    return this.#tracer === null
      ? this.#sendMany(topic, messages)
      : this.#tracer.send(topic, messages, (traced) => this.#sendMany(topic, traced));
  }

  #sendMany(topic: string, messages: readonly MessageInput[]): Promise<readonly StoredRun[]> {
    return new Promise((resolve, reject) => {
      const send = new ManyMessages(messages.length, resolve, reject);
      const nowMs = Date.now();
      for (const message of messages) {
        this.#add(topic, message, send, nowMs);
      }
    });
  }

  /** Resolves when all messages sent so far have succeeded or failed. */
  async flush(): Promise<void> {
    await Promise.all(Array.from(this.#senders.values(), (sender) => sender.flush()));
  }

  /** Stops accepting messages and resolves when all pending ones have succeeded or failed. Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#refresh);
    await this.flush();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #add(topic: string, message: MessageInput, sender: Sender, nowMs: number = Date.now()): void {
    if (this.#isClosed) {
      rejectOne(sender, new MqError({ code: "DT_MQ_CLOSED" }));
      return;
    }
    if (this.#last === null || this.#lastName !== topic) {
      this.#lastName = topic;
      this.#last = this.#senders.get(topic) ?? this.#open(topic);
    }
    if (isBytesInput(message)) {
      this.#bare.value = message;
      this.#last.add(this.#bare, sender, nowMs);
      this.#bare.value = null;
    } else {
      this.#last.add(message.parent === undefined ? message : withParent(message), sender, nowMs);
    }
  }

  #open(topic: string): TopicSender {
    const sender: TopicSender = new TopicSender(this.#parts, topic, () => {
      this.#topics.forget(topic);
      return this.#find(topic, sender);
    });
    this.#senders.set(topic, sender);
    void this.#find(topic, sender);
    return sender;
  }

  #find(topic: string, sender: TopicSender): Promise<void> {
    return this.#topics.find(topic, this.#parts.callOptions.timeoutMs).then(
      (info) => sender.setPartitions(info),
      (error: Error) => {
        this.#senders.delete(topic);
        this.#last = null;
        sender.reject(error);
      },
    );
  }

  #refreshTopics(): void {
    for (const [topic, sender] of this.#senders) {
      this.#topics.refresh(topic).then(
        (info) => sender.setPartitions(info),
        // The next send to this topic reports the error.
        (error: unknown) => {
          const isDeleted = error instanceof MqError && error.code === "DT_MQ_TOPIC_UNKNOWN";
          if (isDeleted && sender.isIdle && this.#senders.get(topic) === sender) {
            this.#senders.delete(topic);
            this.#last = null;
          }
        },
      );
    }
    if (this.#senders.size === 0) {
      this.#parts.buffers.dropSpare();
      this.onUnused?.();
    }
  }

  #resume(): void {
    this.#senders.forEach((sender) => sender.resume());
  }
}

/**
 * The leader checks permissions, size limits and timestamps before it searches for a duplicate, and the result can
 * change between attempts. Only the rejections below follow that search.
 */
function isEarlyRejection({ remoteCode }: RpcError): boolean {
  return !AFTER_DEDUPLICATION.has(remoteCode);
}

const AFTER_DEDUPLICATION: ReadonlySet<string | null> = new Set([
  "DT_MQ_BACKLOG_FULL",
  "DT_MQ_NO_SPACE",
  "DT_MQ_PRODUCER_UNKNOWN",
  "DT_MQ_SEQUENCE_GAP",
]);

function checkTopic(topic: unknown): MqError | null {
  return typeof topic === "string"
    ? null
    : new MqError({ code: "DT_MQ_OPTIONS", problems: ["topic: is not a string"] });
}

function checkMessages(messages: unknown): MqError | null {
  if (!Array.isArray(messages)) {
    return new MqError({ code: "DT_MQ_OPTIONS", problems: ["messages: is not an array"] });
  }
  let error: MqError | null = null;
  for (let at = 0; at < messages.length && error === null; at++) {
    error = checkMessage(messages[at], at);
  }
  return error;
}

let captured: unknown;

/** A shared executor, which avoids a closure per promise. */
function capture(resolve: unknown): void {
  captured = resolve;
}

/** The messages of one call of `sendBatch`. */
class ManyMessages implements BulkSend {
  readonly #runs: StoredRun[] = [];
  readonly #resolve: (runs: readonly StoredRun[]) => void;
  readonly #reject: (error: Error) => void;
  #left: number;
  #error: Error | null = null;

  constructor(
    count: number,
    resolve: (runs: readonly StoredRun[]) => void,
    reject: (error: Error) => void,
  ) {
    this.#left = count;
    this.#resolve = resolve;
    this.#reject = reject;
    this.#ended(0);
  }

  stored(run: StoredRun): void {
    this.#runs.push(run);
    this.#ended(run.count);
  }

  failed(error: Error, count: number): void {
    // Prefer an error with an unknown outcome. A definite rejection would suggest that resending is safe.
    if (this.#error === null || (mayBeStored(error) && !mayBeStored(this.#error))) {
      this.#error = error;
    }
    this.#ended(count);
  }

  #ended(count: number): void {
    this.#left -= count;
    if (this.#left > 0) {
      return;
    }
    if (this.#error === null) {
      this.#resolve(this.#runs);
    } else if (this.#runs.length === 0) {
      this.#reject(this.#error);
    } else {
      const stored = this.#runs;
      this.#reject(new MqError({ code: "DT_MQ_INCOMPLETE", stored }, { cause: this.#error }));
    }
  }
}

function mayBeStored(error: Error): boolean {
  return "mayHaveExecuted" in error && error.mayHaveExecuted === true;
}
