import { asError } from "@dt/codec/internal";
import { RaftError } from "@dt/raft";
import { forgetAbort, listenForAbort } from "@dt/rpc/internal";
import { EveryChange, type ChangeQueue } from "./change-queue.ts";
import { LatestState } from "./latest-state.ts";
import { OpenWatch, type KvChange, type WatchReader } from "./open-watch.ts";
import { isCompacted } from "./watch-failure.ts";
import type { WatchPlan } from "./watch-options.ts";
import type { WatchStream } from "./watch-stream.ts";

interface WaitingRead {
  resolve(result: IteratorResult<KvChange, undefined>): void;
  reject(error: unknown): void;
}

type EndListener = (error: Error | null) => void;

/** The maximum delay of a timer. */
const MAX_TIMER_MS = 0x7fff_ffff;

export interface WatchLimits {
  /** Time limit in milliseconds for a member to accept the watch. */
  readonly timeoutMs: number;
  /** Cancels the watch. */
  readonly signal: AbortSignal | undefined;
  /** Called with the revision of each change. */
  readonly onRevision: (revision: number) => void;
}

/**
 * Delivers the changes to the watched keys in order, each exactly once. The watch resumes after lost
 * connections and node failures. Read it with `for await` or with `onChange`, not both.
 *
 * The loop throws if the watch cannot continue: DT_KV_COMPACTED if it fell behind the retained
 * history or a new group has taken the id of its group, or DT_RAFT_CANCELLED if its signal was aborted.
 *
 * About 4 MiB of changes are buffered for a slow reader. Further changes are read from the history when the
 * reader catches up.
 */
export class KvWatch implements AsyncIterableIterator<KvChange, undefined> {
  readonly #stream: WatchStream;
  readonly #plan: WatchPlan;
  readonly #signal: AbortSignal | undefined;
  readonly #onRevision: (revision: number) => void;
  readonly #queue: ChangeQueue;
  readonly #endListeners: EndListener[] = [];
  /** Callbacks for the stream. */
  readonly #reader: WatchReader = {
    onBegun: () => this.#settle(null),
    onChange: (change) => this.#push(change),
    onReplaced: () => this.#queue.forgetRevisions?.(),
    onEnded: (error) => this.#onEnded(error),
  };
  #open: OpenWatch;
  #waiting: WaitingRead[] = [];
  /** Called once, when the server has accepted the watch or the start has failed. */
  #onBegun: EndListener | null;
  readonly #timer: NodeJS.Timeout;
  #hasEnded = false;
  /** The error that ended the watch, kept until the reader receives it. */
  #error: Error | null = null;

  /** Use `KvClient.watch` to create a watch. */
  constructor(
    stream: WatchStream,
    plan: WatchPlan,
    { signal, timeoutMs, onRevision }: WatchLimits,
    onBegun: EndListener,
  ) {
    this.#stream = stream;
    this.#plan = plan;
    this.#signal = signal;
    this.#onRevision = onRevision;
    this.#queue = plan.isLatest ? new LatestState() : new EveryChange();
    this.#onBegun = onBegun;
    this.#open = new OpenWatch(plan, this.#reader);
    this.#timer = setTimeout(
      () => {
        const { rejection } = this.#open;
        this.#stop(rejection ?? new RaftError({ code: "DT_RAFT_NO_LEADER", timeoutMs, tried: 0 }));
      },
      Math.min(timeoutMs, MAX_TIMER_MS),
    );
    if (signal?.aborted === true) {
      this.#onAbort();
      return;
    }
    if (signal !== undefined) {
      listenForAbort(signal, this.#onAbort);
    }
    stream.add(this.#open);
  }

  /** Resolves with the next change. */
  next(): Promise<IteratorResult<KvChange, undefined>> {
    const value = this.#queue.shift();
    if (value !== null) {
      return Promise.resolve({ value, done: false });
    }
    if (this.#error !== null) {
      const error = this.#error;
      this.#error = null;
      return Promise.reject(error);
    }
    if (this.#hasEnded) {
      return Promise.resolve({ value: undefined, done: true });
    }
    this.#stream.resume(this.#open);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
    });
  }

  /** Closes the watch. */
  return(): Promise<IteratorResult<KvChange, undefined>> {
    this.close();
    return Promise.resolve({ value: undefined, done: true });
  }

  /** Closes the watch and drops unread changes. Idempotent. */
  close(): void {
    this.#stop(null);
    this.#queue.clear();
    this.#error = null;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  /**
   * Calls `listener` with each change, and waits for a returned promise before the next call. If
   * the listener throws, the watch ends.
   */
  onChange(listener: (change: KvChange) => unknown): this {
    void this.#deliver(listener);
    return this;
  }

  /**
   * Calls `listener` with the error that ended `onChange`, or with null if the watch was closed.
   * Without a listener, the error becomes an unhandled rejection.
   */
  onEnd(listener: EndListener): this {
    this.#endListeners.push(listener);
    return this;
  }

  async #deliver(listener: (change: KvChange) => unknown): Promise<void> {
    let failure: Error | null = null;
    try {
      for await (const change of this) {
        await listener(change);
      }
    } catch (error) {
      failure = asError(error);
    }
    if (failure !== null && this.#endListeners.length === 0) {
      throw failure;
    }
    for (const each of this.#endListeners) {
      each(failure);
    }
  }

  #push(change: KvChange): boolean {
    if (this.#hasEnded) {
      // The reader closed the watch while handling an earlier change of the same message.
      return true;
    }
    this.#onRevision(change.revision);
    const hasRoom = this.#queue.push(change);
    while (this.#waiting.length > 0) {
      const value = this.#queue.shift();
      if (value === null) {
        break;
      }
      this.#waiting.shift()?.resolve({ value, done: false });
    }
    return hasRoom || this.#queue.isEmpty;
  }

  #onEnded(error: Error): void {
    if (this.#plan.isLatest && !this.#hasEnded && isCompacted(error)) {
      // Only the current state matters, so restart from it.
      const { incarnation } = this.#open;
      this.#open = new OpenWatch(this.#plan, this.#reader);
      this.#open.incarnation = incarnation;
      this.#stream.add(this.#open);
    } else {
      this.#stop(error);
    }
  }

  readonly #onAbort = (): void => {
    const cause: unknown = this.#signal?.reason;
    this.#queue.clear();
    this.#stop(
      new RaftError({ code: "DT_RAFT_CANCELLED", taken: this.#onBegun === null }, { cause }),
    );
  };

  #stop(error: Error | null): void {
    if (this.#hasEnded) {
      return;
    }
    this.#hasEnded = true;
    this.#stream.remove(this.#open);
    if (this.#signal !== undefined) {
      forgetAbort(this.#signal, this.#onAbort);
    }
    const [first, ...others] = this.#waiting;
    this.#waiting = [];
    if (error === null || first === undefined) {
      this.#error = error;
      first?.resolve({ value: undefined, done: true });
    } else {
      first.reject(error);
    }
    for (const other of others) {
      other.resolve({ value: undefined, done: true });
    }
    this.#settle(error);
  }

  #settle(error: Error | null): void {
    const onBegun = this.#onBegun;
    this.#onBegun = null;
    clearTimeout(this.#timer);
    onBegun?.(error);
  }
}
