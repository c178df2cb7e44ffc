/** A line that differs between two texts. */
export interface LineChange {
  readonly kind: "removed" | "added";
  /** The line number, counted from 1: in the old text for a removed line, and in the new text for an added one. */
  readonly line: number;
  /** The line without its line feed. A carriage return remains. */
  readonly text: string;
}

/** The search takes memory in proportion to the square of this number. */
const MAX_EDITS = 1000;

/**
 * Returns every line that differs, in text order. If more than 1000 lines differ, the result has all lines from the
 * first difference to the last.
 */
export function diffLines(before: string, after: string): LineChange[] {
  const [old, next] = [before.split("\n"), after.split("\n")];
  const removed = (at: number): LineChange => ({
    kind: "removed",
    line: at + 1,
    text: old[at] ?? "",
  });
  const added = (at: number): LineChange => ({ kind: "added", line: at + 1, text: next[at] ?? "" });

  // Myers' algorithm. After each number of edits, `reach` has the furthest index in `old` for each diagonal x - y.
  const rounds: Int32Array[] = [];
  const reach = (edits: number, diagonal: number): number =>
    rounds[edits]?.[diagonal + edits] ?? -1;
  const isAddition = (edits: number, diagonal: number): boolean =>
    reach(edits - 1, diagonal - 1) < reach(edits - 1, diagonal + 1);
  let last = 0;
  for (; last <= MAX_EDITS; last++) {
    const round = new Int32Array(2 * last + 1);
    for (let diagonal = -last; diagonal <= last; diagonal += 2) {
      let x = Math.max(reach(last - 1, diagonal + 1), reach(last - 1, diagonal - 1) + 1);
      while (x < old.length && old[x] === next[x - diagonal]) {
        x++;
      }
      round[diagonal + last] = x;
    }
    rounds.push(round);
    if (reach(last, old.length - next.length) >= old.length) {
      break;
    }
  }

  if (last > MAX_EDITS) {
    const start = reach(0, 0);
    let [oldEnd, nextEnd] = [old.length, next.length];
    while (Math.min(oldEnd, nextEnd) > start && old[oldEnd - 1] === next[nextEnd - 1]) {
      oldEnd--;
      nextEnd--;
    }
    return [
      ...Array.from({ length: oldEnd - start }, (_, i) => removed(start + i)),
      ...Array.from({ length: nextEnd - start }, (_, i) => added(start + i)),
    ];
  }
  const changes: LineChange[] = [];
  for (let edits = last, diagonal = old.length - next.length; edits > 0; edits--) {
    const isAdded = isAddition(edits, diagonal);
    diagonal += isAdded ? 1 : -1;
    const x = reach(edits - 1, diagonal);
    changes.push(isAdded ? added(x - diagonal) : removed(x));
  }
  return changes.toReversed();
}
