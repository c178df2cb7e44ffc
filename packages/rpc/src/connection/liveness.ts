import type { DeadlineEntry, DeadlineWheel } from "../util/deadline-wheel.ts";

export interface LivenessOptions {
  readonly pingIntervalMs: number;
  readonly peerTimeoutMs: number;
}

/** The peer's progress in reading outgoing bytes. */
export interface ReadingProgress {
  /** Whether bytes are waiting to be read. */
  readonly isWaiting: boolean;
  /** The number of completed writes. */
  readonly writesDone: number;
  /** The bytes of the current write that the kernel has not accepted yet. This decreases as the peer reads. */
  readonly unwrittenBytes: number;
}

/**
 * This many bytes of a long frame count as activity, like a whole frame. Single bytes do not, or a
 * peer could hold a connection forever by trickling them.
 */
const BYTES_OF_LIFE = 4096;

/** An otherwise live peer may read nothing for this multiple of the peer timeout. */
const STUCK_TIMEOUTS = 2;

/**
 * Detects dead peers and half-open connections. A received frame, or a large part of one, counts as activity. The
 * peer is pinged after the ping interval without activity, and disconnected after the peer timeout.
 *
 * Pings and their responses can queue behind frames that take longer than the timeout. Progress in reading a long write
 * therefore also counts as activity. A side that only receives also pings, because its peer may see no other activity.
 *
 * A peer that sends but does not read waiting bytes is disconnected after twice the timeout.
 *
 * Silence is the sum of completed waits, not clock time. After this process or its machine was
 * paused, the peer still gets its pings and the time to respond.
 */
export class Liveness implements DeadlineEntry {
  expireTick = -1;
  previousEntry: DeadlineEntry | null = null;
  nextEntry: DeadlineEntry | null = null;
  /** The performance.now() time of the last activity. */
  #lastReceivedMs: number = performance.now();
  /** Bytes received since the last activity. */
  #trickleBytes = 0;
  readonly #wheel: DeadlineWheel;
  readonly #options: LivenessOptions;
  readonly #ping: () => void;
  readonly #disconnect: (silentMs: number) => void;
  readonly #reading: ReadingProgress;
  readonly #onStuck: (stuckMs: number) => void;
  /** The value of `#lastReceivedMs` when the current wait started. */
  #seenMs: number;
  #waitMs: number;
  #silentMs = 0;
  #seenWrites = 0;
  #seenUnwrittenBytes = 0;
  #stuckMs = 0;

  constructor(
    wheel: DeadlineWheel,
    options: LivenessOptions,
    ping: () => void,
    disconnect: (silentMs: number) => void,
    reading: ReadingProgress,
    onStuck: (stuckMs: number) => void,
  ) {
    this.#wheel = wheel;
    this.#options = options;
    this.#ping = ping;
    this.#disconnect = disconnect;
    this.#reading = reading;
    this.#onStuck = onStuck;
    this.#seenMs = this.#lastReceivedMs;
    this.#waitMs = options.pingIntervalMs;
    wheel.add(this, this.#lastReceivedMs + this.#waitMs);
  }

  get receivedMs(): number {
    return this.#lastReceivedMs;
  }

  /** Records a received chunk. `nowMs` is a performance.now() time. */
  onChunk(byteCount: number, endsFrame: boolean, nowMs: number): void {
    if (!endsFrame) {
      this.#trickleBytes += byteCount;
      if (this.#trickleBytes < BYTES_OF_LIFE) {
        return;
      }
    }
    this.#trickleBytes = 0;
    this.#lastReceivedMs = nowMs;
  }

  stop(): void {
    this.#wheel.remove(this);
  }

  onDeadline(): void {
    const { pingIntervalMs, peerTimeoutMs } = this.#options;
    const nowMs = performance.now();
    const { isWaiting, writesDone, unwrittenBytes } = this.#reading;
    const hasWritten = writesDone !== this.#seenWrites;
    const isRead = hasWritten || unwrittenBytes < this.#seenUnwrittenBytes;
    // Progress proves nothing while the kernel buffer has room, because it also accepts bytes for a dead host.
    const isAlive = isRead && this.#seenUnwrittenBytes > 0;
    this.#seenWrites = writesDone;
    this.#seenUnwrittenBytes = unwrittenBytes;
    this.#stuckMs = isWaiting && !isRead ? this.#stuckMs + this.#waitMs : 0;
    if (this.#stuckMs >= STUCK_TIMEOUTS * peerTimeoutMs) {
      this.#onStuck(Math.round(this.#stuckMs));
      return;
    }
    if (this.#lastReceivedMs > this.#seenMs) {
      this.#seenMs = this.#lastReceivedMs;
      this.#silentMs = 0;
      this.#waitMs = Math.max(1, pingIntervalMs - (nowMs - this.#lastReceivedMs));
      if (!isWaiting && !hasWritten) {
        this.#ping();
      }
    } else if (isAlive) {
      this.#silentMs = 0;
      this.#waitMs = pingIntervalMs;
    } else {
      this.#silentMs += this.#waitMs;
      if (this.#silentMs >= peerTimeoutMs) {
        this.#disconnect(Math.round(this.#silentMs));
        return;
      }
      this.#ping();
      this.#waitMs = Math.min(pingIntervalMs, peerTimeoutMs - this.#silentMs);
    }
    this.#wheel.add(this, nowMs + this.#waitMs);
  }
}
