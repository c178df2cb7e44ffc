import type { RejectionCode } from "../rejection.ts";
import { MAX_HEADERS, RecordCursor } from "./record-cursor.ts";
import { SLICE_BYTES, type Slices } from "./slices.ts";

/**
 * Calls `visit` for each record and its position in the batch, until it returns true. Returns a rejection
 * code if a record is malformed or the batch does not have `count` records.
 */
export function* walkRecords(
  records: Buffer,
  count: number,
  visit: (cursor: RecordCursor, at: number) => boolean | void,
): Slices<RejectionCode | null> {
  const cursor = new RecordCursor(MAX_HEADERS);
  cursor.reset(records, 0, records.length);
  let found = 0;
  let pauseAt = SLICE_BYTES;
  while (cursor.next()) {
    if (found === count || cursor.offsetDelta !== found) {
      return "DT_MQ_BATCH_COUNT";
    }
    if (visit(cursor, found++) === true) {
      return null;
    }
    if (cursor.nextAt >= pauseAt) {
      pauseAt = cursor.nextAt + SLICE_BYTES;
      yield;
    }
  }
  if (cursor.isTorn) {
    return "DT_MQ_BATCH_MALFORMED";
  }
  return found === count ? null : "DT_MQ_BATCH_COUNT";
}
