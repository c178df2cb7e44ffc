import { useState } from "preact/hooks";
import type { Change, Differences } from "../api/responses.ts";
import { useResponse } from "../hooks/use-response.ts";
import { Notice } from "../ui/notice.tsx";
import { usePages } from "../ui/pages.tsx";
import { DifferenceTable } from "./difference-table.tsx";
import { targetText, urlOf, type PartProps } from "./releases.ts";
import { Rollout } from "./rollout.tsx";

const PAGE_SIZE = 8;

/** Shows the history of a namespace, with rollback. */
export function Timeline(props: PartProps) {
  const { current, history, mayPublish } = props.namespace;
  /** The release whose assignment form is open. */
  const [chosen, setChosen] = useState(0);
  // The user may have chosen another release before the response arrives.
  const close = (): void => setChosen((now) => (now === chosen ? 0 : now));
  // The waves of a rolling release have one entry, which is its latest step.
  const steps = history.filter(
    (change, at) =>
      change.kind !== "gray" ||
      change.rollout === undefined ||
      history[at - 1]?.rollout?.release !== change.rollout.release,
  );
  const [shown, pages] = usePages(steps, PAGE_SIZE, "changes");
  if (history.length === 0) {
    return null;
  }
  return (
    <section>
      <h2>History</h2>
      <ol class="time-line">
        {shown.map((change) => (
          <li key={change.change}>
            <div class="step">
              <div>
                <strong>{describe(change)}</strong>
                <p>
                  {new Date(change.timeMs).toLocaleString()}, {change.author}
                  {change.onBehalfOf === undefined ? "" : ` for ${change.onBehalfOf}`}
                  {change.comment === "" ? "" : `: ${change.comment}`}
                </p>
              </div>
              {!mayPublish ||
              change.kind !== "publish" ||
              isEverywhere(current, change.newest) ? null : (
                <button type="button" onClick={() => setChosen(change.newest)}>
                  {isBack(current, change.newest)
                    ? `Roll back to ${change.newest}`
                    : `Roll out release ${change.newest}`}
                </button>
              )}
            </div>
            {change.kind === "publish" && change.newest === chosen ? (
              <Rollout
                {...props}
                release={chosen}
                label={isBack(current, chosen) ? "Roll back" : "Release"}
                onDone={close}
              >
                <button type="button" onClick={close}>
                  Cancel
                </button>
              </Rollout>
            ) : (
              <WhatChanged
                {...props}
                change={change}
                before={history[history.indexOf(change) + 1]}
              />
            )}
          </li>
        ))}
      </ol>
      {pages}
    </section>
  );
}

interface WhatChangedProps extends PartProps {
  readonly change: Change;
  /** Undefined if the previous change is not on the page. */
  readonly before: Change | undefined;
}

function WhatChanged({ namespace, reveal, change, before }: WhatChangedProps) {
  const [isOpen, setOpen] = useState(false);
  const to = latestOf(change);
  const previous = before === undefined ? 0 : latestOf(before);
  // A release for all instances is compared with the previous one for all, which lacks the canary's changes.
  const from =
    change.rules.length === 0 && before !== undefined && before.release !== to
      ? before.release
      : previous;
  const url = urlOf(namespace.namespace, { from, to, reveal });
  const { value, error } = useResponse<Differences>(isOpen ? url : null, namespace.seen);
  if (from === to || to === 0 || (before === undefined && change.change > 1)) {
    return null;
  }
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>Changes</summary>
      <Notice error={error} />
      {value === null ? null : (
        <DifferenceTable differences={value.differences} from={from} to={to} />
      )}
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

function describe({ kind, newest, release, rules, rollout }: Change): string {
  const [first] = rules;
  if (rollout?.state === "running") {
    return `Release ${rollout.release} ${kind === "publish" ? "in waves" : `in wave ${rollout.wave} of ${rollout.waves.length}`}`;
  }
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
