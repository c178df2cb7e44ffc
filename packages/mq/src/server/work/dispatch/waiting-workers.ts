import { failRequest } from "@dt/raft";
import type { CancelTarget, IncomingRequest } from "@dt/rpc";
import type { ServedPartition } from "../../served-partition.ts";
import type { QueueDispatcher } from "./queue-dispatcher.ts";

class WaitingWorker implements CancelTarget {
  readonly request: IncomingRequest;
  /** In `performance.now()` time, because the wall clock may be adjusted. */
  readonly endMs: number;
  readonly #all: Set<WaitingWorker>;

  /** Stays in `all` until `leave` is called or the request is canceled. */
  constructor(request: IncomingRequest, endMs: number, all: Set<WaitingWorker>) {
    this.request = request;
    this.endMs = endMs;
    this.#all = all;
    all.add(this);
    request.connection.streams.listen(request.seq, this);
  }

  onCancel(): void {
    this.leave();
    this.request.drop();
  }

  leave(): void {
    this.#all.delete(this);
    this.request.connection.streams.unlisten(this.request.seq, this);
  }
}

/** The idle workers of one queue. They are notified when jobs are available, and then send a take. */
export class WaitingWorkers {
  readonly #partition: ServedPartition;
  readonly #dispatcher: QueueDispatcher;
  readonly #waiting = new Set<WaitingWorker>();
  #timer: NodeJS.Timeout | null = null;
  #isDue = false;

  constructor(partition: ServedPartition, dispatcher: QueueDispatcher) {
    this.#partition = partition;
    this.#dispatcher = dispatcher;
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  add(request: IncomingRequest, waitMs: number): void {
    new WaitingWorker(request, performance.now() + waitMs, this.#waiting);
    // Check once for all workers that arrive in this turn.
    if (!this.#isDue) {
      this.#isDue = true;
      queueMicrotask(this.#check);
    }
  }

  readonly #check = (): void => {
    this.#isDue = false;
    clearTimeout(this.#timer ?? undefined);
    const nowMs = performance.now();
    if (this.isEmpty) {
      return;
    }
    if (!this.#partition.isLeading) {
      for (const worker of this.#waiting) {
        const { request, endMs } = worker;
        worker.leave();
        this.#partition.whenLeading(
          () => this.add(request, endMs - performance.now()),
          (error) => failRequest(request, error),
        );
      }
      return;
    }
    const dateMs = this.#partition.timeMs();
    let leftMs = Infinity;
    for (const worker of this.#waiting) {
      const workMs = this.#dispatcher.msUntilWork(worker.request.connection, dateMs);
      if (workMs <= 0 || worker.endMs <= nowMs) {
        worker.leave();
        worker.request.replyEmpty();
      } else {
        leftMs = Math.min(leftMs, workMs, worker.endMs - nowMs);
      }
    }
    if (!this.isEmpty) {
      this.#timer = setTimeout(this.#check, Math.max(1, leftMs));
      this.#partition.waiters.add(this.#check);
    }
  };
}
