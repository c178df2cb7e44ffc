import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";
import { Notice } from "../ui/notice.tsx";
import { textField } from "../ui/text-field.ts";
import { useRetry } from "../hooks/use-retry.ts";
import { Directory } from "./directory.tsx";
import { NewKey } from "./new-key.tsx";
import { nameOf, parentOf, routeOf, readKey, type Entry } from "./tree.ts";
import { Value } from "./value.tsx";
import { watchKey } from "./watch-key.ts";

/** `route` is a slash followed by the escaped key. */
export function Keys({ route }: { readonly route: string }) {
  const key = decodeURIComponent(route.replace(/^\//u, ""));
  const [entry, setEntry] = useState<Entry | null>(null);
  const [error, setError] = useState<ApiError | null>(null);
  /** Incremented on every change, so that the list below reloads. */
  const [changes, setChanges] = useState(0);

  /** Counts requests, so that only the latest one is shown, whatever the order of the responses. */
  const turn = useRef(0);
  const load = useCallback(async (): Promise<void> => {
    const own = ++turn.current;
    setChanges((count) => count + 1);
    let found: Entry | null = null;
    let problem: ApiError | null = null;
    try {
      found = key === "" ? ROOT : await readKey(key);
    } catch (failure) {
      problem = asApiError(failure);
    }
    if (own === turn.current) {
      setEntry(found);
      setError(problem);
    }
  }, [key]);

  useRetry(error, () => void load());
  useEffect(() => {
    setEntry(null);
    setError(null);
    void load();
    return watchKey(key, () => void load());
  }, [key, load]);

  // Just after navigation, the entry still belongs to the previous key.
  const shown = entry?.key === key ? entry : null;
  const isAbsent = error?.code === "DT_HTTP_KEY_ABSENT";
  return (
    <>
      <Path wanted={key} />
      <h1>{key === "" ? "All keys" : nameOf(key)}</h1>
      {isAbsent ? <p>This key does not exist.</p> : <Notice error={error} />}
      {isAbsent ? <NewKey directory={parentOf(key)} name={nameOf(key)} /> : null}
      {shown?.kind === "directory" ? (
        <Directory key={key} directory={key} changes={changes} />
      ) : null}
      {shown?.kind === "value" ? <Value key={key} entry={shown} onWritten={load} /> : null}
    </>
  );
}

const ROOT: Entry = {
  key: "",
  kind: "directory",
  createRevision: 0,
  modRevision: 0,
  version: 0,
  createdAt: "",
  updatedAt: "",
};

/** Breadcrumbs, and a field to jump to a key. */
function Path({ wanted }: { readonly wanted: string }) {
  const names = wanted === "" ? [] : wanted.split("/");
  const open = (event: SubmitEvent): void => {
    event.preventDefault();
    const typed = textField(event.currentTarget as HTMLFormElement, "key");
    location.hash = routeOf(typed.replace(/^\/+|\/+$/gu, ""));
  };
  return (
    <div class="path">
      <nav aria-label="Directories">
        {wanted === "" ? null : <a href="#/keys">All keys</a>}
        {names.slice(0, -1).map((name, at) => (
          <span key={at}>
            {" / "}
            <a href={routeOf(names.slice(0, at + 1).join("/"))}>{name}</a>
          </span>
        ))}
      </nav>
      <form onSubmit={open} role="search">
        <input name="key" type="search" placeholder="app/db/host" aria-label="Open a key" />
        <button type="submit">Open</button>
      </form>
    </div>
  );
}
