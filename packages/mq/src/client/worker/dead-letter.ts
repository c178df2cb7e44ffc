import { isError } from "@dt/codec/internal";
import type { BytesInput } from "../../batch/batch-writer.ts";
import type { BatchCodecs } from "../../batch/compression.ts";
import { DEAD_LETTER_FROM, JobHeader } from "../../batch/job-headers.ts";
import { LEASES_PER_HISTORY } from "../../command/work.ts";
import type { Delivery } from "../../delivery.ts";
import { MqError } from "../../errors.ts";
import type { MqChannel } from "../channel.ts";
import type { ReceivedMessage } from "../consumer/received-message.ts";
import { partitionOf } from "../producer/partitioner.ts";
import { resolveProducerOptions } from "../producer/producer-options.ts";
import { Producer } from "../producer/producer.ts";
import type { TopicCache } from "../topic-cache.ts";
import type { Attempt } from "./attempt.ts";
import { reasonOf } from "./failure-reason.ts";

/** A job that has failed for good. */
export interface DeadLetter {
  /** The message in the dead-letter topic. It has the job's key, value and headers. */
  readonly message: ReceivedMessage;
  /** The position of the job that failed. */
  readonly from: { readonly topic: string; readonly partition: number; readonly offset: number };
  /** The queue in which the job failed. Null if a worker of an earlier version wrote the dead letter. */
  readonly queue: string | null;
  /** The job's id. A job that was sent without one has a generated id. */
  readonly id: string;
  readonly tries: number;
  /** The message of the last error. */
  readonly reason: string;
  /**
   * The stack of the last error and of up to three causes, each cut to 2,000 characters. Empty if there is
   * none. It is omitted if it would make the dead letter too large.
   */
  readonly stack: string;
}

const Header = {
  queue: "dead-letter-queue",
  from: DEAD_LETTER_FROM,
  tries: "dead-letter-tries",
  reason: "dead-letter-reason",
  stack: "dead-letter-stack",
} as const;
const MAX_STACKS = 4;
const MAX_STACK_LENGTH = 2000;
const POSITION = /^([\w.-]{1,249})\/(\d{1,5})\/(\d{1,16})$/u;

type Headers = Record<string, BytesInput | null>;

/** Returns null if the message is not a dead letter. */
export function readDeadLetter(message: ReceivedMessage): DeadLetter | null {
  const { headers } = message;
  const [, topic, partition, offset] = POSITION.exec(String(headers[Header.from])) ?? [];
  if (topic === undefined) {
    return null;
  }
  return {
    message,
    from: { topic, partition: Number(partition), offset: Number(offset) },
    queue: headers[Header.queue]?.toString() ?? null,
    id: headers[JobHeader.id]?.toString() ?? "",
    tries: Number(headers[Header.tries]?.toString() ?? 0),
    reason: headers[Header.reason]?.toString() ?? "",
    stack: headers[Header.stack]?.toString() ?? "",
  };
}

/** The text of `DeadLetter.stack`. */
export function stackOf(error: unknown): string {
  const stacks: string[] = [];
  for (let each = error; each !== undefined && stacks.length < MAX_STACKS;) {
    const stack = isError(each) && typeof each.stack === "string" ? each.stack : reasonOf(each);
    // A long message must not displace the frames.
    const frames = stack.slice(Math.max(0, stack.indexOf("\n    at ")));
    const head = stack.slice(0, Math.min(stack.length - frames.length, MAX_STACK_LENGTH / 2));
    stacks.push((head + frames).slice(0, MAX_STACK_LENGTH));
    each = isError(each) ? each.cause : undefined;
  }
  return stacks.join("\nCaused by: ").toWellFormed();
}

/** Moves jobs to a dead-letter topic and back. */
export class DeadLetterSender {
  readonly #topics: TopicCache;
  readonly #plain: Producer;
  readonly #packed: Producer;

  constructor(channel: MqChannel, topics: TopicCache, codecs: BatchCodecs) {
    const producerWith = (compression: string): Producer =>
      new Producer(channel, topics, resolveProducerOptions({ compression }, codecs));
    this.#topics = topics;
    this.#plain = producerWith("none");
    this.#packed = producerWith(codecs.names.includes("zstd") ? "zstd" : "gzip");
  }

  async send(
    topic: string,
    { part, job, tries }: Attempt,
    message: ReceivedMessage,
    reason: string,
    stack: string,
  ): Promise<Delivery> {
    const { key, headers } = message;
    const from = `${message.topic}/${message.partition}/${message.offset}`;
    // The raft group distinguishes a topic from a deleted one of the same name, and the history a job from a lost one.
    const historyTerm = Math.floor(tries / LEASES_PER_HISTORY);
    const origin = historyTerm === 0 ? part.groupId : `${part.groupId}.${historyTerm}`;
    const id = `dead-letter/${from}/${origin}/${part.queue}`;
    // A worker may die before it settles the job, which produces a second dead letter. Queues
    // deduplicate it by id, so both must go to the same partition.
    const { groupIds } = await this.#topics.find(topic);
    const partition = partitionOf(key ?? id, groupIds.length);
    const required = {
      ...headers,
      [JobHeader.id]: headers[JobHeader.id] ?? id,
      [JobHeader.deadLetterId]: id,
      [Header.queue]: part.queue,
      [Header.from]: from,
      [Header.tries]: String(job.tries),
      [Header.reason]: reason.slice(0, 1000).toWellFormed(),
    };
    const all = stack === "" ? required : { ...required, [Header.stack]: stack };
    return this.#copy(message, topic, partition, all).catch((error: unknown) => {
      if (all !== required && isTooLarge(error)) {
        return this.#copy(message, topic, partition, required);
      }
      throw error;
    });
  }

  /** The job keeps its `dead-letter-id`. It is therefore no duplicate of the failed job, but a second retry is a duplicate of it. */
  sendBack(
    { message, from, queue }: DeadLetter,
    partition: number,
    groupId: number,
  ): Promise<Delivery> {
    const headers: Headers = { ...message.headers };
    headers[JobHeader.deadLetterId] ??= headers[Header.from] ?? null;
    Object.values(Header).forEach((name) => delete headers[name]);
    delete headers[JobHeader.deliverAt];
    if (queue !== null) {
      headers[JobHeader.deliverTo] = `${groupId}/${queue}`;
    }
    return this.#copy(message, from.topic, partition, headers);
  }

  async close(): Promise<void> {
    await Promise.all([this.#plain.close(), this.#packed.close()]);
  }

  /** The copy is compressed only if it does not fit into a batch otherwise, like a job that was sent compressed. */
  async #copy(
    { key, value }: ReceivedMessage,
    topic: string,
    partition: number,
    headers: Headers,
  ): Promise<Delivery> {
    const { maxBatchBytes } = await this.#topics.find(topic);
    const copy = { key, value, headers, partition };
    // A request above the rpc size limit would fail with another error.
    if ((key?.length ?? 0) + (value?.length ?? 0) > maxBatchBytes) {
      return this.#packed.send(topic, copy);
    }
    return this.#plain.send(topic, copy).catch((error: unknown) => {
      if (isTooLarge(error)) {
        return this.#packed.send(topic, copy);
      }
      throw error;
    });
  }
}

export function isTooLarge(error: unknown): boolean {
  return error instanceof MqError && error.code === "DT_MQ_BATCH_TOO_LARGE";
}
