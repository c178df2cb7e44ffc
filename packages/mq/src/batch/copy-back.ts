/** Copies `count` bytes from `distance` bytes before `pos`. The ranges may overlap. Returns the new end position. */
export function copyBack(out: Buffer, pos: number, distance: number, count: number): number {
  const end = pos + count;
  if (distance < 1 || distance > pos || end > out.length) {
    throw new RangeError("back-reference points outside the decompressed data");
  }
  if (distance >= count) {
    out.copy(out, pos, pos - distance, pos - distance + count);
  } else {
    for (let at = pos; at < end; at++) {
      out[at] = out[at - distance] as number;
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
  return pos + bytes.copy(out, pos, start, start + count);
}
