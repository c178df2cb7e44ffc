import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Change, Hits, Preview } from "../api/responses.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { useResponse } from "../hooks/use-response.ts";
import { useTask } from "../hooks/use-task.ts";
import { useUnsaved } from "../hooks/use-unsaved.ts";
import { countText, namesText } from "../ui/count-text.ts";
import { Notice } from "../ui/notice.tsx";
import { textField } from "../ui/text-field.ts";
import { DifferenceTable } from "./difference-table.tsx";
import {
  parseTarget,
  releaseName,
  targetText,
  urlOf,
  type PartProps,
  type Proposal,
} from "./releases.ts";
import { TargetField } from "./target-field.tsx";

interface RolloutProps extends PartProps {
  /** Default: the draft. */
  readonly release?: number;
  /** An earlier rollout of the release, whose waves and limits the form repeats. */
  readonly repeats?: Change["rollout"];
  /** Label of the submit button. */
  readonly label: string;
  /** Further buttons. */
  readonly children: ComponentChildren;
  readonly onDone?: () => void;
}

/** The form that gives a release to instances. It submits only the proposal whose preview it shows. */
export function Rollout({
  namespace,
  reveal,
  run,
  release,
  repeats,
  label,
  children,
  onDone,
}: RolloutProps) {
  const { namespace: name, seen, current, instances, mayPublish } = namespace;
  const [isForAll, setForAll] = useState(true);
  const [text, setText] = useState("");
  const [replace, setReplace] = useState(false);
  const [isRolling, setRolling] = useState(repeats !== undefined);
  const { waves, healthyMs = 30_000, timeoutMs, maxFailures } = repeats ?? {};
  const [comment, setComment] = useState("");
  useUnsaved(comment !== "");
  const task = useTask();
  const mayRoll =
    mayPublish &&
    isForAll &&
    (instances.length > 0 || repeats !== undefined) &&
    (current?.release ?? 0) !== 0 &&
    release !== current?.release;
  const isTyping = useDebounced(text) !== text;
  const isCanary = current?.rules.some((rule) => rule.release === release) === true;
  const only = isForAll
    ? undefined
    : parseTarget(
        text,
        instances.flatMap(({ addresses }) => addresses),
      );
  const proposal: Proposal | null =
    isTyping || typeof only === "string"
      ? null
      : { seen, release, only, replace: isCanary ? replace : undefined };
  const running = JSON.stringify(
    instances.map(({ id, labels, addresses }) => [id, labels, addresses]),
  );
  const { value: preview, error } = useResponse<Preview>(
    proposal && urlOf(name, { preview: proposal, reveal }),
    running,
  );
  const { value: matched } = useResponse<Hits>(
    proposal?.only ? urlOf(name, { only }) : null,
    running,
  );
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const seconds = Number(textField(event.currentTarget as HTMLFormElement, "healthy"));
    const plan = { waves, healthyMs: Math.round(seconds * 1000), timeoutMs, maxFailures };
    const rolling = mayRoll && isRolling ? plan : undefined;
    const action = release === undefined ? "publish" : "assign";
    task.run(async () => {
      if (proposal !== null && (await run({ action, comment, ...proposal, rolling }))) {
        setComment("");
        onDone?.();
        if (rolling !== undefined || release === undefined) {
          // The status at the top shows the result.
          window.scrollTo(0, 0);
        }
      }
    });
  };
  return (
    <form onSubmit={submit} class="stacked">
      <fieldset hidden={!mayPublish}>
        <legend>Target</legend>
        <label>
          <input type="radio" name="for" checked={isForAll} onChange={() => setForAll(true)} /> all
          instances
        </label>{" "}
        <label>
          <input type="radio" name="for" checked={!isForAll} onChange={() => setForAll(false)} />{" "}
          selected instances
        </label>
        {isForAll ? null : (
          <TargetField
            instances={instances}
            text={text}
            hits={matched?.hits ?? null}
            onText={setText}
          />
        )}
        {isForAll || !isCanary ? null : (
          <label>
            <input type="checkbox" checked={replace} onChange={() => setReplace(!replace)} />{" "}
            withdraw it from all other instances
          </label>
        )}
      </fieldset>
      <fieldset hidden={!mayRoll}>
        <label>
          <input type="checkbox" checked={isRolling} onChange={() => setRolling(!isRolling)} /> In
          waves, with automatic rollback
        </label>
        {isRolling && mayRoll ? (
          <label>
            Healthy seconds per wave{" "}
            <input
              type="number"
              name="healthy"
              min="0"
              step="any"
              defaultValue={healthyMs / 1000}
              required
            />
          </label>
        ) : null}
      </fieldset>
      {typeof only === "string" && text !== "" && !isTyping ? (
        <p class="notice" role="alert">
          {only}
        </p>
      ) : null}
      <Notice error={error} />
      {preview === null ? null : <Effects preview={preview} />}
      <p class="inline">
        <label hidden={!mayPublish}>
          Comment{" "}
          <input
            placeholder="reason"
            value={comment}
            onInput={({ currentTarget }) => setComment(currentTarget.value)}
          />
        </label>
        <button
          type="submit"
          class="main"
          hidden={!mayPublish}
          disabled={!mayPublish || task.isBusy || preview?.violations.length !== 0}
        >
          {proposal !== null && preview === null && error === null ? "Comparing…" : label}
        </button>
        {children}
      </p>
    </form>
  );
}

function Effects({
  preview: { audiences, canaryKeys, unmatched, violations, warnings },
}: {
  readonly preview: Preview;
}) {
  return (
    <>
      {audiences.length === 0 ? <p>No instance changes its release.</p> : null}
      {audiences.map(({ from, to, changes, instances }) => (
        <div key={`${from} ${to}`} class="audience">
          <h3>
            From {releaseName(from)} to {releaseName(to)}{" "}
            <span class="quiet">
              {instances.length === 0
                ? "moves no running instance"
                : `moves ${countText(instances.length, "instance")}: ${namesText(instances)}`}
            </span>
          </h3>
          <DifferenceTable differences={changes} from={from} to={to} />
        </div>
      ))}
      {canaryKeys.length === 0 ? null : (
        <p class="banner warning">
          This also spreads the changes of the canary release: {namesText(canaryKeys)}.
        </p>
      )}
      {unmatched.map((rule) => (
        <p key={targetText(rule)} class="banner warning">
          The target {targetText(rule)} selects none of the running instances.
        </p>
      ))}
      {warnings.map((warning) => (
        <p key={warning} class="banner warning">
          Warning: {warning}.
        </p>
      ))}
      {violations.length === 0 ? null : (
        <div class="notice" role="alert">
          <strong>These settings cannot be published.</strong>
          {violations.map((violation) => (
            <div key={violation}>{violation}</div>
          ))}
        </div>
      )}
    </>
  );
}
