import type { JSX } from "preact";
import { useState } from "preact/hooks";

/** Returns the current page of a list and its controls. The list returns to its first page when `selection` changes. */
export function usePages<T>(
  items: readonly T[],
  size: number,
  noun: string,
  selection: string = "",
): [readonly T[], JSX.Element | null] {
  const [chosen, setChosen] = useState({ selection, page: 0 });
  const last = Math.max(0, Math.ceil(items.length / size) - 1);
  const page = chosen.selection === selection ? Math.min(chosen.page, last) : 0;
  const shown = items.slice(page * size, (page + 1) * size);
  const button = (label: string, to: number): JSX.Element => (
    <button
      type="button"
      aria-label={`${label} ${noun}`}
      disabled={to < 0 || to > last}
      onClick={() => setChosen({ selection, page: to })}
    >
      {label}
    </button>
  );
  const controls = (
    <p class="row pages">
      {button("Previous", page - 1)}
      {button("Next", page + 1)}
      <span class="quiet">
        {page * size + 1} to {page * size + shown.length} of {items.length} {noun}
      </span>
    </p>
  );
  return [shown, last === 0 ? null : controls];
}
