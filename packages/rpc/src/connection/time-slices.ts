// Hot path: per chunk. Bench: bench/echo.bench.ts. At most one timer per event loop turn.

/** A turn spends this long on newly received bytes of throttled connections, and as long again on deferred ones. */
const SLICE_MS = 20;
const MIN_SHARE_MS = 1;
/** A slice needs a timer, which would slow down short turns. One therefore starts at most this often. */
const START_EVERY_MS = 2;

/** A connection whose work did not fit in a time slice. */
export interface Deferred {
  resume(): void;
}

/**
 * Limits the time that all throttled connections of a process take from one event loop turn. Connections with work left
 * continue in round-robin order. A connection with little work is rarely deferred, so it does not wait for them.
 */
class TimeSlices {
  readonly #deferred = new Set<Deferred>();
  /** 0 until the slice of this turn has started. */
  #endMs = 0;
  #startedMs = -Infinity;
  #isScheduled = false;

  /** Whether the current slice has time left. Starts the slice of this turn. */
  hasTime(nowMs: number): boolean {
    if (this.#endMs === 0) {
      if (nowMs - this.#startedMs < START_EVERY_MS) {
        return true;
      }
      this.#startedMs = nowMs;
      this.#endMs = nowMs + SLICE_MS;
      this.#schedule();
    }
    return nowMs < this.#endMs;
  }

  defer(connection: Deferred): void {
    this.#deferred.add(connection);
    this.#schedule();
  }

  cancel(connection: Deferred): void {
    this.#deferred.delete(connection);
  }

  #schedule(): void {
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      setImmediate(this.#onTurnEnd);
    }
  }

  readonly #onTurnEnd = (): void => {
    this.#isScheduled = false;
    if (this.#deferred.size > 0) {
      this.#resumeDeferred();
    }
    this.#endMs = 0;
  };

  #resumeDeferred(): void {
    const startMs = performance.now();
    const shareMs = Math.max(MIN_SHARE_MS, SLICE_MS / this.#deferred.size);
    let nowMs = startMs;
    for (const connection of this.#deferred) {
      if (nowMs - startMs >= SLICE_MS) {
        this.#schedule();
        return;
      }
      this.#deferred.delete(connection);
      this.#endMs = nowMs + shareMs;
      connection.resume();
      nowMs = performance.now();
    }
  }
}

export const timeSlices: TimeSlices = new TimeSlices();
