import { useCallback, useEffect, useRef, useState } from "preact/hooks";
import type { Change, Instance, Namespace } from "../api/responses.ts";
import { asApiError, type ApiError } from "../api/client.ts";
import { watchKey } from "../keys/watch-key.ts";
import { Notice } from "../ui/notice.tsx";
import { useRetry } from "../hooks/use-retry.ts";
import { Draft } from "./draft.tsx";
import { act, readNamespace, targetText, type Run } from "./releases.ts";
import { Timeline } from "./timeline.tsx";
import { Values } from "./values.tsx";

export function NamespacePage({ name }: { readonly name: string }) {
  const [shown, setShown] = useState<Namespace | null>(null);
  const [error, setError] = useState<ApiError | null>(null);
  /** Counts requests, so that only the latest one is shown, whatever the order of the responses. */
  const turn = useRef(0);
  const take = useCallback(async (response: Promise<Namespace>): Promise<boolean> => {
    const own = ++turn.current;
    try {
      const found = await response;
      if (own === turn.current) {
        setShown(found);
        setError(null);
      }
      return true;
    } catch (failure) {
      setError(asApiError(failure));
      return false;
    }
  }, []);
  const load = (): void => void take(readNamespace(name));
  // Do not retry after a rejected action, which would clear the error before the user reads it.
  useRetry(shown === null ? error : null, load);
  useEffect(() => {
    load();
    return watchKey(`config/${name}`, load);
  }, [name, take]);
  const run: Run = async (action) => {
    const isDone = await take(act(name, action));
    if (!isDone) {
      // Show concurrent changes next to the error.
      await readNamespace(name).then(setShown, () => {});
    }
    return isDone;
  };
  return (
    <>
      <p>
        <a href="#/config">Configuration</a>
      </p>
      <h1>{name}</h1>
      <Notice error={error} />
      {shown === null ? null : (
        <>
          <RolloutSummary namespace={shown} />
          {shown.damaged.map((text) => (
            <p key={text} class="notice">
              {text}
            </p>
          ))}
          <Draft namespace={shown} run={run} />
          <Values values={shown.values} run={run} />
          <Instances instances={shown.instances} />
          <Timeline namespace={shown} run={run} />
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
  const rest = current.release === 0 ? "no release" : `release ${current.release}`;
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
        <table>
          <tbody>
            {instances.map(({ id, addresses, labels, release, due, problem }) => (
              <tr key={id} class={problem === null ? "" : "bad"}>
                <td class="short">{id}</td>
                <td>
                  {[targetText({ labels }), ...addresses].filter((text) => text !== "").join(", ")}
                </td>
                <td>
                  runs release {release}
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
