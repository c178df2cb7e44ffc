import { useState } from "preact/hooks";
import { countText } from "../ui/count-text.ts";

interface ComparisonProps {
  readonly before: string;
  readonly after: string;
}

/** More would slow down the page. */
const MOST_LINES = 200;
const SIGNS = { same: " ", removed: "-", added: "+" } as const;

/** Shows a line diff of two strings. */
export function Comparison({ before, after }: ComparisonProps) {
  const lines = compareLines(before, after);
  const [limit, setLimit] = useState(MOST_LINES);
  const rest = lines.length - limit;
  return (
    <pre class="compared">
      {lines.slice(0, limit).map(({ kind, text }, at) => (
        <span key={at} class={kind}>
          {`${SIGNS[kind]} ${text}\n`}
        </span>
      ))}
      {rest > 0 ? (
        <button type="button" onClick={() => setLimit(Infinity)}>
          Show {countText(rest, "more line")}
        </button>
      ) : null}
    </pre>
  );
}

interface ComparedLine {
  readonly kind: "same" | "removed" | "added";
  readonly text: string;
}

/** Context lines around a change. */
const CONTEXT = 3;

/** Treats everything between the common first and last lines as changed. */
function compareLines(before: string, after: string): ComparedLine[] {
  const [old, now] = [linesOf(before), linesOf(after)];
  const most = Math.min(old.length, now.length);
  let start = 0;
  while (start < most && old[start] === now[start]) {
    start++;
  }
  let end = 0;
  while (end < most - start && old.at(-1 - end) === now.at(-1 - end)) {
    end++;
  }
  const lines = (kind: ComparedLine["kind"], texts: readonly string[]): ComparedLine[] =>
    texts.map((text) => ({ kind, text }));
  return [
    ...lines("same", old.slice(Math.max(0, start - CONTEXT), start)),
    ...lines("removed", old.slice(start, old.length - end)),
    ...lines("added", now.slice(start, now.length - end)),
    ...lines("same", old.slice(old.length - end, old.length - end + CONTEXT)),
  ];
}

function linesOf(text: string): string[] {
  return text === "" ? [] : text.split("\n");
}
