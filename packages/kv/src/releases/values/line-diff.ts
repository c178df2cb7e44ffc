import { diffArrays } from "diff/lib/diff/array.js";

/** A line that differs between two texts. */
export interface LineChange {
  readonly kind: "removed" | "added";
  /** The line number, counted from 1: in the old text for a removed line, and in the new text for an added one. */
  readonly line: number;
  /** The line without its line feed. A carriage return remains. */
  readonly text: string;
}

/** The search takes time in proportion to the square of this number. */
const MAX_EDITS = 1000;

/**
 * Returns every line that differs, in text order. If more than 1000 lines differ, the result has all lines from the
 * first difference to the last.
 */
export function diffLines(before: string, after: string): LineChange[] {
  const [old, next] = [before.split("\n"), after.split("\n")];
  const parts = diffArrays(old, next, { maxEditLength: MAX_EDITS }) ?? outerParts(old, next);
  const lines = { removed: 1, added: 1 };
  return parts.flatMap(({ added, removed, value }) => {
    const kind = added ? "added" : "removed";
    const first = lines[kind];
    lines.removed += added ? 0 : value.length;
    lines.added += removed ? 0 : value.length;
    return added || removed ? value.map((text, i) => ({ kind, line: first + i, text })) : [];
  });
}

/** Treats everything between the common start and the common end as replaced. */
function outerParts(
  old: string[],
  next: string[],
): { added?: true; removed?: true; value: string[] }[] {
  const shorter = Math.min(old.length, next.length);
  let [start, end] = [0, 0];
  while (start < shorter && old[start] === next[start]) {
    start++;
  }
  while (start + end < shorter && old.at(-1 - end) === next.at(-1 - end)) {
    end++;
  }
  return [
    { value: old.slice(0, start) },
    { removed: true, value: old.slice(start, old.length - end) },
    { added: true, value: next.slice(start, next.length - end) },
  ];
}
