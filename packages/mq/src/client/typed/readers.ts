import { is } from "@dt/codec/internal";
import { checker } from "../../errors.ts";
import type { Consumer } from "../consumer/consumer.ts";
import { GroupConsumer, type RunOptions } from "../consumer/group-consumer.ts";
import { markLoop } from "../consumer/loop-context.ts";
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

type OnError = (error: unknown) => void;

const HANDLER = { handler: is.func };

/** A consumer or group member of a typed topic. It passes DT_MQ_VALUE_INVALID to `onError` and skips that message. */
export class TopicReader<T, R extends Consumer | GroupConsumer = GroupConsumer>
  implements AsyncIterable<TypedMessage<T>>, AsyncDisposable
{
  /** The underlying reader, for `open`, `pause`, `seek`, `positions` and `commit`. */
  readonly raw: R;
  readonly #decoder: Decoder<T>;
  readonly #onError: OnError;

  constructor(raw: R, decoder: Decoder<T>, onError: OnError = warn) {
    this.raw = raw;
    this.#decoder = decoder;
    this.#onError = onError;
  }

  [Symbol.asyncIterator](): AsyncGenerator<TypedMessage<T>, void, void> {
    const messages = this.#messages();
    return this.raw instanceof GroupConsumer ? markLoop(this.raw, messages) : messages;
  }

  async *#messages(): AsyncGenerator<TypedMessage<T>, void, void> {
    for await (const message of this.raw) {
      const typed = await this.#read(message);
      if (typed !== null) {
        yield typed;
      }
    }
  }

  /** Calls `handler` for each valid message until the reader is closed, like `run` of the underlying reader. */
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
      (error: unknown) => {
        this.#onError(error);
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

function warn(error: unknown): void {
  process.emitWarning(String(error), "MqWarning");
}
