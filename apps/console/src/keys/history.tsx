import { useState } from "preact/hooks";
import { ApiError } from "../api/client.ts";
import type { Entry } from "../api/responses.ts";
import { Notice } from "../ui/notice.tsx";
import { useTask } from "../hooks/use-task.ts";
import { Comparison } from "./comparison.tsx";
import { readKeyAt, readLastVersion, timeOf } from "./tree.ts";

interface HistoryProps {
  readonly name: string;
  /** The current version. Null if the key does not exist. */
  readonly entry: Entry | null;
  /** Starts an edit from an earlier text, or restores a binary value. Null if the key is read-only. */
  readonly onTake: ((version: Entry) => Promise<void>) | null;
  readonly isStale: boolean;
}

/** Versions loaded at a time. Each takes one request. */
const PAGE_SIZE = 5;

/** Shows a key's earlier values, as far back as the servers retain them. */
export function History({ name, entry, onTake, isStale }: HistoryProps) {
  /** Newest first. Empty until the user opens the history. */
  const [versions, setVersions] = useState<readonly Entry[]>([]);
  /** Why there are no older versions. */
  const [end, setEnd] = useState("");
  const { error, isBusy, run } = useTask();
  const add = (shown: readonly Entry[]): void =>
    run(async () => {
      const last = shown.at(-1) ?? entry ?? (await readLastVersion(name));
      if (last === null) {
        setEnd("No earlier value can be shown.");
        return;
      }
      const found = await versionsBefore(last, isStale);
      setVersions([...shown.slice(0, -1), last, ...found.entries]);
      setEnd(found.end);
    });
  const isOld = versions[0] !== undefined && versions[0].modRevision < (entry?.modRevision ?? 0);
  return (
    <details onToggle={() => (versions.length === 0 ? add([]) : undefined)}>
      <summary>History</summary>
      {isOld ? (
        <button type="button" disabled={isBusy} onClick={() => add([])}>
          Show newer versions
        </button>
      ) : null}
      <ol class="history">
        {versions.map((version, at) => (
          <li key={version.modRevision}>
            <p class="row">
              <span>
                {timeOf(version.updatedAt)}, revision {version.modRevision}
                {version.version === 1 ? ", created" : ""}
              </span>
              {onTake === null || version.modRevision === entry?.modRevision ? null : (
                <button type="button" disabled={isBusy} onClick={() => run(() => onTake(version))}>
                  {version.value === undefined ? "Restore this version" : "Edit this version"}
                </button>
              )}
            </p>
            <Step version={version} before={versions[at + 1] ?? null} />
          </li>
        ))}
      </ol>
      <Notice error={error} />
      {end === "" ? (
        <button type="button" disabled={isBusy} onClick={() => add(versions)}>
          Show older versions
        </button>
      ) : (
        <p>{end}</p>
      )}
    </details>
  );
}

/** Shows the diff of one write. Shows nothing until the previous version is loaded. */
function Step({ version, before }: { readonly version: Entry; readonly before: Entry | null }) {
  if (before === null && version.version > 1) {
    return null;
  }
  return version.value === undefined || (before !== null && before.value === undefined) ? (
    <p>Binary value.</p>
  ) : (
    <Comparison before={before?.value ?? ""} after={version.value} />
  );
}

async function versionsBefore(
  last: Entry,
  isStale: boolean,
): Promise<{ readonly entries: readonly Entry[]; readonly end: string }> {
  const entries: Entry[] = [];
  for (let entry = last; entries.length < PAGE_SIZE;) {
    if (entry.version === 1) {
      return { entries, end: "No older versions." };
    }
    try {
      entry = await readKeyAt(entry.key, entry.modRevision - 1, isStale);
    } catch (error) {
      if (error instanceof ApiError && error.code === "DT_KV_COMPACTED") {
        return { entries, end: "Older versions have been compacted." };
      }
      throw error;
    }
    entries.push(entry);
  }
  return { entries, end: "" };
}
