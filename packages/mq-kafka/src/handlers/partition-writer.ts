// Hot path: per batch. Bench: apps/bench mq.
import { MqCommand } from "@dt/mq";
import { RaftError } from "@dt/raft";
import type { ByteWriter } from "@dt/rpc";
import { decodeOffset } from "@dt/mq/internal";
import type { KafkaHost } from "../kafka-host.ts";

interface PendingBatch {
  /** The position in order of arrival. */
  readonly number: number;
  readonly bytes: Buffer;
  readonly endMs: number;
  readonly resolve: (offset: number) => void;
  readonly reject: (error: unknown) => void;
  /** The error with which the local partition rejected the batch without storing it. */
  failure: RaftError | null;
}

/**
 * Stores the batches of one connection for one partition in their order of arrival. Batches for a local leader are
 * pipelined. Others are forwarded one at a time, because the channel's retries could reorder concurrent calls.
 */
export class PartitionWriter {
  readonly #host: Pick<KafkaHost, "partitions" | "channel">;
  readonly #groupId: number;
  readonly #onIdle: () => void;
  /** The batches that are not in flight, sorted by number. */
  readonly #queue: PendingBatch[] = [];
  #nextNumber = 1;
  /** The highest number of a batch that may have been stored locally. */
  #storedNumber = 0;
  #localCount = 0;
  #isForwarding = false;

  /** `onIdle` is called whenever all batches have completed. */
  constructor(
    host: Pick<KafkaHost, "partitions" | "channel">,
    groupId: number,
    onIdle: () => void,
  ) {
    this.#host = host;
    this.#groupId = groupId;
    this.#onIdle = onIdle;
  }

  /** Resolves with the batch's first offset. */
  write(bytes: Buffer, timeoutMs: number): Promise<number> {
    return new Promise((resolve, reject) => {
      const endMs = performance.now() + timeoutMs;
      this.#queue.push({
        number: this.#nextNumber++,
        bytes,
        endMs,
        resolve,
        reject,
        failure: null,
      });
      this.#advance();
    });
  }

  #advance(): void {
    for (let [batch] = this.#queue; batch !== undefined; [batch] = this.#queue) {
      if (this.#isForwarding || !this.#start(batch)) {
        return;
      }
      this.#queue.shift();
    }
    if (this.#localCount === 0 && !this.#isForwarding) {
      this.#onIdle();
    }
  }

  /** Returns false if the batch must wait for those in flight. */
  #start(batch: PendingBatch): boolean {
    const { number, bytes, endMs, failure } = batch;
    const timeoutMs = Math.ceil(endMs - performance.now());
    const stored =
      failure === null && timeoutMs > 0
        ? this.#host.partitions.produce(this.#groupId, bytes, timeoutMs)
        : null;
    if (stored !== null) {
      void this.#awaitLocal(batch, stored);
    } else if (this.#localCount > 0) {
      return false;
    } else if (number < this.#storedNumber) {
      // A later batch has overtaken this one, so the client must decide whether to retry.
      batch.reject(failure);
    } else {
      void this.#forward(batch, timeoutMs);
    }
    return true;
  }

  async #awaitLocal(batch: PendingBatch, stored: Promise<number>): Promise<void> {
    this.#localCount++;
    try {
      batch.resolve(await stored);
      this.#storedNumber = Math.max(this.#storedNumber, batch.number);
    } catch (error) {
      if (!(error instanceof RaftError)) {
        batch.reject(error);
      } else if (error.mayHaveExecuted) {
        this.#storedNumber = Math.max(this.#storedNumber, batch.number);
        batch.reject(error);
      } else {
        // Leadership has moved, or the node is temporarily overloaded.
        batch.failure = error;
        const at = this.#queue.findLastIndex(({ number }) => number < batch.number);
        this.#queue.splice(at + 1, 0, batch);
      }
    }
    this.#localCount--;
    this.#advance();
  }

  async #forward({ bytes, resolve, reject }: PendingBatch, timeoutMs: number): Promise<void> {
    this.#isForwarding = true;
    await this.#call(bytes, timeoutMs).then(resolve, reject);
    this.#isForwarding = false;
    this.#advance();
  }

  async #call(bytes: Buffer, timeoutMs: number): Promise<number> {
    const { channel } = this.#host;
    return channel.call(MqCommand.produce, this.#groupId, encodeBatch, bytes, decodeOffset, {
      timeoutMs,
    });
  }
}

export function encodeBatch(writer: ByteWriter, batch: Buffer): void {
  writer.bytes(batch);
}
