import type { EventQueue } from "./event-queue.ts";

/** The wall clock time at virtual time 0. */
export const SIM_EPOCH_MS = 1_700_000_000_000;

/** The clocks of one node: a monotonic clock with its own origin and rate, and a wall clock. */
export class DriftingClock {
  readonly #queue: EventQueue;
  #rate: number;
  #offsetMs: number;
  #wallOffsetMs = 0;
  /** The total simulation time that the machine was suspended. */
  #suspendedMs = 0;
  /** The start of the current suspension; null while the machine runs. */
  #suspendedSinceMs: number | null = null;

  constructor(queue: EventQueue, offsetMs: number, rate: number) {
    this.#queue = queue;
    this.#rate = rate;
    this.#offsetMs = offsetMs - queue.nowMs * rate;
  }

  /** Local milliseconds per simulation millisecond. */
  get rate(): number {
    return this.#rate;
  }

  /** Fractional monotonic time. Its origin is unrelated to that of other nodes. */
  nowMs(): number {
    return this.#offsetMs + this.#runMs * this.#rate;
  }

  /** This node's wall time in milliseconds since the epoch. It may jump. */
  wallMs(): number {
    return Math.max(0, Math.floor(SIM_EPOCH_MS + this.#runMs + this.#wallOffsetMs));
  }

  /** Converts a local duration to simulation time. */
  trueSpan(localMs: number): number {
    return localMs / this.#rate;
  }

  /** Suspends the machine. Both clocks stop, and neither includes the gap afterwards. */
  standStill(): void {
    this.#suspendedSinceMs ??= this.#queue.nowMs;
  }

  goOn(): void {
    if (this.#suspendedSinceMs !== null) {
      this.#suspendedMs += this.#queue.nowMs - this.#suspendedSinceMs;
      this.#suspendedSinceMs = null;
    }
  }

  /** The simulation time that the machine has been running. */
  get #runMs(): number {
    return (this.#suspendedSinceMs ?? this.#queue.nowMs) - this.#suspendedMs;
  }

  /** Changes the rate without changing the current reading. */
  setRate(rate: number): void {
    const shown = this.nowMs();
    this.#rate = rate;
    this.#offsetMs = shown - this.#runMs * rate;
  }

  /** Gives the monotonic clock a new origin for a new process. */
  restartAt(offsetMs: number): void {
    this.#offsetMs = offsetMs - this.#runMs * this.#rate;
  }

  /** Moves the wall clock only. */
  jumpWall(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }
}
