import { Ban, Play, RotateCcw, Trash2 } from "lucide-preact";
import { useState } from "preact/hooks";
import type { ShownJob } from "../api/responses.ts";
import { countText, durationText } from "../ui/count-text.ts";
import { focus, onEscape } from "../ui/focus.ts";
import { readable } from "../ui/readable.ts";
import { TimeText } from "../ui/time-text.tsx";

/** Headers in which the queue stores a job's options. */
const INTERNAL_HEADER = /^dt-(?:attempts|keep-result|unique)$/u;

interface JobRowProps {
  readonly job: ShownJob;
  readonly isBusy: boolean;
  readonly onWhole: () => void;
  /** Null if the user may not change the job. */
  readonly onAction: ((action: "run" | "retry" | "remove" | "cancel") => void) | null;
}

/** Shows a job as an expandable row. */
export function JobRow({ job, isBusy, onWhole, onAction }: JobRowProps) {
  const {
    position,
    id,
    state,
    priority,
    tries,
    dueMs,
    timestampMs,
    key,
    value,
    lastError,
    stack,
    progress,
    durationMs,
    result = null,
  } = job;
  const hasFailed = state === "dead" || state === "failed";
  const isFinished = ["completed", "failed", "canceled"].includes(state);
  const ending = state === "running" ? "cancel" : "remove";
  /** The question is withdrawn if the job starts or stops meanwhile. */
  const [asked, setAsked] = useState("");
  const [partition, offset] = position.split(/[/@]/u);
  const facts = [
    ["state", state],
    ["position", `partition ${partition}, offset ${offset}`],
    ...(key === null ? [] : [["key", key]]),
    ...job.headers.filter(([name]) => !INTERNAL_HEADER.test(name)),
  ];
  const question = (
    <p class="banner warning row" role="alert" onKeyDown={onEscape(() => setAsked(""))}>
      This cannot be undone.
      <button
        type="button"
        class="danger main"
        disabled={isBusy}
        onClick={() => {
          setAsked("");
          onAction?.(ending);
        }}
      >
        Yes, {ending} it
      </button>
      <button type="button" onClick={() => setAsked("")} ref={focus}>
        Keep
      </button>
    </p>
  );
  const buttons =
    state === "running" ? (
      <p class="row">
        <button type="button" class="danger" disabled={isBusy} onClick={() => setAsked(ending)}>
          <Ban /> Cancel job
        </button>
      </p>
    ) : (
      <p class="row">
        <button
          type="button"
          disabled={isBusy}
          onClick={() => onAction?.(hasFailed ? "retry" : "run")}
        >
          {hasFailed ? <RotateCcw /> : <Play />}
          {hasFailed ? "Retry" : "Run now"}
        </button>
        <button type="button" class="danger" disabled={isBusy} onClick={() => setAsked(ending)}>
          <Trash2 /> Remove job
        </button>
      </p>
    );
  const actions = asked === ending ? question : buttons;
  return (
    <li>
      <details>
        <summary>
          <span class="id">{id ?? position.split("@")[0]}</span>
          <span class="preview">
            {priority === "normal" ? null : <span class="tag canary">{priority}</span>}
            {lastError === null ? null : <span class="reason">{lastError} </span>}
            {value}
          </span>
          {progress === null ? null : <Progress json={progress} />}
          <span class="extra">{tries === 0 ? "" : countText(tries, "attempt")}</span>
          {durationMs === undefined ? null : (
            <span class="duration">took {tookText(durationMs)}</span>
          )}
          <span class="when">
            {state === "delayed" || state === "retrying" ? (
              <>
                due <TimeText ms={dueMs} />
              </>
            ) : (
              <TimeText ms={isFinished ? dueMs : timestampMs} />
            )}
          </span>
        </summary>
        {onAction === null || (isFinished && !hasFailed) ? null : actions}
        <h2>Data</h2>
        <pre tabIndex={0}>{value === null ? <i>no value</i> : readable(value)}</pre>
        {job.isCut ? (
          <button type="button" onClick={onWhole}>
            Show the whole job
          </button>
        ) : null}
        {lastError === null ? null : (
          <>
            <h2>Last error</h2>
            <pre tabIndex={0}>{stack ?? lastError}</pre>
          </>
        )}
        {result === null ? null : (
          <>
            <h2>Result</h2>
            <pre tabIndex={0}>{readable(result)}</pre>
          </>
        )}
        {progress === null ? null : (
          <>
            <h2>Progress</h2>
            <pre tabIndex={0}>{readable(progress)}</pre>
          </>
        )}
        <dl>
          {facts.map(([name, text], at) => (
            <div key={at}>
              <dt>{name}</dt>
              <dd>{text}</dd>
            </div>
          ))}
        </dl>
      </details>
    </li>
  );
}

/** A number from 0 to 100 is a percentage, as in BullMQ. */
function Progress({ json }: { readonly json: string }) {
  const percent = Number(json);
  return percent >= 0 && percent <= 100 ? (
    <progress max={100} value={percent} title={`${json}%`} />
  ) : (
    <code class="excerpt">{json}</code>
  );
}

function tookText(ms: number): string {
  if (ms < 1000) {
    return `${ms} ms`;
  }
  return ms < 10_000 ? `${(ms / 1000).toFixed(1)} s` : durationText(ms);
}
