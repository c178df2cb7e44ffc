import { MqCommand } from "../../command/numbers.ts";
import {
  decodeGiven,
  decodeLost,
  encodeAwait,
  encodeSettle,
  encodeTake,
  MAX_SETTLE,
  type GivenBytes,
  type SettledJob,
} from "../../command/work.ts";
import type { MqChannel } from "../channel.ts";
import type { MessageSource } from "../consumer/received-message.ts";
import { isGone, toMqError } from "../to-mq-error.ts";

const WAIT_MS = 10_000;
/** The response timeout, in addition to the long-poll time. */
const RESPONSE_MS = 10_000;

interface Outcome {
  readonly job: SettledJob;
  readonly resolve: (isOwn: boolean) => void;
  readonly reject: (error: Error) => void;
}

/** A worker's view of one partition. */
export class WorkerPartition implements MessageSource {
  readonly queue: string;
  readonly topic: string;
  readonly partition: number;
  readonly groupId: number;
  /** Jobs may be available, and no take is in flight. */
  isReady = true;
  /** The queue has too many open jobs to deliver more. */
  isFull = false;
  /** Outcomes that failed to reach the partition. A take before them could return the same jobs with an expired lease. */
  unsent = 0;
  readonly #channel: MqChannel;
  readonly #outcomes: Outcome[] = [];
  #isGone = false;

  constructor(
    channel: MqChannel,
    queue: string,
    topic: string,
    partition: number,
    groupId: number,
  ) {
    this.topic = topic;
    this.partition = partition;
    this.groupId = groupId;
    this.#channel = channel;
    this.queue = queue;
  }

  take(count: number, leaseMs: number, tags: readonly string[]): Promise<GivenBytes> {
    const wanted = { queue: this.queue, count, leaseMs, tags };
    const { groupId } = this;
    // If the response is lost, its jobs are redelivered when their leases expire.
    const options = { idempotent: true, toError: toMqError };
    return this.#channel.call(MqCommand.take, groupId, encodeTake, wanted, decodeGiven, options);
  }

  /** Resolves when jobs may be available. */
  async wait(signal: AbortSignal): Promise<void> {
    const request = { queue: this.queue, waitMs: WAIT_MS };
    const timeoutMs = WAIT_MS + RESPONSE_MS;
    const options = { idempotent: true, toError: toMqError, signal, timeoutMs };
    const { groupId } = this;
    await this.#channel.call(
      MqCommand.awaitWork,
      groupId,
      encodeAwait,
      request,
      () => null,
      options,
    );
  }

  /** Queues an outcome for the next `flush`. Resolves with false if this worker no longer holds the lease. */
  settle(job: SettledJob): Promise<boolean> {
    if (this.#isGone) {
      return Promise.resolve(false);
    }
    return new Promise((resolve, reject) => {
      this.#outcomes.push({ job, resolve, reject });
    });
  }

  /** Called when the partition was deleted. All of its leases are lost. */
  end(): void {
    this.#isGone = true;
    this.#outcomes.splice(0).forEach(({ resolve }) => resolve(false));
  }

  flush(): void {
    while (this.#outcomes.length > 0) {
      this.#sendOutcomes(this.#outcomes.splice(0, MAX_SETTLE));
    }
  }

  #sendOutcomes(outcomes: readonly Outcome[]): void {
    const settled = { queue: this.queue, jobs: outcomes.map(({ job }) => job) };
    const options = { idempotent: true, toError: toMqError };
    this.#channel
      .call(MqCommand.settle, this.groupId, encodeSettle, settled, decodeLost, options)
      .then(
        (lost) => outcomes.forEach(({ job, resolve }) => resolve(!lost.includes(job.offset))),
        (error: Error) =>
          outcomes.forEach(({ resolve, reject }) =>
            isGone(error) ? resolve(false) : reject(error),
          ),
      );
  }
}
