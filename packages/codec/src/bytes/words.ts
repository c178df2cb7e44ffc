// Hot path: per field. Bench: dt bench load rounds.
// Buffer's methods validate their arguments and are often not inlined, so V8 allocates the numbers that they pass.
// The callers of these functions must check the bounds. All values are big-endian.

export function readInt32(buf: Uint8Array, pos: number): number {
  return (buf[pos]! << 24) | (buf[pos + 1]! << 16) | (buf[pos + 2]! << 8) | buf[pos + 3]!;
}

/** Writes the low 32 bits of a signed or unsigned integer. */
export function writeInt32(buf: Uint8Array, pos: number, value: number): void {
  buf[pos] = value >>> 24;
  buf[pos + 1] = value >>> 16;
  buf[pos + 2] = value >>> 8;
  buf[pos + 3] = value;
}
