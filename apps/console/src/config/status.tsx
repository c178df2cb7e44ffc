import { Check, OctagonX, X } from "lucide-preact";
import { useState } from "preact/hooks";
import type { Change, Instance } from "../api/responses.ts";
import { useTask } from "../hooks/use-task.ts";
import { countText } from "../ui/count-text.ts";
import { focus, onEscape } from "../ui/focus.ts";
import { byId, releaseName, targetText, type PartProps } from "./releases.ts";

/** With more instances, each is a square without its name. */
const MAX_NAMED = 24;

type Rollout = NonNullable<Change["rollout"]>;

/** Shows which instances get which release, the waves of a rollout, and whether any instance fails. */
export function Status({ namespace: { current, instances, mayPublish }, run }: PartProps) {
  const rollout = current?.rollout;
  const count = instances.filter(({ problem }) => problem !== null).length;
  const isRolling = rollout?.state === "running";
  /** The release whose stop needs confirmation. */
  const [asked, setAsked] = useState(0);
  const task = useTask();
  const stop = (): void =>
    task.run(async () => {
      await run({ action: "stop", release: asked });
      setAsked(0);
    });
  return (
    <section class={`status ${count > 0 || rollout?.state === "failed" ? "bad" : ""}`}>
      <div class="title">
        <p role="status">
          {whoRunsWhat(current)}
          {count === 0
            ? null
            : ` ${count} of ${instances.length} instances cannot apply their release and still run the previous one.`}
        </p>
        {isRolling && mayPublish && asked !== rollout.release ? (
          <button type="button" class="danger" onClick={() => setAsked(rollout.release)}>
            <OctagonX /> Stop
          </button>
        ) : null}
      </div>
      {rollout?.state === "failed" ? (
        <ul class="problems">
          {rollout.problems.map((problem) => (
            <li key={problem}>{problem}</li>
          ))}
        </ul>
      ) : null}
      {isRolling && asked === rollout.release ? (
        <p class="banner warning row" role="alert" onKeyDown={onEscape(() => setAsked(0))}>
          The instances with release {asked} return to their previous release.
          <button
            type="button"
            class="danger main"
            disabled={task.isBusy}
            onClick={stop}
            ref={focus}
          >
            Stop and restore release {current?.release}
          </button>
          <button type="button" onClick={() => setAsked(0)}>
            Continue the rollout
          </button>
        </p>
      ) : null}
      {rollout === undefined || rollout.state === "done" ? null : <Waves {...rollout} />}
      {instances.length === 0 ? null : <Fleet instances={instances} live={current?.release ?? 0} />}
    </section>
  );
}

function Waves({ waves, wave, state }: Rollout) {
  return (
    <ol class="waves" aria-label="Waves">
      {waves.map((percent, at) => {
        const otherStep = at + 1 < wave ? "reached" : "pending";
        const step = at + 1 === wave ? state : otherStep;
        return (
          <li key={percent} class={step}>
            <strong>
              {step === "reached" ? <Check /> : null}
              {step === "failed" ? <X /> : null} {percent} %
            </strong>{" "}
            Wave {at + 1}: {step === "pending" && state === "failed" ? "not started" : step}
          </li>
        );
      })}
    </ol>
  );
}

/** Shows every instance, grouped by its state. */
function Fleet({
  instances,
  live,
}: {
  readonly instances: readonly Instance[];
  readonly live: number;
}) {
  const stateOf = ({ problem, release, due, starting }: Instance): string => {
    if (problem !== null) {
      return "failing";
    }
    if (starting !== undefined) {
      return `starting ${releaseName(starting)}`;
    }
    return release === due ? `on ${releaseName(release)}` : `loading ${releaseName(due)}`;
  };
  const styleOf = ({ problem, release, due }: Instance): string => {
    if (problem !== null) {
      return "bad";
    }
    const settled = release === live ? "live" : "canary";
    return release === due ? settled : "drafted";
  };
  const groups = [...Map.groupBy(instances, stateOf)].toSorted(([a], [b]) => a.localeCompare(b));
  return (
    <dl class="fleet">
      {groups.map(([state, all]) => (
        <div key={state}>
          <dt>
            <strong>{all.length}</strong> {state}
          </dt>
          <dd>
            {all.toSorted(byId).map((each, at) => (
              <span
                key={at}
                class={`tag ${styleOf(each)}`}
                title={[each.id, each.problem ?? []].flat().join(": ")}
              >
                {instances.length > MAX_NAMED ? null : each.id}
              </span>
            ))}
          </dd>
        </div>
      ))}
    </dl>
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
    return `Release ${rollout.release} failed in wave ${rollout.wave}, and ${rest} was restored: `;
  }
  const parts = current.rules.map((rule) => `${targetText(rule)}: release ${rule.release}`);
  return parts.length === 0
    ? `All instances get ${rest}.`
    : `${parts.join("; ")}; all others: ${rest}.`;
}
