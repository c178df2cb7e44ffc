import { useState } from "preact/hooks";
import type { Change, Namespace } from "../api/responses.ts";
import { asApiError, keyPath, type ApiError } from "../api/client.ts";
import { useLive } from "../hooks/use-live.ts";
import { countText } from "../ui/count-text.ts";
import { Freshness, isStale, Notice } from "../ui/notice.tsx";
import { Reveal } from "../ui/shown-value.tsx";
import { CompareView } from "./compare-view.tsx";
import { Draft } from "./draft.tsx";
import { FileView } from "./file-view.tsx";
import { Instances } from "./instances.tsx";
import { act, releaseName, targetText, urlOf, type Run } from "./releases.ts";
import { Timeline } from "./timeline.tsx";
import { Values } from "./values.tsx";

const VIEWS = { Settings: Values, File: FileView, Compare: CompareView };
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
    ({ namespace }) => `/v1/watch/${keyPath(`config/${namespace}`)}?recursive`,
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
          <RolloutSummary namespace={shown} />
          {shown.damaged.map((text) => (
            <p key={text} class="notice">
              {text}
            </p>
          ))}
          <div class="namespace">
            <div>
              <div class="row views">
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
                    {each}
                  </button>
                ))}
                <button
                  type="button"
                  class="end drafted"
                  hidden={shown.editors.length === 0}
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
                    <Part namespace={shown} reveal={reveal} run={run} />
                  </div>
                );
              })}
              {shown.editors.length === 0 ? null : (
                <Draft namespace={shown} reveal={reveal} run={run} />
              )}
            </div>
            <aside>
              <Instances instances={shown.instances} />
              <Timeline namespace={shown} reveal={reveal} run={run} />
            </aside>
          </div>
        </>
      )}
    </>
  );
}

/** Shows which instances get which release, and whether any of them fails to apply it. */
function RolloutSummary({ namespace: { current, instances } }: { readonly namespace: Namespace }) {
  const count = instances.filter(({ problem }) => problem !== null).length;
  return (
    <p
      class={`banner ${count > 0 ? "bad" : current?.rollout?.state === "failed" ? "warning" : "plain"}`}
      role="status"
    >
      {whoRunsWhat(current)}
      {count === 0
        ? null
        : ` ${count} of ${instances.length} instances cannot apply their release and still run the previous one.`}
    </p>
  );
}

function whoRunsWhat(current: Change | null): string {
  if (current === null) {
    return "No releases yet. Add settings to the draft and publish it.";
  }
  const rest = releaseName(current.release);
  const { rollout } = current;
  if (rollout?.state === "running") {
    const { release, wave, waves, instances, healthyMs } = rollout;
    return `Release ${release} is rolling out. In wave ${wave} of ${waves.length}, ${countText(instances, "instance")} must run it for ${healthyMs / 1000} s. A failure restores ${rest}.`;
  }
  if (rollout?.state === "failed") {
    return `Release ${rollout.release} failed in wave ${rollout.wave}, and ${rest} was restored: ${rollout.problems.join("; ")}.`;
  }
  const parts = current.rules.map((rule) => `${targetText(rule)}: release ${rule.release}`);
  return parts.length === 0
    ? `All instances get ${rest}.`
    : `${parts.join("; ")}; all others: ${rest}.`;
}
