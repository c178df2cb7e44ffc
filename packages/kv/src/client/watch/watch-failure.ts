import { KvError } from "../../errors.ts";
import { Rejection, rejectionCode, rejectionFromWire } from "../../rejection.ts";
import { rejectionReason } from "../../rejection-reason.ts";

/** Why the server has ended a watch. `rejection` is as on the wire. */
export function watchFailure(rejection: number, key: string, oldestRevision: number): KvError {
  const value = rejectionFromWire(rejection);
  const fault = { code: rejectionCode(value), reason: rejectionReason(value), key };
  return new KvError(value === Rejection.compacted ? { ...fault, oldestRevision } : fault);
}

/** The watch has fallen behind the history that is kept. */
export function isCompacted(error: Error): boolean {
  return error instanceof KvError && error.code === rejectionCode(Rejection.compacted);
}
