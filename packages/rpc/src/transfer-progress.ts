/** While the memory budget is exhausted, a client must transfer this part of its pending bytes in this many checks. */
const MIN_SHARE = 1 / 16;
const MAX_SLOW_CHECKS = 5;

/** Detects a client that sends or reads too slowly for the memory that it holds. All ports use this rule. */
export class TransferProgress {
  #bytes = 0;
  #slowChecks = 0;

  /** Records that the client has sent or read this many bytes. Infinity means that a transfer is complete. */
  add(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Call at each check of the exhausted budget, which runs every second. */
  isStalled(pendingBytes: number): boolean {
    if (this.#bytes >= pendingBytes * MIN_SHARE) {
      this.#bytes = 0;
      this.#slowChecks = 0;
      return false;
    }
    return ++this.#slowChecks > MAX_SLOW_CHECKS;
  }
}
