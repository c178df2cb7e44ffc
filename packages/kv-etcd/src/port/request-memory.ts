import type { Writable } from "node:stream";
import { Reservation } from "@dt/rpc/internal";
import { budgetExhausted } from "../protocol/etcd-error.ts";

/** An announced length counts only once this much has arrived, so that a header cannot claim much of the budget. */
const FIRST_BYTES = 32 << 10;

/** Accounts for the request that a call is receiving or handling. */
export class RequestMemory {
  readonly #memory = new Reservation("requests");
  readonly #abort: () => void;
  #receivedBytes = 0;

  /** The memory is released when `response` closes. `abort` resets the call of a client that is too slow. */
  constructor(response: Writable, abort: () => void) {
    this.#abort = abort;
    if (response.destroyed) {
      this.#memory.close();
    } else {
      response.on("close", () => this.#memory.close());
    }
  }

  /**
   * Call after each chunk of an incomplete request of `totalBytes`. Resolves when the next chunk may be read, and
   * rejects with a retriable EtcdError if the budget stays exhausted.
   */
  async expect(chunkBytes: number, totalBytes: number): Promise<void> {
    this.#receivedBytes += chunkBytes;
    this.#memory.noteTransfer(chunkBytes);
    await this.hold(
      this.#receivedBytes < FIRST_BYTES ? Math.min(totalBytes, FIRST_BYTES) : totalBytes,
    );
    this.#memory.awaitClient(this.#abort);
  }

  /** Reserves at least `bytes`, as `expect` does. */
  async hold(bytes: number): Promise<void> {
    const memory = this.#memory;
    memory.awaitClient(null);
    if (bytes > memory.bytes && !memory.tryGrow(bytes - memory.bytes)) {
      // Requests that kept their parts while waiting could block each other.
      memory.resize(0);
      if (!(await memory.grow(bytes))) {
        throw budgetExhausted("the request was not executed");
      }
    }
  }

  /** Call for a request that may wait indefinitely. If it is large, it counts as stalled. */
  mayWait(): void {
    this.#memory.awaitClient(this.#memory.bytes > FIRST_BYTES ? this.#abort : null);
  }

  /** Call when the request has been handled. */
  release(): void {
    this.#receivedBytes = 0;
    this.#memory.awaitClient(null);
    this.#memory.resize(0);
    this.#memory.noteTransfer(Infinity);
  }
}
