/** Up to this length, a loop is faster than a native copy. */
const SHORT_BYTES = 64;

/** The data decompresses to more bytes than the caller allows. It has the code that `node:zlib` uses for this. */
export class OutputLimitError extends RangeError {
  readonly code = "ERR_BUFFER_TOO_LARGE" as const;

  constructor(maxBytes: number) {
    super(`decompressed data exceeds ${maxBytes} bytes`);
  }
}

/** Copies `count` bytes from `distance` bytes before `pos`. The ranges may overlap. Returns the new end position. */
export function copyBack(out: Buffer, pos: number, distance: number, count: number): number {
  const end = pos + count;
  if (distance < 1 || distance > pos || end > out.length) {
    throw new RangeError("back-reference points outside the decompressed data");
  }
  if (count <= SHORT_BYTES) {
    for (let at = pos; at < end; at++) {
      out[at] = out[at - distance] as number;
    }
  } else {
    // Each copy doubles the repeated pattern.
    for (let at = pos; at < end;) {
      at += out.copy(out, at, pos - distance, Math.min(at, pos - distance + end - at));
    }
  }
  return end;
}

/** Copies literal bytes. Returns the new end position. */
export function copyPlain(
  out: Buffer,
  pos: number,
  bytes: Buffer,
  start: number,
  count: number,
): number {
  if (start + count > bytes.length || pos + count > out.length) {
    throw new RangeError("compressed data is truncated");
  }
  if (count > SHORT_BYTES) {
    return pos + bytes.copy(out, pos, start, start + count);
  }
  for (let at = 0; at < count; at++) {
    out[pos + at] = bytes[start + at] as number;
  }
  return pos + count;
}
