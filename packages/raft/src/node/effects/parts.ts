// An entry that is too large for the log is split into parts. A part, and the entry that follows the parts, start with `#seed number` and a newline.
const MARK = "#";
const MARK_BYTE = MARK.charCodeAt(0);

export function partHead(seed: string, number: number): Buffer {
  return Buffer.from(`${MARK}${seed} ${number}\n`);
}

/** Returns null unless the payload in buf[start, end) has such a line. */
export function readPartHead(
  buf: Buffer,
  start: number,
  end: number,
): { seed: string; number: number; bytes: Buffer } | null {
  if (buf[start] !== MARK_BYTE) {
    return null;
  }
  const lineEnd = buf.indexOf("\n", start);
  const [seed = "", number] = buf.toString("latin1", start + 1, lineEnd).split(" ");
  return { seed, number: Number(number), bytes: buf.subarray(lineEnd + 1, end) };
}

export function* partsOf(seed: string, payload: Buffer, partBytes: number): Generator<Buffer> {
  for (let at = 0; at < payload.length; at += partBytes) {
    yield Buffer.concat([partHead(seed, at / partBytes), payload.subarray(at, at + partBytes)]);
  }
}
