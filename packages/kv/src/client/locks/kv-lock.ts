import { ANY } from "@dt/codec/internal";
import type { ValueInput } from "../../command/key-field.ts";
import type { TxnCompare } from "../../command/txn/txn-request.ts";
import { KvError, checker } from "../../errors.ts";
import type { KvClient } from "../kv-client.ts";
import { SIGNAL } from "../option-rules.ts";
import { LockQueue, type LockGrant } from "./lock-queue.ts";

const TTL_MS = 10_000;

/** Options for acquiring a lock or campaigning in an election. */
export interface LockOptions {
  /** The lock is released if this client does not renew it for this many milliseconds. Default 10 000, minimum 1000. */
  readonly ttlMs?: number | undefined;
  /** Cancels the wait, which rejects the call. */
  readonly signal?: AbortSignal | undefined;
  /** The value stored in the lock's key, for example to identify the holder. Default: empty. */
  readonly value?: ValueInput | undefined;
}

/** Waits until the lock is free and acquires it. Waiters acquire the lock in arrival order. */
export async function acquireLock(
  kv: KvClient,
  name: string,
  options?: LockOptions,
): Promise<KvLock> {
  checker.checkOptions(options, { ttlMs: ANY, signal: SIGNAL, value: ANY });
  const lock = await enter(kv, name, options, true);
  if (lock === null) {
    throw new Error("the wait for the lock ended without acquiring it");
  }
  return lock;
}

/** Acquires the lock without waiting. Resolves with null if another client holds it. */
export async function tryLock(
  kv: KvClient,
  name: string,
  options?: LockOptions,
): Promise<KvLock | null> {
  checker.checkOptions(options, { ttlMs: ANY, signal: SIGNAL, value: ANY });
  return enter(kv, name, options, false);
}

async function enter(
  kv: KvClient,
  name: string,
  { ttlMs = TTL_MS, signal, value = "" }: LockOptions = {},
  mayWait: boolean,
): Promise<KvLock | null> {
  const grant = await new LockQueue(kv, name).enter({ ttlMs, signal, value }, mayWait);
  return grant === null ? null : new KvLock(kv, grant);
}

/**
 * A lock that this client holds until it is released or lost. Its lease is renewed automatically.
 *
 * A process that stalls for longer than `ttlMs` may briefly continue as if it still held the lock. The protected
 * resource must therefore reject any `token` lower than the highest it has seen. For keys in the same group, use
 * `guard`.
 */
export class KvLock implements AsyncDisposable {
  /** The key of this holder. It is deleted when the lock is released. */
  readonly key: string;
  /** A fencing token, higher than that of every previous holder. */
  readonly token: number;
  readonly #grant: LockGrant;
  readonly #lost = new AbortController();
  readonly #watching = new AbortController();

  constructor(kv: KvClient, grant: LockGrant) {
    const { key, lease, token } = grant;
    this.key = key;
    this.token = token;
    this.#grant = grant;
    lease.signal.addEventListener("abort", this.#lose, { once: true });
    if (lease.signal.aborted) {
      this.#lose();
    }
    void this.#watch(kv);
  }

  /** Aborted when the lock is lost. Stop the protected work when that happens. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /** The lock's lease is valid at least until this time, by `performance.now()`. Each renewal advances it. */
  get aliveUntilMs(): number {
    return this.#grant.lease.aliveUntilMs;
  }

  /** A transaction comparison that succeeds only while this client holds the lock. */
  get guard(): TxnCompare {
    return { key: this.key, createRevision: this.token };
  }

  /** Calls `listener` once when the lock is lost, or immediately if it is already lost. */
  onLost(listener: (reason: KvError) => void): this {
    const notify = (): void => listener(this.signal.reason as KvError);
    if (this.signal.aborted) {
      notify();
    } else {
      this.signal.addEventListener("abort", notify, { once: true });
    }
    return this;
  }

  /** Releases the lock to the next waiter. Rejects if the group is unreachable; the lock then expires after `ttlMs`. */
  async release(): Promise<void> {
    this.#watching.abort();
    this.#grant.lease.signal.removeEventListener("abort", this.#lose);
    await this.#grant.lease.release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  readonly #lose = (): void => {
    this.#watching.abort();
    const { key, lease } = this.#grant;
    this.#lost.abort(new KvError({ code: "DT_KV_LOCK_LOST", key }, { cause: lease.signal.reason }));
  };

  /** Detects when the key is deleted manually. */
  async #watch(kv: KvClient): Promise<void> {
    const { signal } = this.#watching;
    try {
      for await (const { events } of await kv.watch(this.key, { latest: true, signal })) {
        if (events[0]?.node?.createRevision !== this.token) {
          this.#lose();
          await this.#grant.lease.release();
          return;
        }
      }
    } catch {
      // The lock was released, or the cluster is unreachable and the lease will expire.
    }
  }
}
