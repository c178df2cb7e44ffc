import { useState } from "preact/hooks";
import { addressOf } from "../api/client.ts";
import type { Entry } from "../api/responses.ts";
import { mayDiscard } from "../hooks/use-unsaved.ts";
import { History } from "./history.tsx";
import { KeyEditor, type KeyDraft } from "./key-editor.tsx";
import { Facts } from "./key-facts.tsx";
import { keyUrl, writeKey } from "./tree.ts";

interface ValueProps {
  readonly name: string;
  /** Null if the key holds no value. */
  readonly entry: Entry | null;
  /** The key is no directory either, so it can be created. */
  readonly isAbsent: boolean;
  readonly mayWrite: boolean;
  readonly isStale: boolean;
  readonly refresh: () => Promise<void>;
}

/** More would slow down the page. */
const MOST_SHOWN = 100_000;

/** Shows and edits a key's value. An edit outlasts the key. */
export function Value({ name, entry, isAbsent, mayWrite, isStale, refresh }: ValueProps) {
  const [draft, setDraft] = useState<KeyDraft | null>(null);
  const isEditable =
    entry === null ? isAbsent && mayWrite : (entry.value?.length ?? Infinity) <= MOST_SHOWN;
  const take = async (version: Entry): Promise<void> => {
    if (version.value === undefined) {
      await writeKey(entry ?? { key: name, modRevision: 0 }, version).finally(refresh);
    } else if (mayDiscard()) {
      setDraft({ text: version.value, base: entry });
    }
  };
  return (
    <>
      <section hidden={entry === null && !isEditable && draft === null}>
        {entry === null ? null : <Facts entry={entry} isStale={isStale} />}
        {entry === null || isEditable ? null : <Excerpt entry={entry} isStale={isStale} />}
        {isEditable || draft !== null ? (
          <KeyEditor {...{ name, entry, mayWrite, draft, refresh }} onDraft={setDraft} />
        ) : null}
      </section>
      {entry === null && !isAbsent ? null : (
        <History {...{ name, entry, isStale }} onTake={mayWrite ? take : null} />
      )}
    </>
  );
}

/** Shows a value that is binary or too long for the editor. */
function Excerpt({ entry, isStale }: { readonly entry: Entry; readonly isStale: boolean }) {
  const { key, value, valueBase64 = "" } = entry;
  const rawUrl = addressOf(keyUrl("/v1/kv/", key, { raw: "", stale: String(isStale) }));
  return value === undefined ? (
    <p>
      {Math.floor((valueBase64.replace(/=+$/u, "").length * 3) / 4).toLocaleString("en")} bytes of
      binary data. <a href={rawUrl}>Download</a>
    </p>
  ) : (
    <>
      <p>
        The first {MOST_SHOWN.toLocaleString("en")} of {value.length.toLocaleString("en")}{" "}
        characters. <a href={rawUrl}>Download all</a>
      </p>
      <pre class="value" tabIndex={0}>
        {value.slice(0, MOST_SHOWN)}
      </pre>
    </>
  );
}
