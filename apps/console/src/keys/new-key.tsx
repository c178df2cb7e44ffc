import { useState } from "preact/hooks";
import { asApiError, type ApiError } from "../api/client.ts";
import { Notice } from "../ui/notice.tsx";
import { textField } from "../ui/text-field.ts";
import { routeOf, writeKey } from "./tree.ts";

interface NewKeyProps {
  readonly prefix: string;
  readonly name: string;
}

export function NewKey({ prefix, name }: NewKeyProps) {
  const [error, setError] = useState<ApiError | null>(null);
  const create = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const key = prefix + textField(form, "name");
    const value = textField(form, "value");
    writeKey({ key, modRevision: 0 }, value).then(
      () => {
        location.hash = routeOf(key);
      },
      (failure: unknown) => setError(asApiError(failure)),
    );
  };
  return (
    <details open={name !== ""}>
      <summary>New key</summary>
      <form onSubmit={create} class="stacked">
        <label>
          Name <input name="name" defaultValue={name} placeholder="host, or db/host" required />
        </label>
        <label>
          Value <textarea name="value" rows={4} />
        </label>
        <button type="submit">Create</button>
        <Notice error={error} />
      </form>
    </details>
  );
}
