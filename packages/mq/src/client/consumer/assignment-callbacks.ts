import { AsyncLocalStorage } from "node:async_hooks";
import type { AssignedPartition } from "./assigned-partition.ts";
import type { ResolvedGroupOptions } from "./group-options.ts";

/** The token of the callback that is running. */
const calling = new AsyncLocalStorage<object>();

/** Calls `onAssigned` and `onRevoked` one at a time, and alternately for each partition. */
export class AssignmentCallbacks {
  /** The first error that a callback threw. */
  failure: { readonly error: unknown } | null = null;
  readonly #options: ResolvedGroupOptions;
  readonly #onEnded: (parts: readonly AssignedPartition[]) => void;
  readonly #announced = new Set<AssignedPartition>();
  #last: Promise<void> = Promise.resolve();
  #token: object | null = null;

  /** `onEnded` is called after each callback. */
  constructor(
    options: ResolvedGroupOptions,
    onEnded: (parts: readonly AssignedPartition[]) => void,
  ) {
    this.#options = options;
    this.#onEnded = onEnded;
  }

  /** Whether the caller is the running callback. */
  get isCaller(): boolean {
    return calling.getStore() === this.#token;
  }

  /** Resolves when the callbacks so far have ended. */
  get settled(): Promise<void> {
    return this.#last;
  }

  /** Announces those of `parts` that are new. */
  assign(parts: readonly AssignedPartition[]): void {
    const added = parts.filter((part) => !this.#announced.has(part));
    added.forEach((part) => this.#announced.add(part));
    const { onAssigned } = this.#options;
    if (onAssigned !== null) {
      this.#enqueue(added, () => onAssigned(added.map((part) => part.progress())));
    }
  }

  /** Withdraws those of `parts` that were announced. */
  revoke(parts: readonly AssignedPartition[], isLost: boolean): void {
    const removed = parts.filter((part) => this.#announced.delete(part));
    const { onRevoked } = this.#options;
    if (onRevoked !== null) {
      const positions = () => removed.map((part) => part.progress());
      this.#enqueue(removed, () => onRevoked(positions(), { isLost }));
    }
  }

  #enqueue(parts: readonly AssignedPartition[], call: () => Promise<void> | void): void {
    if (parts.length === 0) {
      return;
    }
    parts.forEach((part) => part.pendingCallbacks++);
    this.#last = this.#last.then(async () => {
      this.#token = {};
      try {
        await calling.run(this.#token, call);
      } catch (error) {
        this.failure ??= { error };
        // The application may have failed to save its results, so their messages must not be committed.
        parts.forEach((part) => part.seek(part.committedOffset ?? part.doneOffset));
      }
      this.#token = null;
      parts.forEach((part) => part.pendingCallbacks--);
      this.#onEnded(parts);
    });
  }
}
