import { isGeneratorObject } from "node:util/types";
import { asError } from "@dt/codec/internal";
import {
  type Clock,
  type FiberGen,
  type FiberGroup,
  fromPromise,
  sleepUntilShutdown,
} from "@dt/fiber";
import { DiskLatency } from "../disk/disk-latency.ts";
import type { RestoreTarget } from "../snapshots/restore-snapshot.ts";
import type { SnapshotChunks } from "../state-machine.ts";
import type { DurableState } from "./durable-state.ts";
import { SnapshotStream } from "./snapshot-stream.ts";

const RETRY_MS = 1000;

type TaskName = "batch" | "sync" | "restore" | "snapshot start" | "digest";

/**
 * Runs the work of an asynchronous state machine one task at a time: batches, syncs, restores and the start of a snapshot. A
 * group closes only after its tasks have ended, so the application can then close its database.
 */
export class MachineTasks {
  /** Null for a state machine without a store. */
  readonly durable: DurableState | null;
  readonly #fibers: FiberGroup;
  readonly #onIdle: () => void;
  #last: Promise<void> = Promise.resolve();
  #count = 0;
  #stream: SnapshotStream | null = null;
  readonly #clock: Clock;
  /** Of batches and syncs, the tasks that every member runs. */
  readonly #latency = new DiskLatency();
  #startedMs = 0;
  #hasYielded = false;
  readonly #onYield = (): void => {
    this.#hasYielded = true;
  };
  /** The task in flight; empty if there is none. */
  running: TaskName | "" = "";
  /** Enables `isBlocking`, which costs a deferred call per task. */
  watchesLoop = false;
  /** The last task did not yield to the event loop, as with a synchronous database. Other work cannot explain its latency. */
  isBlocking = false;
  /** The task in flight waits for disk space. */
  isFull = false;
  /** Called with the error when the store's disk becomes full, and with null when the task has succeeded. */
  onSpace: (error: Error | null) => void = () => {};

  constructor(fibers: FiberGroup, clock: Clock, durable: DurableState | null, onIdle: () => void) {
    this.#clock = clock;
    this.#fibers = fibers;
    this.durable = durable;
    this.#onIdle = onIdle;
  }

  get isBusy(): boolean {
    return this.#count > 0;
  }

  /** How long recent tasks took, and at least the age of the one in flight. A restore does not count, because it may be large. */
  latencyMs(nowMs: number): number {
    const isWaiting = this.running !== "" && this.running !== "restore";
    return Math.max(this.#latency.writeMs(nowMs), isWaiting ? nowMs - this.#startedMs : 0);
  }

  /** Runs `task` after all earlier ones. If the group has stopped by then, rejects without running it. */
  run<T>(name: TaskName, task: () => Promise<T>): Promise<T> {
    this.#count++;
    const result = this.#last.then(() => {
      this.#throwIfStopped();
      this.#onStart(name);
      return task();
    });
    const end = (): void => {
      this.#onEnd();
      if (--this.#count === 0) {
        this.#onIdle();
      }
    };
    this.#last = result.then(end, end);
    this.#delayClose(name, this.#last);
    return result;
  }

  /** Within a task, runs `attempt` until it no longer fails for lack of disk space. The store is rolled back in between. */
  async untilSpace(attempt: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        await attempt();
        break;
      } catch (error) {
        if (this.durable?.canRetry(error) !== true) {
          throw error;
        }
        await this.durable.rollBack();
        this.#setFull(asError(error));
      }
      await this.pause("disk space", RETRY_MS);
    }
    this.#setFull(null);
  }

  /** Waits within a task. Rejects if the group stops. */
  async pause(reason: string, ms: number): Promise<void> {
    this.#throwIfStopped();
    await this.#fibers.run(reason, function* () {
      yield* sleepUntilShutdown(ms);
    });
    this.#throwIfStopped();
  }

  /** Makes the return value of `applyBatch` awaitable. A generator runs as a fiber of the group. */
  awaitable(work: unknown): unknown {
    if (!isGeneratorObject(work)) {
      return work;
    }
    if (Symbol.asyncIterator in work) {
      throw new TypeError("applyBatch must not be an async generator");
    }
    return this.#fibers.run("applyBatch", () => work as FiberGen<void>);
  }

  /** Starts a snapshot. No batch starts until it has produced its first chunk. */
  stream(open: () => SnapshotChunks): SnapshotStream {
    const stream = new SnapshotStream(open, (first) => this.run("snapshot start", first));
    this.#stream = stream;
    this.#delayClose("snapshot", stream.closed);
    return stream;
  }

  /** Makes each restore a task, which first cancels an open snapshot and ends early if the group stops. */
  guard(target: RestoreTarget): RestoreTarget {
    return {
      ...target,
      restoreState: (chunks, level) => target.restoreState(this.#untilStopped(chunks), level),
      around: (meta, restore) =>
        this.run("restore", async () => {
          await this.#stream?.cancel();
          return target.around?.(meta, restore) ?? restore();
        }),
    };
  }

  #setFull(error: Error | null): void {
    if (this.isFull !== (error !== null)) {
      this.isFull = error !== null;
      this.onSpace(error);
    }
  }

  #onStart(name: TaskName): void {
    this.running = name;
    this.#startedMs = this.#clock.nowMs();
    this.#hasYielded = !this.watchesLoop;
    if (this.watchesLoop) {
      this.#clock.defer(this.#onYield);
    }
  }

  #onEnd(): void {
    if (this.running === "batch" || this.running === "sync") {
      this.#latency.started(this.#startedMs);
      this.#latency.ended(this.#clock.nowMs());
      this.isBlocking = !this.#hasYielded;
    }
    this.running = "";
  }

  async *#untilStopped(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      this.#throwIfStopped();
      yield chunk;
    }
  }

  #throwIfStopped(): void {
    if (this.#fibers.isShutdown) {
      throw new Error("the group has stopped");
    }
  }

  #delayClose(name: string, end: Promise<void>): void {
    if (!this.#fibers.isShutdown) {
      this.#fibers.start(name, function* () {
        yield* fromPromise(end, name);
      });
    }
  }
}
