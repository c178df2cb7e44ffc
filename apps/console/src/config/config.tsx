import { useEffect, useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";
import { watchKey } from "../keys/watch-key.ts";
import { Notice } from "../ui/notice.tsx";
import { textField } from "../ui/text-field.ts";
import { useRetry } from "../hooks/use-retry.ts";
import { NamespacePage } from "./namespace-page.tsx";
import { listNamespaces } from "./releases.ts";

/** `route` is a slash followed by the escaped namespace. */
export function Config({ route }: { readonly route: string }) {
  const name = decodeURIComponent(route.replace(/^\//u, ""));
  return name === "" ? <Namespaces /> : <NamespacePage key={name} name={name} />;
}

function routeOf(name: string): string {
  return `#/config/${encodeURIComponent(name)}`;
}

function Namespaces() {
  const [names, setNames] = useState<readonly string[] | null>(null);
  const [error, setError] = useState<ApiError | null>(null);
  const load = async (): Promise<void> => {
    try {
      setNames(await listNamespaces());
      setError(null);
    } catch (failure) {
      setError(asApiError(failure));
    }
  };
  useRetry(error, () => void load());
  useEffect(() => {
    void load();
    return watchKey("config", () => void load());
  }, []);
  const open = (event: SubmitEvent): void => {
    event.preventDefault();
    location.hash = routeOf(textField(event.currentTarget as HTMLFormElement, "name"));
  };
  return (
    <>
      <h1>Configuration</h1>
      <Notice error={error} />
      {names?.length === 0 ? (
        <p>
          No releases yet. A namespace holds an application's settings, which you edit, compare and
          publish together.
        </p>
      ) : null}
      <ul class="keys">
        {names?.map((name) => (
          <li key={name}>
            <a href={routeOf(name)}>{name}</a>
          </li>
        ))}
      </ul>
      <form onSubmit={open} class="inline">
        <label>
          Namespace <input name="name" placeholder="app/web" required />
        </label>{" "}
        <button type="submit">Open</button>
      </form>
    </>
  );
}
