import type { ValueInput } from "../../command/key-field.ts";
import type { TxnCompare } from "../../command/txn/txn-request.ts";
import { KvError } from "../../errors.ts";
import type { KvClient } from "../kv-client.ts";
import { LockQueue, type LockGrant } from "./lock-queue.ts";

const TTL_MS = 10_000;

export interface LockOptions {
  /** Milliseconds after which others get the lock when this client is not heard of any more. Default 10 000, at least 1000. */
  readonly ttlMs?: number | undefined;
  /** Ends the wait; the call rejects. */
  readonly signal?: AbortSignal | undefined;
  /** Who has the lock, for those who look at its key. Default: nothing. */
  readonly value?: ValueInput | undefined;
}

/** Waits until nobody else has the lock. Those who wait get it in the order in which they came. */
export async function acquireLock(
  kv: KvClient,
  name: string,
  options?: LockOptions,
): Promise<KvLock> {
  const lock = await enter(kv, name, options, true);
  if (lock === null) {
    throw new Error("a queue was left before its end");
  }
  return lock;
}

/** The lock, or null when somebody else has it. */
export function tryLock(kv: KvClient, name: string, options?: LockOptions): Promise<KvLock | null> {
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
 * A lock that this client has, until it releases it or loses it. It renews itself.
 *
 * A process that stands still for longer than `ttlMs` goes on for a moment as if it had the lock. So what the lock protects has
 * to check `token`: it refuses whoever comes with a lower one than it has seen. `guard` does that for keys of the same group.
 */
export class KvLock implements AsyncDisposable {
  /** Of this holder; it goes with the lock. */
  readonly key: string;
  /** Higher than that of every holder before. */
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

  /** Aborted when the lock is lost: stop what it protects. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /** For `compare` of a transaction: it changes something only while this is the holder. */
  get guard(): TxnCompare {
    return { key: this.key, createRevision: this.token };
  }

  onLost(listener: (reason: KvError) => void): this {
    const tell = (): void => listener(this.signal.reason as KvError);
    if (this.signal.aborted) {
      tell();
    } else {
      this.signal.addEventListener("abort", tell, { once: true });
    }
    return this;
  }

  /** Gives the lock to the next one. Rejects when nobody could be told: then they get it after `ttlMs`. */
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

  /** Somebody may delete the key by hand. */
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
      // Released, or the cluster is away: then the lease ends.
    }
  }
}
