import { useState, type Dispatch, type StateUpdater } from "preact/hooks";
import { asApiError, keyPath, type ApiError } from "../api/client.ts";
import { Notice } from "../ui/notice.tsx";
import { Comparison } from "./comparison.tsx";
import { Deletion } from "./deletion.tsx";
import { History } from "./history.tsx";
import { Facts } from "./key-facts.tsx";
import { writeKey, type Entry } from "./tree.ts";

interface ValueProps {
  readonly entry: Entry;
  /** Called after a write, to reload the value. */
  readonly onWritten: () => Promise<void>;
}

/** More would slow down the page. */
const MOST_SHOWN = 100_000;

export function Value({ entry, onWritten }: ValueProps) {
  const { key, value, valueBase64 = "", modRevision } = entry;
  const [draft, setDraft] = useState<string | null>(null);
  const rawUrl = `/v1/kv/${keyPath(key)}?raw`;
  return (
    <>
      <Facts entry={entry} />
      {value === undefined ? (
        <p>
          {Math.floor((valueBase64.replace(/=+$/u, "").length * 3) / 4).toLocaleString("en")} bytes
          of binary data. <a href={rawUrl}>Download</a>
        </p>
      ) : value.length > MOST_SHOWN ? (
        <>
          <p>
            The first {MOST_SHOWN.toLocaleString("en")} of {value.length.toLocaleString("en")}{" "}
            characters. <a href={rawUrl}>Download all</a>
          </p>
          <pre class="value">{value.slice(0, MOST_SHOWN)}</pre>
        </>
      ) : (
        <Editor
          entryKey={key}
          value={value}
          revision={modRevision}
          draft={draft}
          onDraft={setDraft}
          onWritten={onWritten}
        />
      )}
      <History entry={entry} onTake={setDraft} />
      <Deletion name={key} isDirectory={false} />
    </>
  );
}

interface EditorProps {
  readonly entryKey: string;
  readonly value: string;
  readonly revision: number;
  /** Null if there are no edits. */
  readonly draft: string | null;
  readonly onDraft: Dispatch<StateUpdater<string | null>>;
  readonly onWritten: () => Promise<void>;
}

/** Keeps the user's edits when the value changes elsewhere, and compares them with the new value. */
function Editor({ entryKey, value, revision, draft, onDraft, onWritten }: EditorProps) {
  const [error, setError] = useState<ApiError | null>(null);
  const isChanged = draft !== null && draft !== value;
  const save = (event: SubmitEvent): void => {
    event.preventDefault();
    const saved = draft ?? value;
    writeKey(entryKey, saved, revision).then(
      async () => {
        setError(null);
        await onWritten();
        // Keep anything typed in the meantime.
        onDraft((now) => (now === saved ? null : now));
      },
      (failure: unknown) => setError(asApiError(failure)),
    );
  };
  return (
    <form onSubmit={save} class="stacked">
      <textarea
        aria-label="Value"
        spellcheck={false}
        rows={Math.min(30, Math.max(3, (draft ?? value).split("\n").length + 1))}
        value={draft ?? value}
        onInput={({ currentTarget }) => onDraft(currentTarget.value)}
      />
      {isChanged ? (
        <>
          <h2>Changes</h2>
          <Comparison before={value} after={draft} />
          <p>
            <button type="submit" class="main">
              Save
            </button>{" "}
            <button type="button" onClick={() => onDraft(null)}>
              Discard
            </button>
          </p>
        </>
      ) : null}
      <Notice error={error} />
    </form>
  );
}
