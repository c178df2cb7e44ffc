// Hot path: per message. Most lists of a round have at most two items.

/** The one empty list. It is not frozen, because V8 iterates over a frozen array with allocations. */
export const NONE: readonly never[] = [];

/** Returns an empty list that has room for one item. The first `push` to `[]` reserves 17 slots. */
export function roomForOne<T>(): T[] {
  const list = [NONE as T];
  list.pop();
  return list;
}

/** Adds an item to a list, or starts one. A literal has the exact size, while `push` on a full array reserves 16 more slots. */
export function added<T>(list: T[] | null, item: T): T[] {
  if (list === null) {
    return [item];
  }
  if (list.length === 1) {
    return [list[0] as T, item];
  }
  list.push(item);
  return list;
}
