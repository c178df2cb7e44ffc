/** Exponential backoff for work that is retried until it succeeds. */
export class Backoff {
  /** The number of consecutive failures. */
  failures = 0;
  /** The earliest time for the next attempt. */
  retryAtMs: number = -Infinity;

  /** Whether to log the last failure: the first, second, fourth, eighth and so on. */
  get shouldLog(): boolean {
    return (this.failures & (this.failures - 1)) === 0;
  }

  /** Records a failure. The delay starts at `firstMs` and doubles up to `maxMs`. */
  fail(nowMs: number, firstMs: number, maxMs: number): void {
    this.retryAtMs = nowMs + Math.min(firstMs * 2 ** this.failures++, maxMs);
  }

  reset(): void {
    this.failures = 0;
    this.retryAtMs = -Infinity;
  }
}
