import { ChevronDown, ChevronRight } from "lucide-preact";

/** A folder shows this many of its largest subfolders. The filter finds the others. */
const MAX_FOLDERS = 200;

interface FoldersProps {
  readonly keys: readonly string[];
  /** The start of the shown keys, up to a separator. */
  readonly folder: string;
  readonly onChange: (folder: string) => void;
}

/** A tree that narrows a long list of keys to one branch. A dot separates like a slash, as in the names of properties. */
export function Folders({ keys, folder, onChange }: FoldersProps) {
  return (
    <nav class="folders" aria-label="Folders">
      <button type="button" aria-pressed={folder === ""} onClick={() => onChange("")}>
        All
      </button>
      <Branch keys={keys} parent="" folder={folder} onChange={onChange} />
    </nav>
  );
}

function Branch({ keys, parent, folder, onChange }: FoldersProps & { readonly parent: string }) {
  const children = [...Map.groupBy(keys, (key) => nameBelow(parent, key))]
    .filter(([name, below]) => name !== "" && below.length > 1)
    .toSorted(([, a], [, b]) => b.length - a.length)
    .slice(0, MAX_FOLDERS)
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  return (
    <ul>
      {children.map(([name, below]) => {
        const path = parent + name;
        const isOpen = folder.startsWith(path);
        return (
          <li key={name}>
            <button
              type="button"
              title={path}
              aria-pressed={folder === path}
              onClick={() => onChange(folder === path ? parent : path)}
            >
              {isOpen ? <ChevronDown /> : <ChevronRight />}
              <span class="excerpt">{name}</span> <span class="quiet end">{below.length}</span>
            </button>
            {isOpen ? (
              <Branch keys={below} parent={path} folder={folder} onChange={onChange} />
            ) : null}
          </li>
        );
      })}
    </ul>
  );
}

/** Returns the next folder of a key, or an empty string if there is none. */
function nameBelow(parent: string, key: string): string {
  return /^[^/.]*[/.]/u.exec(key.slice(parent.length))?.[0] ?? "";
}
