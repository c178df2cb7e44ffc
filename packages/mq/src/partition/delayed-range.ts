import { ByteReader, ByteWriter } from "@dt/codec";

/** Delayed jobs that are close together in the log. Their due times stay in the log, and only the earliest is stored. */
export interface DelayedRange {
  /** No job of the range is due before this time. */
  readonly dueMs: number;
  readonly count: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** `gap · length` for each run of consecutive offsets, as varints. A string is the smallest container of a few bytes. */
  readonly runs: string;
}

/** `offsets` must be ascending. Returns null if there are none. */
export function packRange(offsets: readonly number[], dueMs: number): DelayedRange | null {
  const [firstOffset] = offsets;
  if (firstOffset === undefined) {
    return null;
  }
  const out = new ByteWriter(64);
  let end = firstOffset;
  for (let at = 0; at < offsets.length;) {
    const start = offsets[at] as number;
    out.varint(start - end);
    for (end = start; offsets[at] === end; end++) {
      at++;
    }
    out.varint(end - start);
  }
  const runs = out.buf.toString("latin1", 0, out.pos);
  return { dueMs, count: offsets.length, firstOffset, lastOffset: end - 1, runs };
}

export function offsetsOf({ firstOffset, runs }: DelayedRange): number[] {
  const input = new ByteReader().attach(Buffer.from(runs, "latin1"), 0, runs.length);
  const offsets: number[] = [];
  for (let offset = firstOffset; input.remaining > 0;) {
    offset += input.varint();
    for (let left = input.varint(); left > 0; left--) {
      offsets.push(offset++);
    }
  }
  return offsets;
}

/** Drops the jobs before `startOffset`. Returns null if none is left. */
export function trimRange(range: DelayedRange, startOffset: number): DelayedRange | null {
  return range.firstOffset >= startOffset
    ? range
    : packRange(
        offsetsOf(range).filter((offset) => offset >= startOffset),
        range.dueMs,
      );
}

/** For each range `id · count`, and unless the count is 0, `due · first offset · last - first · runs`. */
export function writeRanges(
  out: ByteWriter,
  ranges: ReadonlyMap<number, DelayedRange | null>,
): void {
  out.varint(ranges.size);
  for (const [id, range] of ranges) {
    out.varint(id);
    out.varint(range?.count ?? 0);
    if (range !== null) {
      out.varint(range.dueMs);
      out.varint(range.firstOffset);
      out.varint(range.lastOffset - range.firstOffset);
      out.varint(range.runs.length);
      out.bytes(Buffer.from(range.runs, "latin1"));
    }
  }
}

export function readRanges(input: ByteReader): Map<number, DelayedRange | null> {
  const ranges = new Map<number, DelayedRange | null>();
  for (let left = input.varint(); left > 0; left--) {
    const id = input.varint();
    const count = input.varint();
    if (count === 0) {
      ranges.set(id, null);
    } else {
      const dueMs = input.varint();
      const firstOffset = input.varint();
      const lastOffset = firstOffset + input.varint();
      const runs = input.view(input.varint()).toString("latin1");
      ranges.set(id, { dueMs, count, firstOffset, lastOffset, runs });
    }
  }
  return ranges;
}
