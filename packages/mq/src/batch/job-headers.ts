import { hash } from "node:crypto";
import { BATCH_HEADER_BYTES } from "./layout.ts";
import { readHeaders, RecordCursor } from "./record-cursor.ts";

/** Message headers that work queues interpret. Other consumers see them as ordinary headers. */
export const JobHeader = {
  /** The earliest delivery time, in milliseconds since the epoch. */
  deliverAt: "deliver-at",
  /** A queue can be restricted to messages with certain tags. */
  tag: "tag",
  /** A message is skipped if its id was seen recently. */
  id: "message-id",
  /** Identifies one failure. Two messages are duplicates only if this header is equal too. */
  deadLetterId: "dead-letter-id",
} as const;

export interface JobHeaders {
  /** When the message was sent. */
  readonly timestampMs: number;
  /** 0 if the job can be delivered immediately. */
  readonly dueMs: number;
  readonly tag: string | null;
  /** A fixed-length hash of the message id, or null if there is no id. */
  readonly idHash: string | null;
}

export const NO_JOB_HEADERS: JobHeaders = { timestampMs: 0, dueMs: 0, tag: null, idHash: null };

/** Reads the job headers of the cursor's current record. Invalid values are ignored. */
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
