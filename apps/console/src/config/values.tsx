import { useState } from "preact/hooks";
import type { Namespace } from "../api/responses.ts";
import { textField } from "../ui/text-field.ts";
import { textOf } from "./difference-table.tsx";
import type { Run } from "./releases.ts";

interface ValuesProps {
  readonly values: Namespace["values"];
  readonly run: Run;
}

/** Shows the settings with the draft applied. One can be edited at a time. */
export function Values({ values, run }: ValuesProps) {
  const [edited, setEdited] = useState<string | null>(null);
  const add = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const edit = {
      op: "put",
      key: textField(form, "key"),
      value: textField(form, "value"),
    } as const;
    void run({ action: "edit", edits: [edit] }).then((isDone) => {
      // The user may have started typing the next setting.
      if (
        isDone &&
        textField(form, "key") === edit.key &&
        textField(form, "value") === edit.value
      ) {
        form.reset();
      }
    });
  };
  return (
    <section>
      <h2>Settings</h2>
      <div class="wide">
        <table>
          <tbody>
            {values.map(({ key, value }) =>
              key === edited && typeof value === "string" ? (
                <tr key={key}>
                  <td>{key}</td>
                  <td colSpan={2}>
                    <Setting
                      name={key}
                      value={value}
                      run={run}
                      // The user may be editing another setting before the response arrives.
                      onClose={() => setEdited((now) => (now === key ? null : now))}
                    />
                  </td>
                </tr>
              ) : (
                <tr key={key}>
                  <td>{key}</td>
                  <td class="setting">{textOf(value)}</td>
                  <td class="actions">
                    {typeof value === "string" ? (
                      <button
                        type="button"
                        aria-label={`Edit ${key}`}
                        onClick={() => setEdited(key)}
                      >
                        Edit
                      </button>
                    ) : null}{" "}
                    <button
                      type="button"
                      aria-label={`Remove ${key}`}
                      onClick={() => void run({ action: "edit", edits: [{ op: "delete", key }] })}
                    >
                      Remove
                    </button>
                  </td>
                </tr>
              ),
            )}
          </tbody>
        </table>
      </div>
      <form onSubmit={add} class="inline">
        <label>
          Key <input name="key" placeholder="db/host" required />
        </label>{" "}
        <label>
          Value <input name="value" />
        </label>{" "}
        <button type="submit">Add to draft</button>
      </form>
    </section>
  );
}

interface SettingProps {
  readonly name: string;
  readonly value: string;
  readonly run: Run;
  readonly onClose: () => void;
}

function Setting({ name, value, run, onClose }: SettingProps) {
  const keep = (event: SubmitEvent): void => {
    event.preventDefault();
    const changed = textField(event.currentTarget as HTMLFormElement, "value");
    const edits = [{ op: "put", key: name, value: changed }] as const;
    void run({ action: "edit", edits }).then((isDone) => {
      if (isDone) {
        onClose();
      }
    });
  };
  return (
    <form onSubmit={keep}>
      <textarea
        name="value"
        aria-label={name}
        spellcheck={false}
        rows={Math.min(20, value.split("\n").length + 1)}
        defaultValue={value}
      />
      <button type="submit">Save to draft</button>{" "}
      <button type="button" onClick={onClose}>
        Cancel
      </button>
    </form>
  );
}
