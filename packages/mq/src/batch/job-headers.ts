import { hash } from "node:crypto";
import { BATCH_HEADER_BYTES } from "./layout.ts";
import { readHeaders, RecordCursor } from "./record-cursor.ts";

/** Message headers that work queues interpret. Other consumers see them as ordinary headers. */
export const JobHeader = {
  /** The earliest delivery time, in milliseconds since the epoch. */
  deliverAt: "deliver-at",
  /** `raft group/queue`: the other queues of that partition skip the message. A copy in another partition is unaffected. */
  deliverTo: "deliver-to",
  /** A queue can be restricted to messages with certain tags. */
  tag: "tag",
  /** A message is skipped if its id was seen recently. An empty value is no id. */
  id: "message-id",
  /** Identifies one failure. Two messages are duplicates only if this header is equal too. */
  deadLetterId: "dead-letter-id",
  /** One of `PRIORITIES`. */
  priority: "dt-priority",
  /** One of `UNIQUE_POLICIES`: the id is unique while the job is unfinished, instead of for an hour. */
  unique: "dt-unique",
  /** If it is present, the worker stores the job's result. */
  keepResult: "dt-keep-result",
  /** The job's `AttemptOptions` as JSON, which the worker reads. */
  attempts: "dt-attempts",
} as const;

/** Only a message in a dead-letter topic has this header. */
export const DEAD_LETTER_FROM = "dead-letter-from";

export const UNIQUE_POLICIES = ["ignore", "replace", "debounce"] as const;
type UniquePolicy = (typeof UNIQUE_POLICIES)[number];

/** Ascending. */
export const PRIORITIES = ["low", "normal", "high", "urgent"] as const;

/** A waiting job starts before all waiting jobs of a lower priority in its partition. */
export type JobPriority = (typeof PRIORITIES)[number];

/** Returns undefined for an invalid header value. */
export function priorityOf(header: Buffer | null | undefined): JobPriority | undefined {
  const name = header?.toString();
  return PRIORITIES.find((priority) => priority === name);
}

export interface JobHeaders {
  /** When the message was sent. */
  readonly timestampMs: number;
  /** 0 if the job can be delivered immediately. */
  readonly dueMs: number;
  readonly tag: string | null;
  readonly deliverTo?: string | undefined;
  /** A fixed-length hash of the message id, or null if there is no id. */
  readonly idHash: string | null;
  readonly priority?: JobPriority | undefined;
  /** Set only for a message with an id. A dead letter and its retry are never unique. */
  readonly unique?: UniquePolicy | undefined;
  /** For a dead debounced job that was sent back, the `idHash` of its other versions. */
  readonly retryOf?: string | undefined;
}

export const NO_JOB_HEADERS: JobHeaders = { timestampMs: 0, dueMs: 0, tag: null, idHash: null };

/** Longer header values are ignored, because decoding or hashing them would block the broker. */
const MAX_VALUE_BYTES = 64 << 10;
const DELIVER_AT = Buffer.from(JobHeader.deliverAt);
const ID = Buffer.from(JobHeader.id);
/** The headers that `readJobHeaders` reads. */
const NAMES = (
  ["deliverAt", "deliverTo", "tag", "id", "deadLetterId", "priority", "unique"] as const
)
  .map((name) => Buffer.from(JobHeader[name]))
  .concat(Buffer.from(DEAD_LETTER_FROM));

function isName(buf: Buffer, start: number, end: number, name: Buffer): boolean {
  let isSame = end - start === name.length;
  for (let at = 0; isSame && at < name.length; at++) {
    isSame = buf[start + at] === name[at];
  }
  return isSame;
}

/** Returns the last value of a header of the cursor's current record, or null. */
function headerOf({ buf, headersStart, headerCount }: RecordCursor, name: Buffer): Buffer | null {
  let from = -1;
  let to = -1;
  readHeaders(buf, headersStart, headerCount, (keyStart, keyEnd, start, end) => {
    if (isName(buf, keyStart, keyEnd, name)) {
      from = Math.max(0, start);
      to = Math.max(0, end);
    }
  });
  return from < 0 || to - from > MAX_VALUE_BYTES ? null : buf.subarray(from, to);
}

/** The due time of the cursor's current record, or 0 if it has none. */
export function readDueMs(cursor: RecordCursor): number {
  return cursor.headerCount === 0 ? 0 : dueMsOf(headerOf(cursor, DELIVER_AT));
}

function dueMsOf(header: Buffer | null | undefined): number {
  const ms = Number(header?.toString());
  return Number.isSafeInteger(ms) && ms > 0 ? ms : 0;
}

/** The id of the cursor's current record, or null if it has none. */
export function readJobId(cursor: RecordCursor): Buffer | null {
  return headerOf(cursor, ID);
}

/** Reads the job headers of the cursor's current record. Invalid values are ignored. */
export function readJobHeaders(cursor: RecordCursor, baseTimestamp: number): JobHeaders {
  const { buf, headersStart, headerCount, timestampDelta } = cursor;
  if (headerCount === 0) {
    return NO_JOB_HEADERS;
  }
  const values: (Buffer | undefined)[] = [];
  readHeaders(buf, headersStart, headerCount, (keyStart, keyEnd, start, end) => {
    for (let at = 0; at < NAMES.length; at++) {
      if (isName(buf, keyStart, keyEnd, NAMES[at] as Buffer)) {
        values[at] = end - start > MAX_VALUE_BYTES ? undefined : buf.subarray(start, end);
      }
    }
  });
  const [deliverAt, deliverTo, tag, givenId, deadLetterId, priority, unique, deadFrom] = values;
  const id = givenId?.length === 0 ? undefined : givenId;
  let idHash = id === undefined ? null : hashOf(id);
  let retryOf: string | undefined;
  if (idHash !== null && deadLetterId !== undefined) {
    retryOf = deadFrom === undefined && unique?.toString() === "debounce" ? idHash : undefined;
    idHash = hashOf(Buffer.concat([Buffer.from(idHash), deadLetterId]));
  }
  const timestampMs = Math.min(
    Math.max(0, baseTimestamp + timestampDelta),
    Number.MAX_SAFE_INTEGER,
  );
  const policy = id === undefined || deadLetterId !== undefined ? undefined : unique?.toString();
  return {
    timestampMs,
    dueMs: dueMsOf(deliverAt),
    tag: tag?.toString() ?? null,
    deliverTo: deliverTo?.toString(),
    idHash,
    priority: priority && priorityOf(priority),
    unique: policy === undefined ? undefined : UNIQUE_POLICIES.find((each) => each === policy),
    retryOf,
  };
}

function hashOf(id: Buffer): string {
  return hash("sha256", id, "base64url").slice(0, 22);
}

/** The latest due time of the jobs in the uncompressed batch in buf[start, end); 0 if all of them are due. */
export function latestDueMs(buf: Buffer, start: number, end: number, nowMs: number): number {
  if (!buf.subarray(start, end).includes(DELIVER_AT)) {
    return 0;
  }
  let dueMs = 0;
  const cursor = new RecordCursor();
  cursor.reset(buf, start + BATCH_HEADER_BYTES, end);
  while (cursor.next()) {
    dueMs = Math.max(dueMs, readDueMs(cursor));
  }
  return dueMs > nowMs ? dueMs : 0;
}
