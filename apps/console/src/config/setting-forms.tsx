import { Plus } from "lucide-preact";
import { useState } from "preact/hooks";
import type { Shown } from "../api/responses.ts";
import { useUnsaved } from "../hooks/use-unsaved.ts";
import { focus } from "../ui/focus.ts";
import { withEndingsOf, withLineFeeds } from "../ui/line-endings.ts";
import { textField } from "../ui/text-field.ts";
import type { PartProps, Run } from "./releases.ts";

/** The unsaved text of one setting. */
export interface Edit {
  readonly text: string;
  /** The value that the edit started from. Null if that is no text, and can only be replaced. */
  readonly before: string | null;
  /** The state that the edit started from. */
  readonly seen: string;
}

export function beginEdit(value: Shown | undefined, seen: string): Edit {
  const before = typeof value === "string" ? value : null;
  return { text: withLineFeeds(before ?? ""), before, seen };
}

export function isChanged({ text, before }: Edit): boolean {
  return text !== withLineFeeds(before ?? "");
}

type FormProps = Pick<PartProps, "namespace" | "run">;

interface EditorProps extends FormProps {
  readonly name: string;
  readonly edit: Edit;
  readonly onEdit: (edit: Edit) => void;
  readonly onClose: () => void;
}

export function SettingEditor({ namespace, run, name, edit, onEdit, onClose }: EditorProps) {
  const { text, before, seen } = edit;
  const save = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    if (!isChanged(edit) && textField(form, "secret") === "") {
      onClose();
      return;
    }
    const value = withEndingsOf(before ?? "", text);
    void put(run, form, seen, name, value).then((isDone) => isDone && onClose());
  };
  return (
    <form onSubmit={save}>
      <textarea
        aria-label={name}
        placeholder="New value"
        required={before === null}
        spellcheck={false}
        autocapitalize="off"
        rows={Math.min(20, text.split("\n").length + 1)}
        value={text}
        onInput={({ currentTarget }) => onEdit({ ...edit, text: currentTarget.value })}
        ref={focus}
      />
      <div class="row">
        <button type="submit" class="main" disabled={!namespace.mayEdit}>
          Save to draft
        </button>
        <button type="button" onClick={onClose}>
          Cancel
        </button>
        <SecretField hidden={!namespace.mayPublish} />
      </div>
    </form>
  );
}

export function NewSetting({ namespace: { seen, mayEdit, mayPublish }, run }: FormProps) {
  /** The state in which the user began to type. */
  const [begun, setBegun] = useState<string | null>(null);
  useUnsaved(begun !== null);
  const fieldsOf = (form: HTMLFormElement): string[] =>
    ["key", "value"].map((name) => textField(form, name));
  const add = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const [key = "", value = ""] = fieldsOf(form);
    void put(run, form, begun ?? seen, key, value).then((isDone) => {
      // The user may have started typing the next setting.
      if (isDone && textField(form, "key") === key && textField(form, "value") === value) {
        form.reset();
        setBegun(null);
      }
    });
  };
  return (
    <form
      onSubmit={add}
      onInput={({ currentTarget }) =>
        setBegun(fieldsOf(currentTarget).join("") === "" ? null : (begun ?? seen))
      }
      class="inline"
      hidden={!mayEdit && begun === null}
    >
      <label>
        Key <input name="key" placeholder="db/host" autocapitalize="off" required />
      </label>
      <label>
        Value <input name="value" autocomplete="off" autocapitalize="off" />
      </label>
      <SecretField hidden={!mayPublish} />
      <button type="submit" disabled={!mayEdit}>
        <Plus /> Add to draft
      </button>
    </form>
  );
}

/** A hidden field keeps its mark while the page is stale. */
function SecretField({ hidden }: { readonly hidden: boolean }) {
  return (
    <label class="check" hidden={hidden}>
      <input type="checkbox" name="secret" /> Mark secret
    </label>
  );
}

function put(
  run: Run,
  form: HTMLFormElement,
  seen: string,
  key: string,
  value: string,
): Promise<boolean> {
  const secrets = textField(form, "secret") === "" ? [] : [key];
  return run({ action: "edit", seen, edits: [{ op: "put", key, value }], secrets });
}
