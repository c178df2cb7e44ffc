import { useState, type Dispatch, type StateUpdater } from "preact/hooks";
import { addressOf, asApiError, type ApiError } from "../api/client.ts";
import type { Entry } from "../api/responses.ts";
import { withEndingsOf, withLineFeeds } from "../ui/line-endings.ts";
import { Notice } from "../ui/notice.tsx";
import { Comparison } from "./comparison.tsx";
import { History } from "./history.tsx";
import { Facts } from "./key-facts.tsx";
import { keyUrl, writeKey } from "./tree.ts";

interface ValueProps {
  readonly entry: Entry;
  readonly mayWrite: boolean;
  readonly isStale: boolean;
  /** Called after a write, to reload the value. */
  readonly onWritten: () => Promise<void>;
}

/** More would slow down the page. */
const MOST_SHOWN = 100_000;

export function Value({ entry, mayWrite, isStale, onWritten }: ValueProps) {
  const { key, value, valueBase64 = "" } = entry;
  const [draft, setDraft] = useState<string | null>(null);
  const rawUrl = addressOf(keyUrl("/v1/kv/", key, { raw: "", stale: String(isStale) }));
  return (
    <>
      <section>
        <Facts entry={entry} isStale={isStale} />
        {value === undefined ? (
          <p>
            {Math.floor((valueBase64.replace(/=+$/u, "").length * 3) / 4).toLocaleString("en")}{" "}
            bytes of binary data. <a href={rawUrl}>Download</a>
          </p>
        ) : null}
        {value !== undefined && value.length > MOST_SHOWN ? (
          <>
            <p>
              The first {MOST_SHOWN.toLocaleString("en")} of {value.length.toLocaleString("en")}{" "}
              characters. <a href={rawUrl}>Download all</a>
            </p>
            <pre class="value" tabIndex={0}>
              {value.slice(0, MOST_SHOWN)}
            </pre>
          </>
        ) : null}
        {value === undefined || value.length > MOST_SHOWN ? null : (
          <Editor
            entry={entry}
            value={value}
            mayWrite={mayWrite}
            draft={draft}
            onDraft={setDraft}
            onWritten={onWritten}
          />
        )}
      </section>
      <History entry={entry} isStale={isStale} onTake={mayWrite ? setDraft : null} />
    </>
  );
}

interface EditorProps {
  readonly entry: Entry;
  readonly value: string;
  readonly mayWrite: boolean;
  /** Null if there are no edits. */
  readonly draft: string | null;
  readonly onDraft: Dispatch<StateUpdater<string | null>>;
  readonly onWritten: () => Promise<void>;
}

/** Keeps the user's edits when the value changes elsewhere, and compares them with the new value. */
function Editor({ entry, value, mayWrite, draft, onDraft, onWritten }: EditorProps) {
  const [error, setError] = useState<ApiError | null>(null);
  const isChanged = draft !== null && draft !== value;
  const save = (event: SubmitEvent): void => {
    event.preventDefault();
    const saved = draft ?? value;
    writeKey(entry, saved).then(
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
        readOnly={!mayWrite}
        value={withLineFeeds(draft ?? value)}
        onInput={({ currentTarget }) => onDraft(withEndingsOf(value, currentTarget.value))}
      />
      {isChanged ? (
        <>
          <h2>Changes</h2>
          <Comparison before={value} after={draft} />
          <p>
            <button type="submit" class="main" disabled={!mayWrite}>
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
