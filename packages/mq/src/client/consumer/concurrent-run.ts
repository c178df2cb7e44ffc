// Hot path: per message. Bench: apps/bench mq.
import type { AssignedPartition } from "./assigned-partition.ts";
import { PartitionLane, type Task } from "./partition-lane.ts";
import type { ReceivedMessage } from "./received-message.ts";

/** What a concurrent run requires of its group member. */
export interface RunHost {
  /** The assigned partitions. */
  readonly parts: { readonly size: number };
  /** Reserves the next partition that has messages and is not reserved yet. Returns null if there is none. */
  readonly acquire: () => AssignedPartition | null;
  readonly release: (part: AssignedPartition) => void;
  readonly take: (part: AssignedPartition) => readonly ReceivedMessage[];
  readonly handle: (message: ReceivedMessage) => Promise<void> | void;
  /** Called when a handler has ended and its outcome is recorded. */
  readonly onHandled: (message: ReceivedMessage) => void;
  /** Called when the last running handler has ended. */
  readonly onIdle: () => void;
}

/**
 * Runs up to `concurrency` handlers across the partitions of a member. A free slot goes to the partition with the
 * fewest running handlers. Each lane has a running handler, so at most `concurrency` lanes hold messages.
 */
export class ConcurrentRun {
  /** The first error of a handler or a partition. No handler starts after it. */
  failure: { readonly error: unknown } | null = null;
  readonly #host: RunHost;
  readonly #concurrency: number;
  readonly #lanes = new Set<PartitionLane>();
  #running = 0;
  #isStopped = false;
  /** False while no partition without a lane has messages. This avoids a search for each message. */
  #mayAcquire = true;

  constructor(host: RunHost, concurrency: number) {
    this.#host = host;
    this.#concurrency = concurrency;
  }

  /** The run has stopped or failed, and its handlers have ended. */
  get isDone(): boolean {
    return this.#isStopped && this.#running === 0;
  }

  /** Starts no more handlers. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Call it when partitions may have new messages. */
  poll(): void {
    this.#mayAcquire = true;
    this.#lanes.forEach((lane) => (lane.isBlocked = false));
    this.#fill();
  }

  #fill(): void {
    while (this.#running < this.#concurrency && !this.#isStopped) {
      const lane = this.#openLane() ?? this.#leastBusy();
      if (lane === null) {
        return;
      }
      this.#advance(lane);
    }
  }

  #openLane(): PartitionLane | null {
    const part = this.#mayAcquire ? this.#host.acquire() : null;
    if (part === null) {
      this.#mayAcquire = false;
      return null;
    }
    part.isBusy = true;
    const lane = new PartitionLane(part, this.#host.take);
    this.#lanes.add(lane);
    return lane;
  }

  #leastBusy(): PartitionLane | null {
    let found: PartitionLane | null = null;
    // One partition never gets the last slot, because its handlers may all be slow.
    let limit = this.#concurrency - (this.#host.parts.size > 1 ? 1 : 0);
    for (const lane of this.#lanes) {
      if (!lane.isBlocked && lane.running < limit) {
        found = lane;
        limit = lane.running;
      }
    }
    return found;
  }

  /** Starts the lane's next message, or closes the lane if it has nothing to do. */
  #advance(lane: PartitionLane): void {
    const task = this.#isStopped ? null : lane.start();
    if (task !== null) {
      void this.#handle(lane, task);
    } else if (lane.running === 0) {
      // After a seek or a revocation, the unreadable position no longer matters.
      if (lane.failure !== null && !lane.isOver) {
        this.#fail(lane.failure.error);
      }
      this.#lanes.delete(lane);
      this.#mayAcquire = true;
      lane.part.isBusy = false;
      this.#host.release(lane.part);
    }
  }

  async #handle(lane: PartitionLane, task: Task): Promise<void> {
    this.#running++;
    lane.running++;
    try {
      await this.#host.handle(task.message);
      lane.finish(task);
    } catch (error) {
      this.#fail(error);
    }
    this.#running--;
    if (--lane.running === 0) {
      this.#advance(lane);
    }
    this.#host.onHandled(task.message);
    this.#fill();
    if (this.#running === 0) {
      this.#host.onIdle();
    }
  }

  #fail(error: unknown): void {
    this.failure ??= { error };
    this.stop();
  }
}
