import { errorCodeOf } from "@dt/codec/internal";
import type { Status } from "./wire/status.ts";

/** What the errors of all dt packages have in common. The error reference lists the codes. */
export interface DtError extends Error {
  readonly code: `DT_${string}`;
  /** False only if the operation was certainly not executed and never will be. */
  readonly mayHaveExecuted: boolean;
  /** The error code of the peer's response, if a peer rejected the call. */
  readonly remoteCode?: string | null;
  /** The status of the peer's response, if a peer rejected the call. */
  readonly status?: Status | null;
}

/**
 * Whether `error` is a coded error of any dt package. A `ServiceError` is the application's own, and does
 * not count.
 *
 * @remarks
 * Match on an error's `code`, not on its message. `isDtError(error)` recognizes the errors of every dt
 * library. Details such as `problems` are in `error.fault`. If a peer rejected the call, its code is in
 * `remoteCode`.
 *
 * If `mayHaveExecuted` is false, the call changed nothing and never will. Otherwise, check the state before
 * you retry a write.
 *
 * An unknown or invalid option is an error, usually with the library's `OPTIONS` code. A call that returns a
 * promise rejects. An option that is `undefined` counts as absent.
 */
export function isDtError(error: unknown): error is DtError {
  return (
    errorCodeOf(error).startsWith("DT_") && typeof (error as DtError).mayHaveExecuted === "boolean"
  );
}
