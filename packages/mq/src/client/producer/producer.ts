// Hot path: per message. Bench: apps/bench mq. No closures, and the one promise that the caller wants.
import type { BytesInput } from "../../batch/batch-writer.ts";
import type { Delivery, StoredRun } from "../../delivery.ts";
import { MqError } from "../../errors.ts";
import type { MqChannel } from "../channel.ts";
import { checkMessage, isBytesInput, type MessageInput } from "./message.ts";
import type { BulkSend, Sender, SettleOne } from "./outgoing-batch.ts";
import { SendBuffers, type ProducerParts, type ResolvedProducerOptions } from "./producer-parts.ts";
import { toMqError } from "../to-mq-error.ts";
import type { TopicCache } from "../topic-cache.ts";
import { rejectOne, TopicSender } from "./topic-sender.ts";

/** Partitions that were added meanwhile get messages after this time. */
const REFRESH_MS = 60_000;

/** Sends messages to topics. One that is acknowledged is on the disks of a majority. */
export class Producer {
  readonly #topics: TopicCache;
  readonly #parts: ProducerParts;
  readonly #senders = new Map<string, TopicSender>();
  /** The name of the last topic, and its sender: most producers have one. */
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
  ) {
    const { idempotent, maxBufferedBytes, timeoutMs } = options;
    this.#topics = topics;
    this.#parts = {
      channel,
      options,
      buffers: new SendBuffers(maxBufferedBytes, () => this.#resume()),
      callOptions: { idempotent, timeoutMs, toError: toMqError },
    };
    this.#refresh = setInterval(() => this.#look(), REFRESH_MS).unref();
  }

  /**
   * Sends one message; resolves with its place when it is stored for good. `mayHaveExecuted` of the error says whether it may
   * be there all the same. Await it, or look at many promises together: then messages travel in batches. The message is
   * copied before this returns. Rejects with DT_MQ_OPTIONS for input that is not a message.
   */
  send(topic: string, message: MessageInput): Promise<Delivery> {
    const error = checkTopic(topic) ?? checkMessage(message);
    if (error !== null) {
      return Promise.reject(error);
    }
    const promise = new Promise<Delivery>(capture);
    this.#add(topic, message, captured as SettleOne);
    return promise;
  }

  /**
   * Sends many messages with one promise; resolves with the runs in which they are stored. When only some of them are, it
   * rejects with DT_MQ_INCOMPLETE. If an element is not a message, it rejects with DT_MQ_OPTIONS and sends nothing.
   */
  sendBatch(topic: string, messages: readonly MessageInput[]): Promise<readonly StoredRun[]> {
    const error = checkTopic(topic) ?? checkMessages(messages);
    if (error !== null) {
      return Promise.reject(error);
    }
    return new Promise((resolve, reject) => {
      const send = new ManyMessages(messages.length, resolve, reject);
      const nowMs = Date.now();
      for (const message of messages) {
        this.#add(topic, message, send, nowMs);
      }
    });
  }

  /** Resolves when everything that was sent before has its outcome. */
  async flush(): Promise<void> {
    await Promise.all(Array.from(this.#senders.values(), (sender) => sender.flush()));
  }

  /** Takes no more messages, and resolves when all have their outcome. Idempotent. */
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
      this.#last.add(message, sender, nowMs);
    }
  }

  #open(topic: string): TopicSender {
    const sender = new TopicSender(this.#parts, topic, () => {
      this.#topics.forget(topic);
      this.#find(topic, sender);
    });
    this.#senders.set(topic, sender);
    this.#find(topic, sender);
    return sender;
  }

  #find(topic: string, sender: TopicSender): void {
    this.#topics.find(topic).then(
      (info) => sender.setPartitions(info),
      (error: Error) => {
        this.#senders.delete(topic);
        this.#last = null;
        sender.reject(error);
      },
    );
  }

  #look(): void {
    for (const [topic, sender] of this.#senders) {
      this.#topics.forget(topic);
      this.#topics.find(topic).then(
        (info) => sender.setPartitions(info),
        () => {}, // What is sent there says so.
      );
    }
  }

  #resume(): void {
    this.#senders.forEach((sender) => sender.resume());
  }
}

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

/** An executor that makes no closure for each promise. */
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
    // After a rejection alone, it would be safe to send the message again.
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
