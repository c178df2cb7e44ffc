import { KvError } from "../../errors.ts";
import { Rejection, rejectionCode, rejectionFromWire } from "../../rejection.ts";
import { rejectionReason } from "../../rejection-reason.ts";

/** Builds the error for a watch that the server ended. `rejection` is the wire value. */
export function watchFailure(
  rejection: number,
  key: string,
  oldestRevision: number,
  reason?: string,
): KvError {
  const value = rejectionFromWire(rejection);
  const fault = { code: rejectionCode(value), reason: reason ?? rejectionReason(value), key };
  return new KvError(value === Rejection.compacted ? { ...fault, oldestRevision } : fault);
}

/** Whether the watch cannot resume from the retained history. */
export function isCompacted(error: Error): boolean {
  return error instanceof KvError && error.code === rejectionCode(Rejection.compacted);
}
