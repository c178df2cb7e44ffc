import type { Dispatch, StateUpdater } from "preact/hooks";
import type { Entry } from "../api/responses.ts";
import { useTask } from "../hooks/use-task.ts";
import { useUnsaved } from "../hooks/use-unsaved.ts";
import { Conflict } from "../ui/conflict.tsx";
import { withEndingsOf, withLineFeeds } from "../ui/line-endings.ts";
import { Notice } from "../ui/notice.tsx";
import { Comparison } from "./comparison.tsx";
import { writeKey, type Content } from "./tree.ts";

/** The unsaved text of a key. */
export interface KeyDraft {
  readonly text: string;
  /** What the key held when the edit began. Null if it did not exist. */
  readonly base: Content | null;
}

interface EditorProps {
  readonly name: string;
  /** Null if the key does not exist. */
  readonly entry: Entry | null;
  readonly mayWrite: boolean;
  readonly draft: KeyDraft | null;
  readonly onDraft: Dispatch<StateUpdater<KeyDraft | null>>;
  readonly refresh: () => Promise<void>;
}

/** Edits a key. A save is conditional on the revision that the page shows, and the user decides about any change since the edit began. */
export function KeyEditor({ name, entry, mayWrite, draft, onDraft, refresh }: EditorProps) {
  const { error, isBusy, run } = useTask();
  const { text, base } = draft ?? { text: entry?.value ?? "", base: entry };
  const isChanged = draft !== null && text !== entry?.value;
  const isContested =
    isChanged &&
    !isBusy &&
    (base?.value !== entry?.value || base?.valueBase64 !== entry?.valueBase64);
  useUnsaved(isChanged);
  const save = (): void =>
    run(async () => {
      await writeKey(entry ?? { key: name, modRevision: 0 }, { value: text }).finally(refresh);
      // Keep anything typed in the meantime.
      onDraft((now) =>
        now === null || now.text === text ? null : { ...now, base: { value: text } },
      );
    });
  const type = (typed: string): void => {
    const next = withEndingsOf(base?.value ?? "", typed);
    onDraft(next === entry?.value && !isBusy ? null : { text: next, base });
  };
  return (
    <div class="stacked">
      <textarea
        aria-label="Value"
        spellcheck={false}
        rows={Math.min(30, Math.max(3, text.split("\n").length + 1))}
        readOnly={!mayWrite}
        value={withLineFeeds(text)}
        onInput={({ currentTarget }) => type(currentTarget.value)}
      />
      {isChanged ? (
        <>
          <h2>Changes</h2>
          <Comparison before={base?.value ?? ""} after={text} />
        </>
      ) : null}
      {isContested ? (
        <Conflict
          title={`Someone has ${entry === null ? "deleted" : "written"} this key since you began to edit.`}
          refusal="Discard mine"
          onDecide={(isMine) => (isMine ? save() : onDraft(null))}
        >
          {entry?.valueBase64 === undefined ? (
            <Comparison before={base?.value ?? ""} after={entry?.value ?? ""} />
          ) : (
            <p>Its value is binary now.</p>
          )}
        </Conflict>
      ) : (
        <p hidden={!isChanged && entry !== null}>
          <button type="button" class="main" disabled={!mayWrite || isBusy} onClick={save}>
            {entry === null ? "Create" : "Save"}
          </button>{" "}
          <button type="button" hidden={!isChanged} onClick={() => onDraft(null)}>
            Discard
          </button>
        </p>
      )}
      {/* The conflict explains this error. */}
      <Notice
        error={error?.code === "DT_HTTP_CHANGED" && (isContested || !isChanged) ? null : error}
      />
    </div>
  );
}
