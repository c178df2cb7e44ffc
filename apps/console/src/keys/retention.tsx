import { useState } from "preact/hooks";
import { ask } from "../api/client.ts";
import { useTask } from "../hooks/use-task.ts";
import { Notice } from "../ui/notice.tsx";
import { textField } from "../ui/text-field.ts";
import { urlOf } from "./tree.ts";

const FIELDS = [
  { name: "revisions", label: "Revisions", unit: 1 },
  { name: "ageMs", label: "Seconds", unit: 1000 },
  { name: "bytes", label: "Memory in MiB", unit: 1 << 20 },
] as const;

type Kept = Readonly<Record<(typeof FIELDS)[number]["name"] | "oldestRevision", number>>;

/** Shows and sets how much history the current store retains. */
export function Retention() {
  const [kept, setKept] = useState<Kept | null>(null);
  const [isSaved, setSaved] = useState(false);
  const { error, isBusy, run } = useTask();
  const load = (): void => run(async () => setKept(await ask<Kept>(urlOf("/v1/history"))));
  const save = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const limits = FIELDS.map(
      ({ name, unit }) => [name, String(Math.round(Number(textField(form, name)) * unit))] as const,
      // Another user may have changed the other limits.
    ).filter(([name, text]) => text !== String(kept?.[name]));
    run(async () => {
      setKept(await ask<Kept>(urlOf("/v1/history", Object.fromEntries(limits)), { method: "PUT" }));
      setSaved(true);
    });
  };
  return (
    <details onToggle={({ currentTarget }) => (currentTarget.open ? load() : setKept(null))}>
      <summary>History retention</summary>
      {kept === null ? null : (
        <form
          key={FIELDS.map(({ name }) => kept[name]).join()}
          onSubmit={save}
          onInput={() => setSaved(false)}
        >
          <p>
            The history starts at revision {kept.oldestRevision}. Lower limits discard older
            versions for all clients.
          </p>
          <p class="inline">
            {FIELDS.map(({ name, label, unit }) => (
              <label key={name}>
                {label}{" "}
                <input
                  name={name}
                  type="number"
                  min={0}
                  step="any"
                  required
                  defaultValue={String(kept[name] / unit)}
                />
              </label>
            ))}
            <button type="submit" disabled={isBusy}>
              Set limits
            </button>
            {isSaved ? <span role="status">Saved.</span> : null}
          </p>
        </form>
      )}
      <Notice error={error} />
    </details>
  );
}
