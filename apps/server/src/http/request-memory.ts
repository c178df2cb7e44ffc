import { Reservation } from "@dt/rpc/internal";
import { HttpError } from "./http-error.ts";

/** Less than the time in which a request must arrive. */
const WAIT_MS = 5000;

export function budgetExhausted(mayHaveExecuted = false): HttpError {
  const message = "the node's memory budget is exhausted";
  return new HttpError("DT_HTTP_BUSY", message, { "Retry-After": "1" }, { mayHaveExecuted });
}

/** The part of the memory budget that one HTTP request holds until `gone` is aborted. */
export class RequestMemory {
  readonly requests: Reservation = new Reservation("requests", WAIT_MS);
  readonly responses: Reservation = new Reservation("responses", WAIT_MS);
  readonly watches: Reservation = new Reservation("watches", WAIT_MS);
  /** Disconnects a client that stalls while the budget is exhausted. */
  readonly disconnect: () => void;

  constructor(gone: AbortSignal, disconnect: () => void) {
    this.disconnect = disconnect;
    const parts = [this.requests, this.responses, this.watches];
    gone.addEventListener("abort", () => parts.forEach((part) => part.close()), { once: true });
  }

  /** Waits for the bytes. Throws DT_HTTP_BUSY if they do not become available soon. */
  async reserve(use: "requests" | "responses" | "watches", bytes: number): Promise<void> {
    if (!(await this[use].grow(bytes))) {
      throw budgetExhausted();
    }
  }
}
