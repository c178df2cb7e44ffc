import { hash } from "node:crypto";
import { BATCH_HEADER_BYTES } from "./layout.ts";
import { readHeaders, RecordCursor } from "./record-cursor.ts";

/** Headers of a message that a work queue goes by. Others read them as any other header. */
export const JobHeader = {
  /** Milliseconds since the epoch: no worker gets it before. */
  deliverAt: "deliver-at",
  /** A queue may take those with some tags alone. */
  tag: "tag",
  /** A message whose id was there lately is passed over. */
  id: "message-id",
  /** Identifies one failure. Two messages are duplicates only if this header is equal too. */
  deadLetterId: "dead-letter-id",
} as const;

export interface JobHeaders {
  /** When the message was sent. */
  readonly timestampMs: number;
  /** 0 when it may be given out at once. */
  readonly dueMs: number;
  readonly tag: string | null;
  /** Short, whatever the id is; null without one. */
  readonly idHash: string | null;
}

export const NO_JOB_HEADERS: JobHeaders = { timestampMs: 0, dueMs: 0, tag: null, idHash: null };

/** Of the record that the cursor stopped at, in a batch with this time. What makes no sense is passed over. */
export function readJobHeaders(cursor: RecordCursor, baseTimestamp: number): JobHeaders {
  const { buf, headersStart, headerCount, timestampDelta } = cursor;
  if (headerCount === 0) {
    return NO_JOB_HEADERS;
  }
  let dueMs = 0;
  let tag: string | null = null;
  let idHash: string | null = null;
  let deadLetterId: Buffer | null = null;
  readHeaders(buf, headersStart, headerCount, (keyStart, keyEnd, start, end) => {
    const value = buf.subarray(Math.max(0, start), Math.max(0, end));
    switch (buf.toString("utf8", keyStart, keyEnd)) {
      case JobHeader.deliverAt: {
        const ms = Number(value.toString());
        dueMs = Number.isSafeInteger(ms) && ms > 0 ? ms : 0;
        break;
      }
      case JobHeader.tag:
        tag = value.toString();
        break;
      case JobHeader.id:
        idHash = hashOf(value);
        break;
      case JobHeader.deadLetterId:
        deadLetterId = value;
    }
  });
  if (idHash !== null && deadLetterId !== null) {
    idHash = hashOf(Buffer.concat([Buffer.from(idHash), deadLetterId]));
  }
  const timestampMs = Math.min(
    Math.max(0, baseTimestamp + timestampDelta),
    Number.MAX_SAFE_INTEGER,
  );
  return { timestampMs, dueMs, tag, idHash };
}

function hashOf(id: Buffer): string {
  return hash("sha256", id, "base64url").slice(0, 22);
}

const DELIVER_AT = Buffer.from(JobHeader.deliverAt);

/** The latest due time of the jobs in the uncompressed batch in buf[start, end); 0 if all of them are due. */
export function latestDueMs(buf: Buffer, start: number, end: number): number {
  if (!buf.subarray(start, end).includes(DELIVER_AT)) {
    return 0;
  }
  let dueMs = 0;
  const cursor = new RecordCursor();
  cursor.reset(buf, start + BATCH_HEADER_BYTES, end);
  while (cursor.next()) {
    dueMs = Math.max(dueMs, readJobHeaders(cursor, 0).dueMs);
  }
  return dueMs > Date.now() ? dueMs : 0;
}
