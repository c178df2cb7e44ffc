import { Pencil, SlidersHorizontal, Trash2 } from "lucide-preact";
import { useState } from "preact/hooks";
import type { Namespace, Shown } from "../api/responses.ts";
import { useUnsaved } from "../hooks/use-unsaved.ts";
import { Filter } from "../ui/filter.tsx";
import { KeyName } from "../ui/key-name.tsx";
import { usePages } from "../ui/pages.tsx";
import { ShownValue } from "../ui/shown-value.tsx";
import { Folders } from "./folders.tsx";
import type { PartProps } from "./releases.ts";
import { beginEdit, isChanged, NewSetting, SettingEditor, type Edit } from "./setting-forms.tsx";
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

/** Shows the live, canary and draft values of each setting. */
export function Values({ namespace, run }: PartProps) {
  const { mayEdit, seen } = namespace;
  /** By key. An edit outlasts its setting, and a turn of the page. */
  const [edits, setEdits] = useState<ReadonlyMap<string, Edit>>(new Map());
  useUnsaved([...edits.values()].some(isChanged));
  const setEdit = (key: string, edit: Edit): void => setEdits((now) => new Map(now).set(key, edit));
  /** Keeps an edit on which the user has typed since. */
  const close = (key: string, edit: Edit): void =>
    setEdits((now) => new Map([...now].filter((each) => each[0] !== key || each[1] !== edit)));
  const [filter, setFilter] = useState("");
  const [folder, setFolder] = useState("");
  const matches = (text: unknown): boolean =>
    typeof text === "string" && text.toLowerCase().includes(filter.toLowerCase());
  const next = new Map(namespace.values.map(({ key, value }) => [key, value]));
  const byKey = Map.groupBy(variantsOf(namespace), ({ key }) => key);
  edits.forEach((_, key) => byKey.set(key, []));
  const found = [...byKey]
    .filter(
      ([key, variants]) =>
        edits.has(key) || matches(key) || variants.some(({ value }) => matches(value)),
    )
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  const rows = found.filter(([key]) => key.startsWith(folder));
  const [shown, pages] = usePages(rows, PAGE_SIZE, "settings", `${folder} ${filter}`);
  const editorOf = (key: string, edit?: Edit) =>
    edit && (
      <SettingEditor
        {...{ namespace, run, edit }}
        name={key}
        onEdit={(typed) => setEdit(key, typed)}
        onClose={() => close(key, edit)}
      />
    );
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
                {editorOf(key, edits.get(key)) ??
                  variants.map(({ kind, label, value }) => (
                    <div key={label} class="variant">
                      {kind === "live" && variants.length === 1 ? null : (
                        <span class={`tag ${kind}`}>{label}</span>
                      )}
                      {value === undefined ? <i>removed</i> : <ShownValue value={value} />}
                    </div>
                  ))}
              </div>
              <div class="actions" hidden={!mayEdit || edits.has(key)}>
                <button
                  type="button"
                  class="icon"
                  title="Edit"
                  aria-label={`Edit ${key}`}
                  onClick={() => setEdit(key, beginEdit(next.get(key), seen))}
                >
                  <Pencil />
                </button>{" "}
                <button
                  type="button"
                  class="icon danger"
                  title="Remove"
                  aria-label={`Remove ${key}`}
                  disabled={!next.has(key)}
                  onClick={() => void run({ action: "edit", seen, edits: [{ op: "delete", key }] })}
                >
                  <Trash2 />
                </button>
              </div>
            </li>
          ))}
        </ul>
      </div>
      {pages}
      <NewSetting namespace={namespace} run={run} />
    </section>
  );
}
