import { Undo2 } from "lucide-preact";
import { useState } from "preact/hooks";
import type { Change, Differences } from "../api/responses.ts";
import { useResponse } from "../hooks/use-response.ts";
import { Notice } from "../ui/notice.tsx";
import { usePages } from "../ui/pages.tsx";
import { TimeText } from "../ui/time-text.tsx";
import { DifferenceTable } from "./difference-table.tsx";
import { targetText, urlOf, type PartProps } from "./releases.ts";
import { Rollout } from "./rollout.tsx";
import { setbacksOf } from "./setbacks.ts";

const PAGE_SIZE = 8;

/** Shows the history of a namespace, with rollback. */
export function Timeline(props: PartProps) {
  const { current, history, instances, mayPublish } = props.namespace;
  /** The release whose assignment form is open. */
  const [chosen, setChosen] = useState(0);
  // The user may have chosen another release before the response arrives.
  const close = (): void => setChosen((now) => (now === chosen ? 0 : now));
  const cancel = (
    <button type="button" onClick={close}>
      Cancel
    </button>
  );
  // The waves of a rolling release have one entry, which is its latest step.
  const steps = history.filter(
    (change, at) =>
      change.kind !== "gray" ||
      change.rollout === undefined ||
      history[at - 1]?.rollout?.release !== change.rollout.release,
  );
  const [shown, pages] = usePages(steps, PAGE_SIZE, "changes");
  const setbacks = setbacksOf(history);
  const assigned = instances.filter(({ due }) => due === current?.release);
  const isRejected =
    assigned.length > 0 &&
    assigned.every(({ problem, release, due }) => problem !== null && release !== due);
  const liveChange = history.find(
    (change) => isForAll(change) && change.release === current?.release,
  );
  const liveStyle = isRejected ? "bad" : "live";
  const previous = history.find(
    (change) =>
      isForAll(change) &&
      change.release > 0 &&
      change.release < (current?.release ?? 0) &&
      !setbacks.has(change.release),
  )?.release;
  /** The previous live release, unless its own entry is on this page. */
  const distant = shown.some(({ kind, newest }) => kind === "publish" && newest === previous)
    ? undefined
    : previous;
  const rolling = current?.rollout?.state === "running" ? current.rollout.release : null;
  const earlier = history.find(({ rollout }) => rollout?.release === chosen)?.rollout;
  if (history.length === 0) {
    return null;
  }
  return (
    <section>
      <h2>History</h2>
      <ol class="time-line">
        {shown.map((change) => {
          const { kind, newest } = change;
          const setback = kind === "publish" ? setbacks.get(newest) : undefined;
          const isLive = change === liveChange;
          const mayAssign = mayPublish && kind === "publish" && !isEverywhere(current, newest);
          const isRollback = setback === undefined && isBack(current, newest);
          const forward =
            setback === undefined ? `Roll out release ${newest}` : `Try ${newest} again`;
          const action = isRollback ? `Roll back to ${newest}` : forward;
          const style = isLive ? liveStyle : "";
          return (
            <li key={change.change} class={setback === undefined ? style : "bad"}>
              <div class="step">
                <div>
                  <strong>{describe(change)}</strong>{" "}
                  {setback === undefined ? null : <span class="tag bad">{setback}</span>}
                  {isLive ? (
                    <span class={`tag ${liveStyle}`}>
                      {isRejected ? "rejected by its instances" : "live"}
                    </span>
                  ) : null}
                  <p>
                    <TimeText ms={change.timeMs} />, {change.author}
                    {change.onBehalfOf === undefined ? "" : ` for ${change.onBehalfOf}`}
                    {commentOf(change)}
                  </p>
                </div>
                {mayAssign ? (
                  <button
                    type="button"
                    class={setback === undefined ? "" : "plain"}
                    onClick={() => setChosen(newest)}
                  >
                    {isRollback ? <Undo2 /> : null}
                    {newest === rolling ? "Skip remaining waves" : action}
                  </button>
                ) : null}
                {isLive && mayPublish && distant !== undefined ? (
                  <button type="button" onClick={() => setChosen(distant)}>
                    <Undo2 /> Roll back to {distant}
                  </button>
                ) : null}
              </div>
              {isLive && chosen === distant ? (
                <Rollout {...props} release={chosen} label="Roll back" onDone={close}>
                  {cancel}
                </Rollout>
              ) : null}
              {kind === "publish" && newest === chosen ? (
                <>
                  {setback === undefined ? null : (
                    <p class="banner warning">
                      Release {newest} {setback === "failed" ? "has failed" : `was ${setback}`}{" "}
                      before. Check that the cause is fixed.
                    </p>
                  )}
                  <Rollout
                    {...props}
                    release={chosen}
                    repeats={setback === undefined || chosen === rolling ? undefined : earlier}
                    label={isRollback ? "Roll back" : "Release"}
                    onDone={close}
                  >
                    {cancel}
                  </Rollout>
                </>
              ) : (
                <WhatChanged
                  {...props}
                  change={change}
                  before={history[history.indexOf(change) + 1]}
                />
              )}
            </li>
          );
        })}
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

/** Whether the change gave a release to all instances outside a canary. */
function isForAll({ kind, newest, release }: Change): boolean {
  return kind === "publish" ? newest === release : kind !== "gray";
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

/** Omits a comment that repeats the heading, as that of a wave does. */
function commentOf(change: Change): string {
  const { comment } = change;
  return comment === "" || describe(change).endsWith(` in ${comment}`) ? "" : `: ${comment}`;
}
