import { crc32c } from "@dt/codec/internal";
import { readDueMs } from "../../batch/job-headers.ts";
import {
  BATCH_HEADER_BYTES,
  BatchField,
  codecOf,
  maxTimestamp,
  readInt64,
  recordCount,
  writeInt64,
} from "../../batch/layout.ts";
import { LZ4_ID, verifyLz4 } from "../../batch/read-lz4.ts";
import type { RecordCursor } from "../../batch/record-cursor.ts";
import type { Slices } from "../../batch/slices.ts";
import { MAX_AHEAD_MS } from "../../batch/timestamp.ts";
import { walkRecords } from "../../batch/walk-records.ts";
import type { RejectionCode } from "../../rejection.ts";
import { scanRecords } from "../unpack.ts";

/**
 * Validates the records of a compressed batch that has passed `checkBatch`. Resolves with a rejection code, or with the latest
 * due time of its delayed jobs, 0 for none. Corrects the batch's max timestamp in place, because seeking by time relies on it.
 */
export async function checkPacked(
  batch: Buffer,
  needsKeys: boolean = false,
  nowMs: number = Date.now(),
): Promise<RejectionCode | number> {
  let maxDelta = -Infinity;
  let dueMs = 0;
  let lacksKey = false;
  const visit = (cursor: RecordCursor): void => {
    maxDelta = Math.max(maxDelta, cursor.timestampDelta);
    lacksKey ||= cursor.keyStart < 0;
    dueMs = Math.max(dueMs, readDueMs(cursor));
  };
  const rejection = await scanRecords(batch, (records) => checkRecords(batch, records, visit));
  const latestMs = readInt64(batch, BatchField.baseTimestamp) + maxDelta;
  if (rejection !== null || latestMs < 0) {
    return rejection ?? "DT_MQ_BATCH_MALFORMED";
  }
  if (needsKeys && lacksKey) {
    return "DT_MQ_KEY_REQUIRED";
  }
  if (isTooFarAhead(latestMs, nowMs)) {
    return "DT_MQ_TIMESTAMP_AHEAD";
  }
  if (latestMs !== maxTimestamp(batch, 0)) {
    writeInt64(batch, BatchField.maxTimestamp, latestMs);
    batch.writeUInt32BE(crc32c(batch, BatchField.attributes, batch.length), BatchField.crc);
  }
  return dueMs > nowMs ? dueMs : 0;
}

/** The local clock may also vouch for a timestamp, because a group of two follows the earlier clock, which may be the wrong one. */
export function isTooFarAhead(timestampMs: number, nowMs: number): boolean {
  return timestampMs > nowMs + MAX_AHEAD_MS && timestampMs > Date.now() + MAX_AHEAD_MS;
}

function* checkRecords(
  batch: Buffer,
  records: Buffer,
  visit: (cursor: RecordCursor) => void,
): Slices<RejectionCode | null> {
  const packed = batch.subarray(BATCH_HEADER_BYTES);
  if (codecOf(batch, 0) === LZ4_ID && !(yield* verifyLz4(packed, records))) {
    return "DT_MQ_BATCH_MALFORMED";
  }
  return yield* walkRecords(records, recordCount(batch, 0), visit);
}
