import type { Connection } from "@dt/rpc";
import { HANGING } from "../call/client-call.ts";
import { ping, type StreamAttempt } from "./stream-attempt.ts";

/** Interval between liveness checks of the nodes that serve streams. */
const CHECK_MS = 1000;
/** A node that is silent for this long is unresponsive. If it was the leader, another has been elected by then. */
export const STREAM_RESPONSE_MS = 2000;

/**
 * Pings the nodes that serve idle streams, to detect unresponsive nodes. One ping covers all
 * streams of a connection, and none is sent while messages arrive.
 */
export class StreamWatch {
  readonly #attempts = new Set<StreamAttempt>();
  #timer: NodeJS.Timeout | null = null;

  add(attempt: StreamAttempt): void {
    this.#attempts.add(attempt);
    if (this.#timer === null) {
      this.#timer = setInterval(() => this.#check(), CHECK_MS);
      this.#timer.unref();
    }
  }

  remove(attempt: StreamAttempt): void {
    this.#attempts.delete(attempt);
    if (this.#attempts.size === 0 && this.#timer !== null) {
      clearInterval(this.#timer);
      this.#timer = null;
    }
  }

  #check(): void {
    const hasTraffic = new Map<Connection, boolean>();
    for (const attempt of this.#attempts) {
      const { connection, received, seen } = attempt;
      hasTraffic.set(connection, hasTraffic.get(connection) === true || received > seen);
      attempt.seen = received;
    }
    for (const [connection, isAlive] of hasTraffic) {
      if (!isAlive) {
        ping(connection, STREAM_RESPONSE_MS, (hasResponded) => {
          if (!hasResponded) {
            this.#leave(connection);
          }
        });
      }
    }
  }

  #leave(connection: Connection): void {
    for (const attempt of this.#attempts) {
      if (attempt.connection === connection && attempt.received === attempt.seen) {
        attempt.cancel(HANGING);
      }
    }
  }
}
