import { KvError } from "../../errors.ts";
import { Refusal, refusalCode, refusalFromWire } from "../../rejection.ts";
import { refusalReason } from "../../rejection-reason.ts";

/** Why the server has ended a watch. `refusal` is as on the wire. */
export function watchFailure(refusal: number, key: string, oldestRevision: number): KvError {
  const value = refusalFromWire(refusal);
  const fault = { code: refusalCode(value), reason: refusalReason(value), key };
  return new KvError(value === Refusal.compacted ? { ...fault, oldestRevision } : fault);
}

/** The watch has fallen behind the history that is kept. */
export function isCompacted(error: Error): boolean {
  return error instanceof KvError && error.code === refusalCode(Refusal.compacted);
}
