// Hot path: per message. Bench: apps/bench mq. No closures, no promises.
import type { BatchWriter, ProducerSequence } from "../../batch/batch-writer.ts";
import { BatchCodecs } from "../../batch/compression.ts";
import type { Delivery, StoredRun } from "../../delivery.ts";
import { MessageReader } from "../consumer/read-messages.ts";
import { copyMessage, type Message } from "./message.ts";

/** The receiver of the outcomes of one `sendBatch` call. */
export interface BulkSend {
  /** See `JobRef.history`. */
  stored(run: StoredRun, history: string): void;
  failed(error: Error, count: number): void;
}

/** Settles the promise of one message. */
export type SettleOne = (delivery: Delivery | Promise<never>) => void;
export type Sender = SettleOne | BulkSend;

/** A producer's batch and the senders waiting for its outcome. */
export class OutgoingBatch {
  readonly writer: BatchWriter;
  /** The `performance.now()` time before the first message was added. */
  readonly beganMs: number = performance.now();
  /** The sealed batch, or null while it accepts messages. */
  bytes: Buffer | null = null;
  sequence: ProducerSequence | null = null;
  /** The `performance.now()` time of the last send. */
  calledMs = 0;
  /** A request with this batch is in flight. */
  isInFlight = false;
  /** The waiting senders in message order, and the number of messages of each. */
  readonly #senders: Sender[] = [];
  readonly #counts: number[] = [];
  /** The messages that have named their partition, by position. */
  readonly #pinned: number[] = [];
  #onEnded: (() => void)[] = [];

  constructor(writer: BatchWriter) {
    this.writer = writer;
  }

  /** Records that the last message added to the writer belongs to `sender`. */
  added(sender: Sender, isPinned: boolean): void {
    if (isPinned) {
      this.#pinned.push(this.writer.count - 1);
    }
    const last = this.#senders.length - 1;
    if (last >= 0 && this.#senders[last] === sender) {
      this.#counts[last] = (this.#counts[last] as number) + 1;
    } else {
      this.#senders.push(sender);
      this.#counts.push(1);
    }
  }

  /** Resolves when the batch has succeeded or failed. */
  ended(): Promise<void> {
    return new Promise((resolve) => {
      this.#onEnded.push(resolve);
    });
  }

  succeed(partition: number, firstOffset: number, history: string): void {
    let offset = firstOffset;
    for (const [at, sender] of this.#senders.entries()) {
      const count = this.#counts[at] as number;
      if (typeof sender === "function") {
        sender({ partition, offset });
      } else {
        sender.stored({ partition, offset, count }, history);
      }
      offset += count;
    }
    this.#notifyEnded();
  }

  fail(error: Error): void {
    for (const [at, sender] of this.#senders.entries()) {
      if (typeof sender === "function") {
        sender(Promise.reject(error));
      } else {
        sender.failed(error, this.#counts[at] as number);
      }
    }
    this.#notifyEnded();
  }

  /** Ends the batch without an outcome, and returns copies of its messages. */
  takeMessages(partition: number): [Message, Sender][] {
    const senders = this.#senders.flatMap((each, at) =>
      Array<Sender>(this.#counts[at] ?? 0).fill(each),
    );
    const pinned = new Set(this.#pinned);
    const bytes = this.writer.seal(null, null);
    const reader = new MessageReader({ topic: "", partition }, bytes, 0, new BatchCodecs());
    const taken: [Message, Sender][] = [];
    while (!reader.isDone) {
      for (const message of reader.next()) {
        const own = pinned.has(message.offset) ? partition : undefined;
        taken.push([
          { ...copyMessage(message), partition: own },
          senders[message.offset] as Sender,
        ]);
      }
    }
    this.#notifyEnded();
    return taken;
  }

  #notifyEnded(): void {
    this.#onEnded.splice(0).forEach((resolve) => resolve());
  }
}
