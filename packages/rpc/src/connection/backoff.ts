import { forget } from "../util/is-promise.ts";

/**
 * Pauses between attempts: each twice as long as the one before up to the maximum, and of each a
 * random part between half and all of it, so that clients which lost the same server do not come
 * back together. They begin anew with a connection, unless it lasts no longer than a pause: a server that accepts
 * and closes is left in peace as one that refuses.
 */
export class Backoff {
  readonly #minMs: number;
  readonly #maxMs: number;
  readonly #random: () => number;
  #nextMs: number;
  /** The pause after a connection that did not last. */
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

  /** A source that fails, or gives what is no number within [0, 1), costs the jitter and nothing else. */
  #fraction(): number {
    try {
      const fraction = this.#random();
      forget(fraction);
      return fraction >= 0 && fraction < 1 ? fraction : 1;
    } catch {
      return 1;
    }
  }

  /** The next pauses are as long as they get: there is no hurry. */
  skipToLongest(): void {
    this.#nextMs = this.#maxMs;
  }

  onConnected(): void {
    this.#nextMs = this.#minMs;
  }

  /** The connection has lasted so long. */
  onLost(lastedMs: number): void {
    if (lastedMs > this.#shortLivedMs) {
      this.#shortLivedMs = this.#minMs;
    }
    this.#nextMs = this.#shortLivedMs;
    this.#shortLivedMs = Math.min(this.#shortLivedMs * 2, this.#maxMs);
  }
}
