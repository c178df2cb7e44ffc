import { FileCode, GitCompareArrows, List } from "lucide-preact";
import { useState } from "preact/hooks";
import type { Namespace } from "../api/responses.ts";
import { urlFor } from "../api/client.ts";
import { useLive } from "../hooks/use-live.ts";
import { countText } from "../ui/count-text.ts";
import { Freshness, isStale, Notice } from "../ui/notice.tsx";
import { Reveal } from "../ui/shown-value.tsx";
import { CompareView } from "./compare-view.tsx";
import { Draft } from "./draft.tsx";
import { FileView } from "./file-view.tsx";
import { Instances } from "./instances.tsx";
import { urlOf } from "./releases.ts";
import { Status } from "./status.tsx";
import { Timeline } from "./timeline.tsx";
import { useActions } from "./use-actions.tsx";
import { Values } from "./values.tsx";

const VIEWS = { Settings: Values, File: FileView, Compare: CompareView };
const ICONS = { Settings: <List />, File: <FileCode />, Compare: <GitCompareArrows /> };
type View = keyof typeof VIEWS;

export function NamespacePage({ name }: { readonly name: string }) {
  const [view, setView] = useState<View>("Settings");
  /** Masking starts the page anew, so that no part of it keeps a secret. */
  const [maskings, setMaskings] = useState(0);
  const onMask = (): void => setMaskings(maskings + 1);
  return <Page key={maskings} {...{ name, view, onMask }} onView={setView} />;
}

interface PageProps {
  readonly name: string;
  readonly view: View;
  readonly onView: (view: View) => void;
  readonly onMask: () => void;
}

function Page({ name, view, onView, onMask }: PageProps) {
  const [reveal, setReveal] = useState(false);
  /** An editor stays mounted once it was opened, so that it keeps the user's edits. */
  const [opened, setOpened] = useState<readonly View[]>([view]);
  const live = useLive<Namespace>(urlOf(name, { reveal }), ({ namespace }) =>
    urlFor("/v1/watch/", `config/${namespace}`, { recursive: "" }),
  );
  const shown =
    live.value !== null && isStale(live)
      ? { ...live.value, mayEdit: false, mayPublish: false }
      : live.value;
  const { run, notes, error, question } = useActions(name, reveal, live.refresh);
  return (
    <>
      <p class="path">
        <a href="#/config">Configuration</a>
      </p>
      <div class="title">
        <h1>{name}</h1>
        {shown?.hasSecrets === true ? (
          <Reveal reveal={reveal} onChange={reveal ? onMask : setReveal} />
        ) : null}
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
                      onView(each);
                      setOpened([
                        ...new Set([...opened.filter((other) => other !== "Compare"), each]),
                      ]);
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
              {question}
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
