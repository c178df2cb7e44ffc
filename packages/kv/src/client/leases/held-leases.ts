import { MAX_LEASES } from "../../command/lease.ts";
import { KvError } from "../../errors.ts";
import { Rejection, rejectionCode } from "../../rejection.ts";
import { rejection } from "../client-check.ts";

/** Renewals per TTL, so that two may be lost. */
const RENEWALS = 3;
/** Delay before a failed renewal is retried. */
const RETRY_MS = 500;
/** The maximum delay of a timer. A TTL can be longer, up to a year. */
const MAX_TIMER_MS = 0x7fff_ffff;

type Renew = (ids: readonly bigint[], timeoutMs: number) => Promise<readonly number[]>;

/** A lease that the client renews automatically. `await using` releases it. */
export class HeldLease implements AsyncDisposable {
  readonly id: bigint;
  readonly ttlMs: number;
  readonly #lost = new AbortController();
  readonly #release: (lease: HeldLease) => Promise<void>;
  /**
   * The lease is valid at least until this time, by `performance.now()`. It is counted from when
   * the last successful renewal was sent.
   */
  aliveUntilMs: number;

  constructor(
    id: bigint,
    ttlMs: number,
    sinceMs: number,
    release: (lease: HeldLease) => Promise<void>,
  ) {
    this.id = id;
    this.ttlMs = ttlMs;
    this.aliveUntilMs = sinceMs + ttlMs;
    this.#release = release;
  }

  /** Aborted when the lease is lost. Other clients may then take over whatever the lease protected. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /**
   * Revokes the lease and deletes its keys. Rejects if the group is unreachable; the lease then expires after its TTL.
   */
  release(): Promise<void> {
    return this.#release(this);
  }

  /** Marks the lease as lost. Only the client's renewal loop calls this. */
  lose(): void {
    this.#lost.abort(rejection(Rejection.leaseUnknown));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/** Renews all leases of a client together, in one request. */
export class HeldLeases {
  readonly #leases = new Set<HeldLease>();
  readonly #renew: Renew;
  #timer: NodeJS.Timeout | undefined;
  /** Earliest retry after a failed renewal, by performance.now(). */
  #notBeforeMs = 0;
  #isRenewing = false;

  constructor(renew: Renew) {
    this.#renew = renew;
  }

  /** `sinceMs` is the time when the grant was requested. */
  add(id: bigint, ttlMs: number, sinceMs: number, revoke: () => Promise<number>): HeldLease {
    const lease = new HeldLease(id, ttlMs, sinceMs, async (held) => {
      if (this.#leases.delete(held)) {
        await revoke().catch(unlessGone);
      }
    });
    this.#leases.add(lease);
    this.#schedule();
    return lease;
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    if (this.#leases.size > 0) {
      const ends = Array.from(this.#leases, ({ aliveUntilMs }) => aliveUntilMs);
      const nextMs = Math.min(this.#isRenewing ? Infinity : this.#renewAtMs(), ...ends);
      const waitMs = Math.max(0, nextMs - performance.now());
      this.#timer = setTimeout(this.#check, Math.min(waitMs, MAX_TIMER_MS)).unref();
    }
  }

  /** Returns the earliest time at which a third of any lease's TTL has passed. */
  #renewAtMs(): number {
    const due = Array.from(
      this.#leases,
      ({ aliveUntilMs, ttlMs }) => aliveUntilMs - ttlMs + ttlMs / RENEWALS,
    );
    return Math.max(this.#notBeforeMs, Math.min(...due));
  }

  readonly #check = (): void => {
    const nowMs = performance.now();
    for (const lease of this.#leases) {
      if (lease.aliveUntilMs <= nowMs) {
        this.#lose(lease);
      }
    }
    if (!this.#isRenewing && this.#leases.size > 0 && this.#renewAtMs() <= nowMs) {
      this.#isRenewing = true;
      void this.#renewAll([...this.#leases], nowMs);
    }
    this.#schedule();
  };

  async #renewAll(leases: readonly HeldLease[], sentMs: number): Promise<void> {
    const timeoutMs = Math.max(RETRY_MS, Math.min(...leases.map(({ ttlMs }) => ttlMs)) / RENEWALS);
    try {
      for (let at = 0; at < leases.length; at += MAX_LEASES) {
        const some = leases.slice(at, at + MAX_LEASES);
        const remaining = await this.#renew(
          some.map(({ id }) => id),
          timeoutMs,
        );
        some.forEach((lease, i) => {
          if (remaining[i] === 0) {
            this.#lose(lease);
          } else {
            // Count from the local send time, because the TTL in the response is already out of date.
            lease.aliveUntilMs = sentMs + lease.ttlMs;
          }
        });
      }
    } catch {
      // Holders are notified through `signal` if their lease expires before a retry succeeds.
      this.#notBeforeMs = performance.now() + RETRY_MS;
    }
    this.#isRenewing = false;
    this.#schedule();
  }

  #lose(lease: HeldLease): void {
    if (this.#leases.delete(lease)) {
      lease.lose();
    }
  }
}

/** Ignores the error for a lease that has already expired. */
function unlessGone(error: unknown): void {
  if (!(error instanceof KvError && error.code === rejectionCode(Rejection.leaseUnknown))) {
    throw error;
  }
}
