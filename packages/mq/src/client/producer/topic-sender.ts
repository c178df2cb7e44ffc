// Hot path: per message. Bench: apps/bench mq. No closures, no promises.
import { JobHeader } from "../../batch/job-headers.ts";
import { checkTimestamp } from "../../batch/timestamp.ts";
import type { TopicInfo } from "../../command/topics.ts";
import { MqError } from "../../errors.ts";
import { copiedBytes, copyMessage, type Message } from "./message.ts";
import type { Sender } from "./outgoing-batch.ts";
import { partitionOf } from "./partitioner.ts";
import { PartitionSender } from "./partition-sender.ts";
import type { ProducerParts } from "./producer-parts.ts";

/** A flush that waits until `count` messages have been released. */
interface HeldMark {
  readonly count: number;
  readonly resolve: () => void;
}

interface HeldMessage {
  /** A copy: the caller may reuse its buffers as soon as `send` returns. */
  readonly message: Message;
  readonly bytes: number;
  readonly sender: Sender;
}

/** Limits of the messages that wait outside batches. */
const MAX_HELD = 500_000;
const MAX_HELD_BYTES = 1 << 30;

/** Routes the messages of a topic to its partitions. */
export class TopicSender {
  readonly #parts: ProducerParts;
  readonly #name: string;
  #partitions: readonly PartitionSender[] = [];
  /** The partition that receives keyless messages until its batch is closed. */
  #next = 0;
  /** Messages waiting for topic metadata or buffer space, starting at `#firstHeld`. */
  #held: HeldMessage[] = [];
  #firstHeld = 0;
  #heldBytes = 0;
  /**
   * The error for messages that find the queue full. It is shared, because capturing a stack for
   * each would slow an overloaded application.
   */
  #rejection: MqError | null = null;
  /** The number of messages that have left `#held`. */
  #released = 0;
  #onReleased: HeldMark[] = [];
  /** Set while the partitions of a deleted topic return their messages. Newer messages wait, to keep the order. */
  #moving: Promise<void> | null = null;
  readonly #onGone: () => Promise<void>;

  /** `onGone` refreshes the topic when a partition's raft group no longer exists. */
  constructor(parts: ProducerParts, name: string, onGone: () => Promise<void>) {
    this.#parts = parts;
    this.#name = name;
    this.#onGone = onGone;
  }

  /** True if every message has an outcome. */
  get isIdle(): boolean {
    return (
      this.#moving === null &&
      this.#held.length === this.#firstHeld &&
      this.#partitions.every(({ isIdle }) => isIdle)
    );
  }

  /** Updates the partitions after the topic has grown or was recreated. */
  setPartitions({ groupIds, maxBatchBytes }: TopicInfo): void {
    const old = this.#partitions.filter(({ groupId }, at) => groupId !== groupIds[at]);
    if (old.length > 0) {
      const unsent = Promise.all(old.map((partition) => partition.retire()));
      const moving: Promise<void> = Promise.all([unsent, this.#moving]).then(([messages]) => {
        messages.flat().forEach(([message, sender]) => this.#route(message, sender, Date.now()));
        this.#moving = this.#moving === moving ? null : this.#moving;
        return this.resume();
      });
      this.#moving = moving;
    }
    this.#partitions = groupIds.map((id, at) => {
      const known = this.#partitions[at];
      return known?.groupId === id ? known : new PartitionSender(this.#parts, at, id, this.#onGone);
    });
    const batchBytes = Math.min(this.#parts.options.batchBytes, maxBatchBytes);
    this.#partitions.forEach((partition) => (partition.batchBytes = batchBytes));
    this.resume();
  }

  /** Fails all waiting messages. */
  reject(error: Error): void {
    const held = this.#held;
    const first = this.#firstHeld;
    this.#held = [];
    this.#heldBytes = 0;
    this.#firstHeld = 0;
    for (let at = first; at < held.length; at++) {
      rejectOne((held[at] as HeldMessage).sender, error);
    }
    this.#released += held.length - first;
    this.#notifyReleased();
  }

  add(message: Message, sender: Sender, nowMs: number): void {
    const heldCount = this.#held.length - this.#firstHeld;
    if (heldCount > 0 || !this.#canRoute) {
      if (heldCount < MAX_HELD && this.#heldBytes < MAX_HELD_BYTES) {
        const bytes = copiedBytes(message);
        this.#heldBytes += bytes;
        this.#held.push({ message: copyMessage(message), bytes, sender });
      } else {
        this.#rejection ??= new MqError({ code: "DT_MQ_PRODUCER_FULL", messages: heldCount });
        rejectOne(sender, this.#rejection);
      }
    } else {
      this.#route(message, sender, nowMs);
    }
  }

  /** Routes waiting messages while there is buffer space. */
  resume(): void {
    const nowMs = Date.now();
    this.#rejection = null;
    while (this.#firstHeld < this.#held.length && this.#canRoute) {
      const { message, bytes, sender } = this.#held[this.#firstHeld++] as HeldMessage;
      this.#heldBytes -= bytes;
      this.#released++;
      this.#route(message, sender, nowMs);
    }
    // Compact the array only when half of it has been consumed.
    if (this.#firstHeld * 2 >= this.#held.length) {
      this.#held.splice(0, this.#firstHeld);
      this.#firstHeld = 0;
    }
    this.#notifyReleased();
  }

  /** Resolves when all current messages have succeeded or failed. */
  async flush(): Promise<void> {
    const heldCount = this.#held.length - this.#firstHeld;
    if (heldCount > 0) {
      await new Promise<void>((resolve) => {
        this.#onReleased.push({ count: this.#released + heldCount, resolve });
      });
    }
    const partitions = this.#moving === null ? this.#partitions : null;
    await Promise.all(this.#partitions.map((partition) => partition.flush()));
    if (partitions?.every((partition, at) => partition === this.#partitions[at]) !== true) {
      await this.#moving;
      await this.flush();
    }
  }

  get #canRoute(): boolean {
    return this.#partitions.length > 0 && this.#moving === null && !this.#parts.buffers.isFull;
  }

  #notifyReleased(): void {
    while (this.#onReleased[0] !== undefined && this.#onReleased[0].count <= this.#released) {
      this.#onReleased.shift()?.resolve();
    }
  }

  #route(message: Message, sender: Sender, nowMs: number): void {
    try {
      const partition = this.#partitions[this.#choose(message)];
      if (partition === undefined) {
        const { partition: wanted = 0 } = message;
        const topic = this.#name;
        throw new MqError({ code: "DT_MQ_PARTITION_UNKNOWN", topic, partition: wanted });
      }
      if (message.timestampMs !== undefined) {
        checkTimestamp(message.timestampMs, nowMs);
      }
      partition.add(message, sender, nowMs);
    } catch (error) {
      rejectOne(sender, error as Error);
    }
  }

  #choose({ key, partition, headers }: Message): number {
    const count = this.#partitions.length;
    if (partition !== undefined) {
      return partition;
    }
    if (key !== undefined && key !== null) {
      return partitionOf(key, count);
    }
    // Work queues deduplicate ids only within a partition.
    const id = headers?.[JobHeader.id];
    if (id !== undefined && id !== null) {
      return partitionOf(id, count);
    }
    if (count > 1 && this.#partitions[this.#next]?.isFilling !== true) {
      this.#next = (this.#next + 1) % count;
    }
    return this.#next;
  }
}

export function rejectOne(sender: Sender, error: Error): void {
  if (typeof sender === "function") {
    sender(Promise.reject(error));
  } else {
    sender.failed(error, 1);
  }
}
