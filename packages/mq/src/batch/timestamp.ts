import { MqError } from "../errors.ts";
import { rejectionReason } from "../rejection.ts";

/** How far a producer's clock may be ahead. */
export const MAX_AHEAD_MS = 3_600_000;

/**
 * Throws DT_MQ_TIMESTAMP_AHEAD or DT_MQ_OPTIONS. Otherwise the partition would reject the whole
 * batch, including valid messages.
 */
export function checkTimestamp(timestampMs: number, nowMs: number): void {
  if (!Number.isSafeInteger(timestampMs) || timestampMs < 0) {
    const problem = `timestampMs: ${timestampMs} is not a non-negative integer of milliseconds since the epoch`;
    throw new MqError({ code: "DT_MQ_OPTIONS", problems: [problem] });
  }
  if (timestampMs > nowMs + MAX_AHEAD_MS) {
    const code = "DT_MQ_TIMESTAMP_AHEAD";
    throw new MqError({ code, reason: rejectionReason(code) });
  }
}
