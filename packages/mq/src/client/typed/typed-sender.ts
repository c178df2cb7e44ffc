import type { Producer } from "../producer/producer.ts";

/** Passes the sends of one topic to a producer in call order, even if their validation finishes in another order. */
export class TypedSender {
  readonly #create: () => Producer;
  #producer: Producer;
  /** Resolves when all sends so far have been rejected or have reached the producer. */
  #last: Promise<void> = Promise.resolve();
  /** The sends that have not reached the producer yet. */
  #pending = 0;

  /** If the topic does not exist and no send is pending, the sender closes and calls `onUnused`. */
  constructor(create: () => Producer, onUnused: () => void) {
    const closeIfIdle = (): void => {
      if (this.#pending === 0) {
        onUnused();
        void this.close();
      }
    };
    this.#create = () => Object.assign(create(), { onUnused: closeIfIdle });
    this.#producer = this.#create();
  }

  /** Calls `send` after `valid` has resolved. */
  send<T>(valid: Promise<unknown> | null, send: (producer: Producer) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#pending++;
      valid?.catch(reject);
      this.#last = this.#last
        .then(() => valid)
        .then(() => resolve(send(this.#producer)))
        .then(this.#onPassed, (error: Error) => {
          this.#onPassed();
          reject(error);
        });
    });
  }

  readonly #onPassed = (): void => void this.#pending--;

  /** Continues with a new producer, which fetches the topic's partitions again. */
  renew(): void {
    this.#last = this.#last.then(async () => {
      await this.#producer.close();
      this.#producer = this.#create();
    });
  }

  async close(): Promise<void> {
    await this.#last;
    await this.#producer.close();
  }
}
