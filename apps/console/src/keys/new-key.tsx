import { useState } from "preact/hooks";
import { useTask } from "../hooks/use-task.ts";
import { useUnsaved } from "../hooks/use-unsaved.ts";
import { Notice } from "../ui/notice.tsx";
import { routeOf, writeKey } from "./tree.ts";

interface NewKeyProps {
  readonly prefix: string;
  /** Otherwise the form appears only while it holds text. */
  readonly isOffered: boolean;
}

export function NewKey({ prefix, isOffered }: NewKeyProps) {
  const [name, setName] = useState("");
  const [value, setValue] = useState("");
  const { error, isBusy, run } = useTask();
  useUnsaved(value !== "");
  const create = (event: SubmitEvent): void => {
    event.preventDefault();
    run(async () => {
      await writeKey({ key: prefix + name, modRevision: 0 }, { value });
      setValue("");
      location.hash = routeOf(prefix + name);
    });
  };
  return isOffered || name + value !== "" ? (
    <details>
      <summary>New key</summary>
      <form onSubmit={create} class="stacked">
        <label>
          Name{" "}
          <input
            name="name"
            placeholder="host, or db/host"
            required
            value={name}
            onInput={({ currentTarget }) => setName(currentTarget.value)}
          />
        </label>
        <label>
          Value{" "}
          <textarea
            name="value"
            rows={4}
            value={value}
            onInput={({ currentTarget }) => setValue(currentTarget.value)}
          />
        </label>
        <button type="submit" disabled={isBusy}>
          Create
        </button>
        <Notice error={error} />
      </form>
    </details>
  ) : null;
}
