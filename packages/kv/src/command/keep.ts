import { ByteWriter, type ByteReader } from "@dt/codec";
import { Rejection } from "../rejection.ts";
import { MAX_HISTORY_BYTES, type HistoryLimits } from "../store/history/history-limits.ts";
import type { KeyRules } from "../store/key-rules.ts";
import { decodeReply } from "./reply.ts";
import { readRequest } from "./request-reader.ts";

const NAMES = ["revisions", "ageMs", "bytes"] as const;

/** The oldest retained revision and the current history limits. */
export interface KeptHistory extends HistoryLimits {
  /** The first revision whose changes can be read. */
  readonly oldestRevision: number;
}

/** `u64 revisions · u64 age in ms · u64 bytes` */
export function encodeLimits(writer: ByteWriter, limits: HistoryLimits): void {
  NAMES.forEach((name) => writer.u64(limits[name]));
}

export function readLimits(reader: ByteReader): HistoryLimits {
  return { revisions: reader.u64(), ageMs: reader.u64(), bytes: reader.u64() };
}

/** Per limit, in the same order: `u8 1 · u64`, or `u8 0` if the limit is unchanged. */
export function encodeKeep(writer: ByteWriter, change: Partial<HistoryLimits>): void {
  for (const name of NAMES) {
    const value = change[name];
    writer.u8(value === undefined ? 0 : 1);
    if (value !== undefined) {
      writer.u64(value);
    }
  }
}

export function readKeep(
  buf: Buffer,
  start: number,
  end: number,
  rules: KeyRules,
): Partial<HistoryLimits> | Rejection {
  return readRequest(buf, start, end, rules, (request) => {
    const { bytes: reader } = request;
    const change: Partial<HistoryLimits> = Object.fromEntries(
      NAMES.flatMap((name) => (reader.u8() === 0 ? [] : [[name, reader.u64()]])),
    );
    const { bytes = 0 } = change;
    return bytes > MAX_HISTORY_BYTES ? request.rejectRequest(Rejection.requestMalformed) : change;
  });
}

/** `u64 oldest revision`, then the limits (see `encodeLimits`). */
export function keptBytes({ oldestRevision, ...limits }: KeptHistory): Buffer {
  const writer = new ByteWriter();
  writer.u64(oldestRevision);
  encodeLimits(writer, limits);
  return writer.buf.subarray(0, writer.pos);
}

export function decodeKept(body: Buffer, start: number, end: number): KeptHistory {
  return decodeReply(body, start, end, (reader) => ({
    oldestRevision: reader.u64(),
    ...readLimits(reader),
  }));
}
