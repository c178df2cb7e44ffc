import { useState, useEffect } from "preact/hooks";
import type { Change, Namespace, Difference } from "../api/responses.ts";
import { textField } from "../ui/text-field.ts";
import { Audience, audienceOf } from "./audience.tsx";
import { targetText, compareReleases, type Run } from "./releases.ts";
import { asApiError, type ApiError } from "../api/client.ts";
import { Notice } from "../ui/notice.tsx";
import { useRetry } from "../hooks/use-retry.ts";
import { DifferenceTable } from "./difference-table.tsx";

interface TimeLineProps {
  readonly namespace: Namespace;
  readonly run: Run;
}

/** Shows the history of a namespace, with rollback. */
export function Timeline({ namespace, run }: TimeLineProps) {
  const { current, history } = namespace;
  /** The release whose assignment form is open. */
  const [chosen, setChosen] = useState(0);
  if (history.length === 0) {
    return null;
  }
  return (
    <section>
      <h2>History</h2>
      <ol class="time-line">
        {history.map((change, at) => (
          <li key={change.change}>
            <div class="step">
              <div>
                <strong>{describe(change)}</strong>
                <p>
                  {new Date(change.timeMs).toLocaleString()}, {change.author}
                  {change.comment === "" ? "" : `: ${change.comment}`}
                </p>
              </div>
              {change.kind !== "publish" || isEverywhere(current, change.newest) ? null : (
                <button type="button" onClick={() => setChosen(change.newest)}>
                  {isBack(current, change.newest)
                    ? `Roll back to ${change.newest}`
                    : `Roll out release ${change.newest}`}
                </button>
              )}
            </div>
            {change.kind === "publish" && change.newest === chosen ? (
              <Assignment
                namespace={namespace}
                release={chosen}
                run={run}
                // The user may have chosen another release before the response arrives.
                onClose={() => setChosen((now) => (now === change.newest ? 0 : now))}
              />
            ) : (
              <WhatChanged name={namespace.namespace} change={change} before={history[at + 1]} />
            )}
          </li>
        ))}
      </ol>
    </section>
  );
}

interface AssignmentProps extends TimeLineProps {
  readonly release: number;
  readonly onClose: () => void;
}

/** The form that assigns a release, with a preview of the changes. */
function Assignment({ namespace, release, run, onClose }: AssignmentProps) {
  const { current, seen } = namespace;
  const from = current?.release === release ? latestOf(current) : (current?.release ?? 0);
  const assign = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const comment = textField(form, "comment");
    void run({ action: "assign", seen, comment, release, ...audienceOf(form) }).then((isDone) => {
      if (isDone) {
        onClose();
      }
    });
  };
  return (
    <form onSubmit={assign} class="stacked">
      <ReleaseDifferences name={namespace.namespace} from={from} to={release} />
      <label>
        Comment <input name="comment" placeholder="reason" />
      </label>
      <Audience namespace={namespace} />
      <button type="submit" class="main">
        {isBack(current, release) ? "Roll back" : "Release"}
      </button>{" "}
      <button type="button" onClick={onClose}>
        Cancel
      </button>
    </form>
  );
}

interface WhatChangedProps {
  readonly name: string;
  readonly change: Change;
  /** Undefined if the previous change is not on the page. */
  readonly before: Change | undefined;
}

function WhatChanged({ name, change, before }: WhatChangedProps) {
  const [isOpen, setOpen] = useState(false);
  const [from, to] = [before === undefined ? 0 : latestOf(before), latestOf(change)];
  if (from === to || to === 0 || (before === undefined && change.change > 1)) {
    return null;
  }
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>Changes</summary>
      {isOpen ? <ReleaseDifferences name={name} from={from} to={to} /> : null}
    </details>
  );
}

/** Returns the most recently assigned release, which may be a canary release. */
function latestOf({ rules, release }: Change): number {
  return rules[0]?.release ?? release;
}

function isBack(current: Change | null, release: number): boolean {
  return current !== null && release < latestOf(current);
}

function isEverywhere(current: Change | null, release: number): boolean {
  return current?.release === release && current.rules.length === 0;
}

function describe({ kind, newest, release, rules }: Change): string {
  const [first] = rules;
  switch (kind) {
    case "publish":
      return `Release ${newest}${first?.release === newest ? ` for ${targetText(first)}` : ""}`;
    case "gray":
      return `Release ${first?.release ?? release}${first === undefined ? "" : ` for ${targetText(first)}`}`;
    case "rollback":
      return `Rollback to release ${release}`;
    case "promote":
      return `Release ${release} for all instances`;
  }
}

interface ReleaseDifferencesProps {
  readonly name: string;
  /** 0 for the state before the first release. */
  readonly from: number;
  readonly to: number;
}

/** Shows the differences between two releases. Releases are immutable, so they are loaded once. */
function ReleaseDifferences({ name, from, to }: ReleaseDifferencesProps) {
  const [found, setFound] = useState<readonly Difference[] | null>(null);
  const [error, setError] = useState<ApiError | null>(null);
  const [tries, setTries] = useState(1);
  useRetry(error, () => setTries(tries + 1));
  useEffect(() => {
    let isOver = false;
    compareReleases(name, from, to).then(
      (differences) => (isOver ? undefined : setFound(differences)),
      (failure: unknown) => (isOver ? undefined : setError(asApiError(failure))),
    );
    return () => {
      isOver = true;
    };
  }, [name, from, to, tries]);
  if (found?.length === 0) {
    return <p>The settings are identical.</p>;
  }
  return found === null ? (
    <Notice error={error} />
  ) : (
    <DifferenceTable
      differences={found}
      before={from === 0 ? "Before" : `Release ${from}`}
      after={`Release ${to}`}
    />
  );
}
