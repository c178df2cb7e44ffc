import { isGeneratorObject } from "node:util/types";
import { type FiberGen, type FiberGroup, fromPromise } from "@dt/fiber";
import type { RestoreTarget } from "../snapshots/restore-snapshot.ts";
import type { SnapshotChunks } from "../state-machine.ts";
import type { DurableState } from "./durable-state.ts";
import { SnapshotStream } from "./snapshot-stream.ts";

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

  constructor(fibers: FiberGroup, durable: DurableState | null, onIdle: () => void) {
    this.#fibers = fibers;
    this.durable = durable;
    this.#onIdle = onIdle;
  }

  get isBusy(): boolean {
    return this.#count > 0;
  }

  /** Runs `task` after all earlier ones. If the group has stopped by then, rejects without running it. */
  run<T>(name: string, task: () => Promise<T>): Promise<T> {
    this.#count++;
    const result = this.#last.then(() => {
      this.#throwIfStopped();
      return task();
    });
    const end = (): void => {
      if (--this.#count === 0) {
        this.#onIdle();
      }
    };
    this.#last = result.then(end, end);
    this.#delayClose(name, this.#last);
    return result;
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
