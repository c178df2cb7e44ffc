import { is } from "@dt/codec/internal";
import { checker } from "../../errors.ts";
import type { Consumer } from "../consumer/consumer.ts";
import {
  GroupConsumer,
  type RejectedPosition,
  type RunOptions,
} from "../consumer/group-consumer.ts";
import { markLoop } from "../consumer/loop-context.ts";
import type { UnreadableError } from "../consumer/read-messages.ts";
import type { ReceivedMessage } from "../consumer/received-message.ts";
import type { Job } from "../worker/job.ts";
import type { Worker } from "../worker/worker.ts";
import type { WorkerCloseOptions } from "../worker/worker-options.ts";

/** A received message with its decoded value. */
export interface TypedMessage<T> extends Pick<
  ReceivedMessage,
  | "topic"
  | "partition"
  | "offset"
  | "timestampMs"
  | "key"
  | "headers"
  | "traceparent"
  | "deadlineMs"
> {
  readonly value: T;
}

interface Decoder<T> {
  decode(message: ReceivedMessage): Promise<T>;
}

type OnUnreadable = (error: UnreadableError) => unknown;

const HANDLER = { handler: is.func };

/** A consumer or group member of a typed topic. An invalid value ends its loop with DT_MQ_VALUE_INVALID, unless `onUnreadable` skips it. */
export class TopicReader<T, R extends Consumer | GroupConsumer = GroupConsumer>
  implements AsyncIterable<TypedMessage<T>>, AsyncDisposable
{
  /** The underlying reader, for `open`, `pause`, `seek` and `positions`. */
  readonly raw: R;
  readonly #decoder: Decoder<T>;
  readonly #onUnreadable: OnUnreadable | null;

  constructor(raw: R, decoder: Decoder<T>, onUnreadable: OnUnreadable | null = null) {
    this.raw = raw;
    this.#decoder = decoder;
    this.#onUnreadable = onUnreadable;
  }

  [Symbol.asyncIterator](): AsyncGenerator<TypedMessage<T>, void, void> {
    const messages = this.#messages();
    return this.raw instanceof GroupConsumer ? markLoop(this.raw, messages) : messages;
  }

  async *#messages(): AsyncGenerator<TypedMessage<T>, void, void> {
    for await (const message of this.raw) {
      let typed: TypedMessage<T> | null;
      try {
        typed = await this.#read(message);
      } catch (error) {
        // A group redelivers the current message of a loop that ends, whereas a consumer has passed it.
        if (!(this.raw instanceof GroupConsumer)) {
          this.raw.putBack(message);
        }
        throw error;
      }
      if (typed !== null) {
        yield typed;
      }
    }
  }

  /** Calls `handler` for each message until the reader is closed, like `run` of the underlying reader. */
  async run(
    handler: (message: TypedMessage<T>) => Promise<void> | void,
    options?: R extends GroupConsumer ? RunOptions : never,
  ): Promise<void> {
    checker.check({ handler }, HANDLER);
    await (this.raw as GroupConsumer).run(async (message) => {
      const typed = await this.#read(message);
      if (typed !== null) {
        await handler(typed);
      }
    }, options);
  }

  /** Commits the processed offsets of a group's member, like `GroupConsumer.commit`. */
  commit(this: TopicReader<T, GroupConsumer>): Promise<RejectedPosition[]> {
    return this.raw.commit();
  }

  /** Closes the underlying reader. */
  close(): Promise<void> {
    return Promise.resolve(this.raw.close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #read(message: ReceivedMessage): Promise<TypedMessage<T> | null> {
    return this.#decoder.decode(message).then(
      (value) => withValue(message, value),
      async (error: UnreadableError) => {
        if (this.#onUnreadable === null) {
          throw error;
        }
        await this.#onUnreadable(error);
        return null;
      },
    );
  }
}

/** A worker of a typed topic. A job with an invalid value is reported, retried and dead-lettered like any failed job. */
export class TopicWorker<T, Result = void> implements AsyncDisposable {
  readonly #worker: Worker;
  readonly #decoder: Decoder<T>;

  constructor(worker: Worker, decoder: Decoder<T>) {
    this.#worker = worker;
    this.#decoder = decoder;
  }

  /** Handles jobs until the worker is closed, like `Worker.run`. */
  async run(
    handler: (message: TypedMessage<T>, job: Job) => Promise<Result> | Result,
    options?: { readonly concurrency?: number },
  ): Promise<void> {
    checker.check({ handler }, HANDLER);
    await this.#worker.run(
      async (message, job) => handler(withValue(message, await this.#decoder.decode(message)), job),
      options,
    );
  }

  /** Stops taking jobs and resolves when the running ones have ended, like `Worker.close`. */
  close(options?: WorkerCloseOptions): Promise<void> {
    return this.#worker.close(options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function withValue<T>(message: ReceivedMessage, value: T): TypedMessage<T> {
  const { topic, partition, offset, timestampMs, key, headers, traceparent, deadlineMs } = message;
  return { topic, partition, offset, timestampMs, key, headers, traceparent, deadlineMs, value };
}
