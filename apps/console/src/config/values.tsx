import { Pencil, Plus, SlidersHorizontal, Trash2 } from "lucide-preact";
import { useState } from "preact/hooks";
import type { Namespace, Shown } from "../api/responses.ts";
import { Filter } from "../ui/filter.tsx";
import { focus } from "../ui/focus.ts";
import { KeyName } from "../ui/key-name.tsx";
import { usePages } from "../ui/pages.tsx";
import { withEndingsOf } from "../ui/line-endings.ts";
import { ShownValue } from "../ui/shown-value.tsx";
import { textField } from "../ui/text-field.ts";
import { Folders } from "./folders.tsx";
import type { PartProps, Run } from "./releases.ts";
import { Empty } from "../ui/empty.tsx";

const PAGE_SIZE = 25;

/** The value of a key in one release or in the draft. Undefined if the key is removed there. */
interface Variant {
  readonly key: string;
  readonly kind: "live" | "canary" | "drafted";
  readonly label: string;
  readonly value: Shown | undefined;
}

function variantsOf({ live, canaries, changes }: Namespace): Variant[] {
  return [
    ...live.map(({ key, value }): Variant => ({ key, kind: "live", label: "live", value })),
    ...canaries.flatMap((canary) =>
      canary.changes.map(({ key, after }): Variant => ({
        key,
        kind: "canary",
        label: `canary ${canary.release}`,
        value: after,
      })),
    ),
    ...changes.map(({ key, after }): Variant => ({
      key,
      kind: "drafted",
      label: "draft",
      value: after,
    })),
  ];
}

/** Shows the live, canary and draft values of each setting. One can be edited at a time. */
export function Values({ namespace, run }: PartProps) {
  const { mayEdit, mayPublish } = namespace;
  const [edited, setEdited] = useState<string | null>(null);
  const [filter, setFilter] = useState("");
  const [folder, setFolder] = useState("");
  const matches = (text: unknown): boolean =>
    typeof text === "string" && text.toLowerCase().includes(filter.toLowerCase());
  const next = new Map(namespace.values.map(({ key, value }) => [key, value]));
  const found = [...Map.groupBy(variantsOf(namespace), ({ key }) => key)]
    .filter(
      ([key, variants]) =>
        key === edited || matches(key) || variants.some(({ value }) => matches(value)),
    )
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  const rows = found.filter(([key]) => key.startsWith(folder));
  const [shown, pages] = usePages(rows, PAGE_SIZE, "settings", `${folder} ${filter}`);
  const add = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const [key, value] = [textField(form, "key"), textField(form, "value")];
    void put(run, form, key, value).then((isDone) => {
      // The user may have started typing the next setting.
      if (isDone && textField(form, "key") === key && textField(form, "value") === value) {
        form.reset();
      }
    });
  };
  return (
    <section>
      <Filter label="Filter settings" value={filter} onInput={setFilter} />
      <div class="browser">
        {namespace.values.length <= PAGE_SIZE && folder === "" ? null : (
          <Folders keys={found.map(([key]) => key)} folder={folder} onChange={setFolder} />
        )}
        {rows.length > 0 ? null : (
          <Empty
            icon={SlidersHorizontal}
            title={filter === "" ? "No settings yet." : "No setting matches."}
          />
        )}
        <ul class="settings" hidden={rows.length === 0}>
          {shown.map(([key, variants]) => (
            <li key={key}>
              <KeyName name={key} />
              <div class="setting">
                {key === edited ? (
                  <Editor
                    name={key}
                    value={next.get(key)}
                    mayMark={mayPublish}
                    run={run}
                    // The user may be editing another setting before the response arrives.
                    onClose={() => setEdited((now) => (now === key ? null : now))}
                  />
                ) : (
                  variants.map(({ kind, label, value }) => (
                    <div key={label} class="variant">
                      {kind === "live" && variants.length === 1 ? null : (
                        <span class={`tag ${kind}`}>{label}</span>
                      )}
                      {value === undefined ? <i>removed</i> : <ShownValue value={value} />}
                    </div>
                  ))
                )}
              </div>
              <div class="actions" hidden={!mayEdit || key === edited}>
                <button
                  type="button"
                  class="icon"
                  title="Edit"
                  aria-label={`Edit ${key}`}
                  onClick={() => setEdited(key)}
                >
                  <Pencil />
                </button>{" "}
                <button
                  type="button"
                  class="icon danger"
                  title="Remove"
                  aria-label={`Remove ${key}`}
                  disabled={!next.has(key)}
                  onClick={() => void run({ action: "edit", edits: [{ op: "delete", key }] })}
                >
                  <Trash2 />
                </button>
              </div>
            </li>
          ))}
        </ul>
      </div>
      {pages}
      <form onSubmit={add} class="inline" hidden={!mayEdit}>
        <label>
          Key <input name="key" placeholder="db/host" autocapitalize="off" required />
        </label>
        <label>
          Value <input name="value" autocomplete="off" autocapitalize="off" />
        </label>
        {mayPublish ? <SecretField /> : null}
        <button type="submit">
          <Plus /> Add to draft
        </button>
      </form>
    </section>
  );
}

function SecretField() {
  return (
    <label class="check">
      <input type="checkbox" name="secret" /> Mark secret
    </label>
  );
}

function put(run: Run, form: HTMLFormElement, key: string, value: string): Promise<boolean> {
  const secrets = textField(form, "secret") === "" ? [] : [key];
  return run({ action: "edit", edits: [{ op: "put", key, value }], secrets });
}

interface EditorProps {
  readonly name: string;
  /** A value other than a string can only be replaced. */
  readonly value: Shown | undefined;
  readonly mayMark: boolean;
  readonly run: Run;
  readonly onClose: () => void;
}

function Editor({ name, value, mayMark, run, onClose }: EditorProps) {
  const text = typeof value === "string" ? value : "";
  const save = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const typed = withEndingsOf(text, textField(form, "value"));
    if (typed === value && textField(form, "secret") === "") {
      onClose();
      return;
    }
    void put(run, form, name, typed).then((isDone) => {
      if (isDone) {
        onClose();
      }
    });
  };
  return (
    <form onSubmit={save}>
      <textarea
        name="value"
        aria-label={name}
        placeholder="New value"
        required={text !== value}
        spellcheck={false}
        autocapitalize="off"
        rows={Math.min(20, text.split("\n").length + 1)}
        defaultValue={text}
        ref={focus}
      />
      <div class="row">
        <button type="submit" class="main">
          Save to draft
        </button>
        <button type="button" onClick={onClose}>
          Cancel
        </button>
        {mayMark ? <SecretField /> : null}
      </div>
    </form>
  );
}
