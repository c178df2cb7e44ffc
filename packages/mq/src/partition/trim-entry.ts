import { readUint64, writeUint64 } from "@dt/codec/internal";
import type { OffsetIndexEntry } from "./offset-index.ts";

/**
 * A trim entry is `u64 start offset`, and versions up to 0.4.0 ignore the rest. At this size, a checkpoint step follows.
 * It changes no replicated state, so it needs no feature level.
 */
export const STEP_TRIM_BYTES = 9;
/** At this size, the index entry of the first retained batch follows. It requires feature level 5. */
export const INDEXED_TRIM_BYTES = 40;

/** At this size, the offset for `withUncommitted` follows. It requires feature level 6. */
export const UNCOMMITTED_TRIM_BYTES = 16;

const FIELDS = ["offset", "index", "bytes", "stampMs"] as const;

export function encodeTrim(offset: number, first: OffsetIndexEntry | null): Buffer {
  return encode([offset, ...(first === null ? [] : FIELDS.map((field) => first[field]))]);
}

export function encodeUncommitted(offset: number): Buffer {
  return encode([0, offset]);
}

function encode(values: readonly number[]): Buffer {
  const payload = Buffer.alloc(8 * values.length);
  values.forEach((value, at) => writeUint64(payload, 8 * at, value));
  return payload;
}

/** Reads the index entry of the trim at `start`. No earlier message remains, so it has no timestamp. */
export function readFirstRetained(buf: Buffer, start: number): OffsetIndexEntry {
  const [offset = 0, index = 0, bytes = 0, stampMs = 0] = FIELDS.map((_, at) =>
    readUint64(buf, start + 8 + 8 * at),
  );
  return { offset, index, bytes, timestampMs: -1, stampMs };
}
