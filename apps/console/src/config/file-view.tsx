import { Download, Search, Upload } from "lucide-preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ApiError, ask, OFFLINE } from "../api/client.ts";
import type { NamespaceFile } from "../api/responses.ts";
import { useResponse } from "../hooks/use-response.ts";
import { useRetry } from "../hooks/use-retry.ts";
import { useTask } from "../hooks/use-task.ts";
import { useUnsaved } from "../hooks/use-unsaved.ts";
import { firstProblem, Notice } from "../ui/notice.tsx";
import { textField } from "../ui/text-field.ts";
import type { Editor } from "./editor.ts";
import { loadEditor } from "./load-editor.ts";
import { urlOf, type PartProps } from "./releases.ts";

const DOWNLOADS = ["yaml", "json", "toml", "properties", "env"];

/** Shows the draft as one file, with editing, import and download. */
export function FileView({ namespace, reveal, run, error: rejection }: PartProps) {
  const { namespace: name, seen, mayEdit, hasSecrets } = namespace;
  const [format, setFormat] = useState("yaml");
  /** The user's text, and the state that it started from. Later changes of the namespace do not replace it. */
  const [edited, setEdited] = useState<NamespaceFile | null>(null);
  const { value, error } = useResponse<NamespaceFile>(
    urlOf(name, { file: { edit: format }, reveal }),
    seen,
  );
  const task = useTask();
  useUnsaved(edited !== null);
  const shown = edited ?? value;
  const host = useRef<HTMLDivElement>(null);
  const [editor, setEditor] = useState<Editor | null>(null);
  const loading = useTask();
  const shownSeen = useRef(seen);
  shownSeen.current = shown?.seen ?? seen;
  const load = (): void =>
    loading.run(async () => {
      const loaded = await loadEditor().catch(() => {
        throw new ApiError(
          0,
          OFFLINE,
          "the editor did not load; if this persists, reload the page",
        );
      });
      const onInput = (text: string): void => setEdited({ text, seen: shownSeen.current });
      setEditor(host.current && new loaded.Editor(host.current, onInput));
    });
  useEffect(load, []);
  useRetry(loading.error, load);
  useEffect(() => () => editor?.close(), [editor]);
  useLayoutEffect(
    () => editor?.show({ text: shown?.text ?? "", format, isReadOnly: !mayEdit || shown === null }),
    [editor, shown, format, mayEdit],
  );
  // A save is compared with the state that the edits started from, so the next one would miss an edit that undoes this one.
  useLayoutEffect(() => editor?.lock(task.isBusy), [editor, task.isBusy]);
  useEffect(() => editor?.mark(rejection && edited ? firstProblem(rejection) : ""), [rejection]);
  const send = async (
    file: Blob,
    fileName: string,
    from: string,
    keySeparator?: string,
  ): Promise<boolean> =>
    run({
      action: "file",
      seen: from,
      name: fileName,
      base64: await toBase64(file),
      keySeparator,
      isImport: file instanceof File,
    });
  const save = (): void =>
    task.run(async () => {
      if (
        edited !== null &&
        (await send(new Blob([edited.text]), `draft.${format}`, edited.seen))
      ) {
        setEdited(null);
      }
    });
  const importFile = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const file = new FormData(form).get("file") as File;
    task.run(async () => {
      if (await send(file, file.name, seen, textField(form, "split") || undefined)) {
        form.reset();
      }
    });
  };
  const download = (event: SubmitEvent): void => {
    event.preventDefault();
    const as = textField(event.currentTarget as HTMLFormElement, "format");
    task.run(async () => {
      const { text } = await ask<NamespaceFile>(urlOf(name, { file: { download: as }, reveal }));
      const href = URL.createObjectURL(new Blob([text]));
      Object.assign(document.createElement("a"), {
        href,
        download: `${name.replaceAll("/", "-")}.${as}`,
      }).click();
      URL.revokeObjectURL(href);
    });
  };
  return (
    <section>
      <Notice error={error ?? task.error ?? loading.error} />
      <div class="row">
        <select
          aria-label="Format of the editor"
          value={format}
          disabled={edited !== null}
          onChange={({ currentTarget }) => setFormat(currentTarget.value)}
        >
          <option value="yaml">YAML</option>
          <option value="json">JSON</option>
        </select>
        <button
          type="button"
          class="main"
          hidden={!mayEdit}
          disabled={edited === null || task.isBusy}
          onClick={save}
        >
          Save to draft
        </button>
        <button
          type="button"
          hidden={edited === null}
          disabled={task.isBusy}
          onClick={() => setEdited(null)}
        >
          Undo edits
        </button>
        <button type="button" class="end" title="Ctrl+F" onClick={() => editor?.search()}>
          <Search /> Search
        </button>
      </div>
      <div class="editor" ref={host} aria-busy={shown === null || task.isBusy} />
      <p class="quiet">
        The settings with the draft applied. Comments and the order of keys are not stored.
        {hasSecrets && !reveal
          ? " Secrets are masked, also in a download. A mask that you leave unchanged keeps its secret."
          : ""}
      </p>
      <form onSubmit={download} class="row">
        <select name="format" aria-label="Format of the download">
          {DOWNLOADS.map((each) => (
            <option key={each}>{each}</option>
          ))}
        </select>
        <button type="submit">
          <Download /> Download
        </button>
      </form>
      <form class="import" onSubmit={importFile} hidden={!mayEdit}>
        <h2>Import a file</h2>
        <p class="quiet">
          A YAML, JSON, TOML, properties or env file replaces all settings of the draft.
        </p>
        <div class="row">
          <input type="file" name="file" aria-label="File to import" required />
          <label class="check">
            <input type="checkbox" name="split" value="." /> Split property names at dots
          </label>
          <button type="submit" disabled={edited !== null || task.isBusy}>
            <Upload /> Import
          </button>
        </div>
      </form>
    </section>
  );
}

/** The server detects the file's encoding, so it gets the bytes. */
async function toBase64(file: Blob): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
