import { errorCode } from "../error-code.ts";
import { retryUntil } from "../retry-until.ts";

/** A cluster with nodes of an earlier version accepts cluster metadata only after its feature level has risen. */
const TOO_EARLY: ReadonlySet<string> = new Set(["DT_KV_UNKNOWN_COMMAND", "DT_RAFT_ENTRY_UNKNOWN"]);

/** Retries a write to the cluster metadata until the cluster supports such writes, or the timeout expires. `isRetryable` selects further errors. */
export function whenSupported<T>(
  timeoutMs: number,
  write: () => Promise<T>,
  isRetryable?: (error: unknown) => boolean,
): Promise<T> {
  return retryUntil(write, {
    timeoutMs,
    isRetryable: (error) => TOO_EARLY.has(errorCode(error)) || isRetryable?.(error) === true,
  });
}
