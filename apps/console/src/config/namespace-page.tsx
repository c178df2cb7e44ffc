import { FileCode, GitCompareArrows, List } from "lucide-preact";
import { useState } from "preact/hooks";
import type { Namespace } from "../api/responses.ts";
import { asApiError, urlFor, type ApiError } from "../api/client.ts";
import { useLive } from "../hooks/use-live.ts";
import { countText } from "../ui/count-text.ts";
import { Freshness, isStale, Notice } from "../ui/notice.tsx";
import { Reveal } from "../ui/shown-value.tsx";
import { CompareView } from "./compare-view.tsx";
import { Draft } from "./draft.tsx";
import { FileView } from "./file-view.tsx";
import { Instances } from "./instances.tsx";
import { act, urlOf, type Run } from "./releases.ts";
import { Status } from "./status.tsx";
import { Timeline } from "./timeline.tsx";
import { Values } from "./values.tsx";

const VIEWS = { Settings: Values, File: FileView, Compare: CompareView };
const ICONS = { Settings: <List />, File: <FileCode />, Compare: <GitCompareArrows /> };
type View = keyof typeof VIEWS;

export function NamespacePage({ name }: { readonly name: string }) {
  const [reveal, setReveal] = useState(false);
  const [view, setView] = useState<View>("Settings");
  /** A view stays mounted once it was opened, so that it keeps the user's edits. */
  const [opened, setOpened] = useState<readonly View[]>([view]);
  /** The warnings and the error of the last action. */
  const [notes, setNotes] = useState<readonly string[]>([]);
  const [error, setError] = useState<ApiError | null>(null);
  const live = useLive<Namespace>(
    urlOf(name, { reveal }),
    ({ namespace }) => urlFor("/v1/watch/", `config/${namespace}`, { recursive: "" }),
  );
  const shown =
    live.value !== null && isStale(live)
      ? { ...live.value, mayEdit: false, mayPublish: false }
      : live.value;
  const run: Run = async (action) => {
    setNotes([]);
    const failure = await act(name, action).then((done) => {
      setNotes(done.notes ?? []);
      return null;
    }, asApiError);
    setError(failure);
    await live.refresh();
    return failure === null;
  };
  return (
    <>
      <p class="path">
        <a href="#/config">Configuration</a>
      </p>
      <div class="title">
        <h1>{name}</h1>
        {shown?.hasSecrets === true ? <Reveal reveal={reveal} onChange={setReveal} /> : null}
      </div>
      <Freshness of={live} />
      <div class="pinned">
        <Notice error={error} />
      </div>
      {shown === null ? null : (
        <>
          <Status namespace={shown} reveal={reveal} run={run} />
          {shown.damaged.map((text) => (
            <p key={text} class="notice">
              {text}
            </p>
          ))}
          <div class="namespace">
            <div>
              <div class="tabs">
                {(Object.keys(VIEWS) as View[]).map((each) => (
                  <button
                    key={each}
                    type="button"
                    aria-pressed={each === view}
                    onClick={() => {
                      setView(each);
                      setOpened([...new Set([...opened, each])]);
                    }}
                  >
                    {ICONS[each]} {each}
                  </button>
                ))}
                <button
                  type="button"
                  class="end drafted"
                  hidden={shown.changes.length === 0}
                  onClick={() => document.querySelector(".draft")?.scrollIntoView()}
                >
                  Review {countText(shown.changes.length, "change")}
                </button>
              </div>
              {notes.map((note) => (
                <p key={note} class="banner warning">
                  Warning: {note}.
                </p>
              ))}
              {opened.map((each) => {
                const Part = VIEWS[each];
                return (
                  <div key={each} hidden={each !== view}>
                    <Part namespace={shown} reveal={reveal} run={run} error={error} />
                  </div>
                );
              })}
              {shown.editors.length === 0 ? null : (
                <Draft namespace={shown} reveal={reveal} run={run} />
              )}
            </div>
            <aside>
              <Timeline namespace={shown} reveal={reveal} run={run} />
              <Instances instances={shown.instances} />
            </aside>
          </div>
        </>
      )}
    </>
  );
}
