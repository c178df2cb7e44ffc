/** A longer list of folders is cut. The filter finds the others. */
const MAX_FOLDERS = 40;

interface FoldersProps {
  readonly keys: readonly string[];
  /** The start of the shown keys, up to a separator. */
  readonly folder: string;
  readonly onChange: (folder: string) => void;
}

/** Narrows a long list of keys to one branch. A dot separates like a slash, as in the names of properties. */
export function Folders({ keys, folder, onChange }: FoldersProps) {
  const children = [
    ...Map.groupBy(keys, (key) => /^[^/.]*[/.]/u.exec(key.slice(folder.length))?.[0] ?? ""),
  ]
    .filter(([name, below]) => name !== "" && below.length > 1)
    .toSorted(([, a], [, b]) => b.length - a.length)
    .slice(0, MAX_FOLDERS)
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  const parts = folder.match(/[^/.]*[/.]/gu) ?? [];
  return (
    <nav class="folders" aria-label="Folders">
      {["", ...parts].map((part, at) => (
        <button
          key={at}
          type="button"
          class="crumb"
          aria-pressed={at === parts.length}
          onClick={() => onChange(parts.slice(0, at).join(""))}
        >
          {part || "All"}
        </button>
      ))}
      {children.map(([name, below]) => (
        <button key={name} type="button" onClick={() => onChange(folder + name)}>
          {name} <span class="quiet">{below.length}</span>
        </button>
      ))}
    </nav>
  );
}
