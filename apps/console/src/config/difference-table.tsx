import type { Difference } from "../api/responses.ts";
import { KeyName } from "../ui/key-name.tsx";
import { usePages } from "../ui/pages.tsx";
import { ShownValue } from "../ui/shown-value.tsx";

const PAGE_SIZE = 25;

interface DifferenceTableProps {
  readonly differences: readonly Difference[];
  /** Namespaces, or release numbers with 0 for none. */
  readonly from: number | string;
  readonly to: number | string;
}

/** Shows the differences between two releases side by side, and those of multi-line values by line. */
export function DifferenceTable({ differences, from, to }: DifferenceTableProps) {
  const [shown, pages] = usePages(differences, PAGE_SIZE, "differences");
  if (differences.length === 0) {
    return <p>The settings are identical.</p>;
  }
  return (
    <>
      <table class="differences">
        <thead>
          <tr>
            <th>Key</th>
            <th>{headingOf(from, "Before")}</th>
            <th>{headingOf(to, "After")}</th>
          </tr>
        </thead>
        <tbody>
          {shown.map(({ key, before, after, lines }) => (
            <tr key={key}>
              <td>
                <KeyName name={key} />
              </td>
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
      {pages}
    </>
  );
}

function headingOf(side: number | string, none: string): string {
  if (typeof side === "string") {
    return side;
  }
  return side === 0 ? none : `Release ${side}`;
}
