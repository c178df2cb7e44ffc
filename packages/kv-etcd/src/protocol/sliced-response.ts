import type { Plain } from "./messages.ts";

/** A slice ends after this many list items or bytes. */
const SLICE_ITEMS = 1000;
const SLICE_BYTES = 1 << 20;

/** Some fields of a response. A list that spans several slices continues in the next one. */
export interface Slice {
  readonly message: Plain;
  /** Produces the same message again, so that the sender does not have to keep it. */
  readonly again: () => Promise<Plain> | Plain;
}

/** A large response, which is built, encoded and sent in slices. */
export class SlicedResponse {
  readonly slices: AsyncIterable<Slice> | Iterable<Slice>;

  constructor(slices: AsyncIterable<Slice> | Iterable<Slice>) {
    this.slices = slices;
  }
}

export type EtcdResponse = Plain | SlicedResponse;

export function toSlice(build: () => Plain): Slice {
  return { message: build(), again: build };
}

/** A list field of a response, whose items are converted only when their slice is needed. */
export interface List<T> {
  readonly field: string;
  readonly items: readonly T[];
  /** The approximate encoded size of an item. */
  readonly sizeOf: (item: T) => number;
  readonly convert: (item: T) => unknown;
}

/** Returns a response with the fields of `head`, the list and `tail`. It is sliced if the list is long. */
export function withList<T>(head: Plain, list: List<T>, tail: Plain = {}): EtcdResponse {
  const { field, items, convert } = list;
  return endOfSlice(list, 0) === items.length
    ? { ...head, [field]: items.map(convert), ...tail }
    : new SlicedResponse(slicesOf(head, list, tail));
}

function* slicesOf<T>(head: Plain, list: List<T>, tail: Plain): Generator<Slice> {
  const { field, items, convert } = list;
  yield toSlice(() => head);
  for (let next = 0; next < items.length;) {
    const start = next;
    const end = endOfSlice(list, start);
    yield toSlice(() => ({ [field]: items.slice(start, end).map(convert) }));
    next = end;
  }
  yield toSlice(() => tail);
}

function endOfSlice<T>({ items, sizeOf }: List<T>, start: number): number {
  const last = Math.min(items.length, start + SLICE_ITEMS);
  let end = start;
  for (let bytes = 0; end < last && bytes < SLICE_BYTES; end++) {
    bytes += sizeOf(items[end] as T);
  }
  return end;
}
