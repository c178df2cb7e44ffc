import { MAX_LEASES } from "../../command/lease.ts";
import { KvError } from "../../errors.ts";
import { Rejection, rejectionCode } from "../../rejection.ts";
import { rejection } from "../client-check.ts";

/** Renewals in the life of a lease: two may be lost. */
const RENEWALS = 3;
/** Time until a renewal that failed is tried again. */
const RETRY_MS = 500;
/** The longest time that a timer takes: a lease may live for a year. */
const MAX_TIMER_MS = 0x7fff_ffff;

type Renew = (ids: readonly bigint[], timeoutMs: number) => Promise<readonly number[]>;

/** A lease that the client renews by itself. `await using` releases it. */
export class HeldLease implements AsyncDisposable {
  readonly id: bigint;
  readonly ttlMs: number;
  readonly #lost = new AbortController();
  readonly #release: (lease: HeldLease) => Promise<void>;
  /** It lives until then: counted from when the last renewal that succeeded was sent. */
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

  /** Aborted when the lease is lost: what was done under its protection may be done by others now. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  /** Ends the lease, and deletes what goes with it. Rejects when nobody could be told: then it ends by itself in time. */
  release(): Promise<void> {
    return this.#release(this);
  }

  /** Only for who renews it. */
  lose(): void {
    this.#lost.abort(rejection(Rejection.leaseUnknown));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

/** Renews all leases that a client holds, together with one message. */
export class HeldLeases {
  readonly #leases = new Set<HeldLease>();
  readonly #renew: Renew;
  #timer: NodeJS.Timeout | undefined;
  /** After a renewal that failed, by the clock of performance.now(). */
  #notBeforeMs = 0;
  #isRenewing = false;

  constructor(renew: Renew) {
    this.#renew = renew;
  }

  /** `sinceMs` is when the lease was asked for. */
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
      this.#timer = setTimeout(this.#look, Math.min(waitMs, MAX_TIMER_MS)).unref();
    }
  }

  /** When a third of its life has passed for one of them. */
  #renewAtMs(): number {
    const due = Array.from(
      this.#leases,
      ({ aliveUntilMs, ttlMs }) => aliveUntilMs - ttlMs + ttlMs / RENEWALS,
    );
    return Math.max(this.#notBeforeMs, Math.min(...due));
  }

  readonly #look = (): void => {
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
            // Not by the answer, which took its time: by the clock of this side, from before it was asked.
            lease.aliveUntilMs = sentMs + lease.ttlMs;
          }
        });
      }
    } catch {
      // Who holds them hears of it when their time is over.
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

/** A lease that ended by itself needs no end. */
function unlessGone(error: unknown): void {
  if (!(error instanceof KvError && error.code === rejectionCode(Rejection.leaseUnknown))) {
    throw error;
  }
}
