import { hash } from "node:crypto";
import { BatchWriter, type ProducerSequence } from "../batch/batch-writer.ts";
import { JobHeader } from "../batch/job-headers.ts";
import type { MqChannel } from "../client/channel.ts";
import type { Message } from "../client/producer/message.ts";
import { toMqError } from "../client/to-mq-error.ts";
import { MqCommand } from "../command/numbers.ts";
import { decodeOffset } from "../command/offset.ts";
import type { ScheduleTiming } from "../command/schedules.ts";
import type { TopicInfo } from "../command/topics.ts";
import { MqError } from "../errors.ts";
import type { Progress } from "./timetable.ts";

/** The number of producer epochs. */
const EPOCHS = 0x8000;

/** The message that a schedule sends at one time. */
export class Occurrence {
  readonly #name: string;
  readonly #dueMs: number;
  readonly #groupId: number;
  readonly #message: Message;

  /** Throws DT_MQ_PARTITION_UNKNOWN or DT_MQ_BATCH_TOO_LARGE. */
  constructor(
    topic: TopicInfo,
    name: string,
    message: Message,
    dueMs: number,
    overlap: ScheduleTiming["overlap"] = "allow",
  ) {
    // The partition is stored with the schedule, so that a retry reaches the same one while the topic grows.
    const { key, value, partition = 0 } = message;
    const groupId = topic.groupIds[partition];
    if (groupId === undefined) {
      throw new MqError({ code: "DT_MQ_PARTITION_UNKNOWN", topic: topic.name, partition });
    }
    const headers = {
      ...message.headers,
      [JobHeader.id]: `${name}@${new Date(dueMs).toISOString()}`,
      ...(overlap === "skip" && {
        [JobHeader.id]: `schedule:${name}`,
        [JobHeader.unique]: "ignore",
      }),
      // This process's clock may be ahead of the leader's.
      [JobHeader.deliverAt]: String(dueMs),
    };
    this.#name = name;
    this.#dueMs = dueMs;
    this.#groupId = groupId;
    this.#message = { key, value, headers };
    const { byteLength } = this.#write();
    if (byteLength > topic.maxBatchBytes) {
      const reason = `the schedule's message needs a batch of ${byteLength} bytes, but the topic's maxBatchBytes is ${topic.maxBatchBytes}`;
      throw new MqError({ code: "DT_MQ_BATCH_TOO_LARGE", reason });
    }
  }

  /** Stores the message, unless it is stored already. Resolves with false if it is obsolete, because a later occurrence was sent. */
  async send(channel: MqChannel, { early, rewinds }: Progress): Promise<boolean> {
    const lastProducer = early !== null && this.#dueMs < early[0] ? rewinds : 0;
    for (let producer = 0; producer <= lastProducer; producer++) {
      const batch = this.#write().seal(sequenceOf(this.#name, this.#dueMs, producer), null);
      try {
        await channel.call(
          MqCommand.produce,
          this.#groupId,
          (out) => out.bytes(batch),
          null,
          decodeOffset,
          { idempotent: true, toError: toMqError },
        );
        return true;
      } catch (error) {
        if (!(error instanceof MqError && error.code === "DT_MQ_PRODUCER_FENCED")) {
          throw error;
        }
      }
    }
    return false;
  }

  #write(): BatchWriter {
    const writer = new BatchWriter(1024);
    writer.add(this.#message, this.#dueMs);
    return writer;
  }
}

/**
 * All leaders act as the same idempotent producer, with one epoch for each second. The partition therefore takes a second
 * copy of an occurrence for a retry. Job ids would not suffice, because a busy queue forgets them within seconds.
 * All versions must compute the same result.
 */
function sequenceOf(name: string, dueMs: number, producer: number): ProducerSequence {
  const second = Math.floor(dueMs / 1000);
  const suffix = producer === 0 ? "" : `.${producer}`;
  const digest = hash("sha256", `${Math.floor(second / EPOCHS)}${suffix}/${name}`, "buffer");
  return { id: Number(digest.readBigUInt64BE() >> 11n), epoch: second % EPOCHS, sequence: 0 };
}
