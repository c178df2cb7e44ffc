// Hot path: per message. Bench: apps/bench mq. No closures, no promises.
import type { BatchWriter, ProducerSequence } from "../../batch/batch-writer.ts";
import type { Delivery, StoredRun } from "../../delivery.ts";

/** Who sends several messages with one promise. */
export interface BulkSend {
  stored(run: StoredRun): void;
  failed(error: Error, count: number): void;
}

/** Of the promise of one message. */
export type SettleOne = (delivery: Delivery | Promise<never>) => void;
export type Sender = SettleOne | BulkSend;

/** A batch of a producer, and who waits for it. */
export class OutgoingBatch {
  readonly writer: BatchWriter;
  /** Of performance.now(), before its first message. */
  readonly beganMs: number = performance.now();
  /** Sealed. Null while it takes messages. */
  bytes: Buffer | null = null;
  sequence: ProducerSequence | null = null;
  /** Of performance.now(), when it was sent last. */
  calledMs = 0;
  /** A request with it has no answer yet. */
  isUnderWay = false;
  /** Who waits, in the order of the messages, and for how many of them. */
  readonly #senders: Sender[] = [];
  readonly #counts: number[] = [];
  #onEnded: (() => void)[] = [];

  constructor(writer: BatchWriter) {
    this.writer = writer;
  }

  /** The last message of the writer is of this sender. */
  added(sender: Sender): void {
    const last = this.#senders.length - 1;
    if (last >= 0 && this.#senders[last] === sender) {
      this.#counts[last] = (this.#counts[last] as number) + 1;
    } else {
      this.#senders.push(sender);
      this.#counts.push(1);
    }
  }

  /** Resolves when it has its outcome. */
  ended(): Promise<void> {
    return new Promise((resolve) => {
      this.#onEnded.push(resolve);
    });
  }

  succeed(partition: number, firstOffset: number): void {
    let offset = firstOffset;
    for (const [at, sender] of this.#senders.entries()) {
      const count = this.#counts[at] as number;
      if (typeof sender === "function") {
        sender({ partition, offset });
      } else {
        sender.stored({ partition, offset, count });
      }
      offset += count;
    }
    this.#tell();
  }

  fail(error: Error): void {
    for (const [at, sender] of this.#senders.entries()) {
      if (typeof sender === "function") {
        sender(Promise.reject(error));
      } else {
        sender.failed(error, this.#counts[at] as number);
      }
    }
    this.#tell();
  }

  #tell(): void {
    this.#onEnded.splice(0).forEach((resolve) => resolve());
  }
}
