import { forget } from "../util/is-promise.ts";

/**
 * Exponential backoff with jitter. Each delay doubles up to the maximum, and 50% to 100% of it is used, so that
 * clients of one server do not reconnect together. A connection resets the delay only if it outlasts the delay. A
 * server that accepts and then closes therefore gets the same backoff as one that refuses.
 */
export class Backoff {
  readonly #minMs: number;
  readonly #maxMs: number;
  readonly #random: () => number;
  #nextMs: number;
  /** The delay after a short-lived connection. */
  #shortLivedMs: number;

  /** `random` returns a number within [0, 1). */
  constructor(minMs: number, maxMs: number, random: () => number) {
    this.#minMs = minMs;
    this.#maxMs = maxMs;
    this.#random = random;
    this.#nextMs = minMs;
    this.#shortLivedMs = minMs;
  }

  next(): number {
    const pauseMs = this.#nextMs;
    this.#nextMs = Math.min(pauseMs * 2, this.#maxMs);
    return (pauseMs * (1 + this.#fraction())) / 2;
  }

  /** If `random` throws or returns an invalid value, only the jitter is lost. */
  #fraction(): number {
    try {
      const fraction = this.#random();
      forget(fraction);
      return fraction >= 0 && fraction < 1 ? fraction : 1;
    } catch {
      return 1;
    }
  }

  /** Jumps to the maximum delay. */
  skipToLongest(): void {
    this.#nextMs = this.#maxMs;
  }

  onConnected(): void {
    this.#nextMs = this.#minMs;
  }

  /** `lastedMs` is the lifetime of the lost connection. */
  onLost(lastedMs: number): void {
    if (lastedMs > this.#shortLivedMs) {
      this.#shortLivedMs = this.#minMs;
    }
    this.#nextMs = this.#shortLivedMs;
    this.#shortLivedMs = Math.min(this.#shortLivedMs * 2, this.#maxMs);
  }
}
