import { routeOf, type Page } from "./tree.ts";

interface KeyListProps {
  readonly directory: string;
  readonly entries: Page["entries"];
}

/** Lists keys by their names relative to a directory. */
export function KeyList({ directory, entries }: KeyListProps) {
  return (
    <ul class="keys">
      {entries.map(({ key, kind }) => (
        <li key={key}>
          <a href={routeOf(key)}>
            <bdi>{nameWithin(directory, key)}</bdi>
            {kind === "directory" ? "/" : ""}
          </a>
        </li>
      ))}
    </ul>
  );
}

export function nameWithin(directory: string, key: string): string {
  return directory === "" ? key : key.slice(directory.length + 1);
}
