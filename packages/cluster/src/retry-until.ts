import { setTimeout as sleep } from "node:timers/promises";

interface RetryOptions<T> {
  readonly timeoutMs: number;
  /** The pause between attempts. Default: 100. */
  readonly pauseMs?: number;
  /** Whether a result is final. Default: every result is. */
  readonly isDone?: (result: T) => boolean;
  /** Whether another attempt may succeed after an error. Default: every error is final. */
  readonly isRetryable?: (error: unknown) => boolean;
}

/** Retries `attempt` until its result or error is final, or the timeout expires. Settles like the last attempt. */
export async function retryUntil<T>(
  attempt: () => T | Promise<T>,
  { timeoutMs, pauseMs = 100, isDone, isRetryable }: RetryOptions<T>,
): Promise<T> {
  const lastStartMs = performance.now() + timeoutMs - pauseMs;
  for (; ; await sleep(pauseMs)) {
    try {
      const result = await attempt();
      if (isDone?.(result) !== false || performance.now() >= lastStartMs) {
        return result;
      }
    } catch (error) {
      if (isRetryable?.(error) !== true || performance.now() >= lastStartMs) {
        throw error;
      }
    }
  }
}
