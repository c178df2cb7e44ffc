import { useState } from "preact/hooks";
import type { Change, Instance, Namespace } from "../api/responses.ts";
import { asApiError, keyPath, type ApiError } from "../api/client.ts";
import { useLive } from "../hooks/use-live.ts";
import { Freshness, isStale, Notice } from "../ui/notice.tsx";
import { Reveal } from "../ui/shown-value.tsx";
import { Draft } from "./draft.tsx";
import { act, releaseName, targetText, urlOf, type Run } from "./releases.ts";
import { Timeline } from "./timeline.tsx";
import { Values } from "./values.tsx";

export function NamespacePage({ name }: { readonly name: string }) {
  const [reveal, setReveal] = useState(false);
  /** The error of the last action. */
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
    const failure = await act(name, action).then(() => null, asApiError);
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
          <Values namespace={shown} reveal={reveal} run={run} />
          {shown.editors.length === 0 ? null : (
            <Draft namespace={shown} reveal={reveal} run={run} />
          )}
          <Instances instances={shown.instances} />
          <Timeline namespace={shown} reveal={reveal} run={run} />
        </>
      )}
    </>
  );
}

/** Shows which instances get which release, and whether any of them fails to apply it. */
function RolloutSummary({ namespace: { current, instances } }: { readonly namespace: Namespace }) {
  const count = instances.filter(({ problem }) => problem !== null).length;
  return (
    <p class={`banner ${count === 0 ? "plain" : "bad"}`} role="status">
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
  const parts = current.rules.map((rule) => `${targetText(rule)}: release ${rule.release}`);
  return parts.length === 0
    ? `All instances get ${rest}.`
    : `${parts.join("; ")}; all others: ${rest}.`;
}

function Instances({ instances }: { readonly instances: readonly Instance[] }) {
  return (
    <section>
      <h2>Instances</h2>
      {instances.length === 0 ? <p>No instances are subscribed to these settings.</p> : null}
      <div class="wide">
        <table hidden={instances.length === 0}>
          <thead>
            <tr>
              <th>Instance</th>
              <th>Labels and addresses</th>
              <th>State</th>
            </tr>
          </thead>
          <tbody>
            {instances.map(({ id, addresses, labels, release, due, problem }, at) => (
              <tr key={at} class={problem === null ? "" : "bad"}>
                <td class="short">{id}</td>
                <td>
                  {[targetText({ labels }), ...addresses].filter((text) => text !== "").join(", ")}
                </td>
                <td>
                  runs {releaseName(release)}
                  {release === due ? "" : `, assigned ${due}`}
                  {problem === null ? "" : `: ${problem}`}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}
