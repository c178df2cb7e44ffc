import type { Difference } from "../api/responses.ts";
import { ShownValue } from "../ui/shown-value.tsx";

interface DifferenceTableProps {
  readonly differences: readonly Difference[];
  /** Release numbers, or 0 for none. */
  readonly from: number;
  readonly to: number;
}

/** Shows the differences between two releases side by side, and those of multi-line values by line. */
export function DifferenceTable({ differences, from, to }: DifferenceTableProps) {
  if (differences.length === 0) {
    return <p>The settings are identical.</p>;
  }
  return (
    <table class="differences">
      <thead>
        <tr>
          <th>Key</th>
          <th>{from === 0 ? "Before" : `Release ${from}`}</th>
          <th>{to === 0 ? "After" : `Release ${to}`}</th>
        </tr>
      </thead>
      <tbody>
        {differences.map(({ key, before, after, lines }) => (
          <tr key={key}>
            <td>{key}</td>
            {lines === undefined ? (
              <>
                <td class={before === undefined ? "" : "removed"}>
                  <ShownValue value={before} />
                </td>
                <td class={after === undefined ? "" : "added"}>
                  <ShownValue value={after} />
                </td>
              </>
            ) : (
              <td colSpan={2} class="lines">
                {lines.map(({ kind, line, text }) => (
                  <code key={kind + line} class={kind}>
                    {`${kind === "added" ? "+" : "-"} ${line}: ${text.replaceAll("\r", "␍")}`}
                  </code>
                ))}
              </td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
