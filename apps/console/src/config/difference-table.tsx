import type { Difference, Shown } from "../api/responses.ts";

interface DifferenceTableProps {
  readonly differences: readonly Difference[];
  readonly before: string;
  readonly after: string;
}

/** Shows the differences between two sets of settings side by side. */
export function DifferenceTable({ differences, before, after }: DifferenceTableProps) {
  return (
    <div class="wide">
      <table class="differences">
        <thead>
          <tr>
            <th>Key</th>
            <th>{before}</th>
            <th>{after}</th>
          </tr>
        </thead>
        <tbody>
          {differences.map((each) => (
            <tr key={each.key}>
              <td>{each.key}</td>
              <td class={each.before === undefined ? "" : "removed"}>{textOf(each.before)}</td>
              <td class={each.after === undefined ? "" : "added"}>{textOf(each.after)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function textOf(value: Shown | undefined): string {
  if (value === undefined) {
    return "";
  }
  if (value === null) {
    return "(empty directory)";
  }
  return typeof value === "string" ? value : `${value.bytes} bytes`;
}
