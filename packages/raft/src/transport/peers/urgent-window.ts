import { setTimeout as sleep } from "node:timers/promises";
import { type Connection } from "@dt/rpc";
import { PING_COMMAND } from "@dt/rpc/internal";

const MIN_BYTES = 8 << 10;
const MAX_BYTES = 128 << 10;
/** One group gets this share of the free window, so the groups that send least are the last to be turned away. */
const GROUP_SHARE = 1 / 4;
/** The approximate size of an append's frame without its entries. */
const APPEND_BYTES = 128;
/** The window shrinks while a ping takes this much longer than the fastest one. */
const MAX_DELAY_MS = 100;
const PING_PAUSE_MS = 10;

/**
 * Limits the appends of all groups that can be ahead of a heartbeat in one connection. The kernel hides its queue, and
 * acknowledgements wait for disks. The response to a ping shows that everything before it has arrived.
 */
export class UrgentWindow {
  readonly #connection: Connection;
  readonly #onError: (error: unknown) => void;
  #limitBytes = MAX_BYTES / 2;
  #usedBytes = 0;
  #fastestMs = Infinity;
  #isConfirming = false;

  constructor(connection: Connection, onError: (error: unknown) => void) {
    this.#connection = connection;
    this.#onError = onError;
  }

  /** See `SendQueues.urgentBytes`. */
  get groupBytes(): number {
    const freeBytes = this.#limitBytes - this.#usedBytes;
    return freeBytes > 0 && this.#connection.isOpen ? Math.floor(freeBytes * GROUP_SHARE) : -1;
  }

  add(entryBytes: number): void {
    this.#usedBytes += entryBytes + APPEND_BYTES;
    if (!this.#isConfirming && this.#isPingDue()) {
      void this.#confirm();
    }
  }

  #isPingDue(): boolean {
    return this.#usedBytes > this.#limitBytes / 8 && this.#connection.isOpen;
  }

  async #confirm(): Promise<void> {
    this.#isConfirming = true;
    while (this.#isPingDue()) {
      await this.#ping().catch(this.#onError);
      await sleep(PING_PAUSE_MS, undefined, { ref: false });
    }
    this.#isConfirming = false;
  }

  async #ping(): Promise<void> {
    const bytes = this.#usedBytes;
    const startMs = performance.now();
    await this.#connection.request(PING_COMMAND);
    const tookMs = performance.now() - startMs;
    this.#usedBytes -= bytes;
    this.#fastestMs = Math.min(this.#fastestMs, tookMs);
    this.#limitBytes =
      tookMs - this.#fastestMs > MAX_DELAY_MS
        ? Math.max(MIN_BYTES, this.#limitBytes >> 1)
        : Math.min(MAX_BYTES, this.#limitBytes + MIN_BYTES);
  }
}
