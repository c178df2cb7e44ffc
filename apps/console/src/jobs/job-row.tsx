import type { ShownJob } from "../api/responses.ts";
import { countText } from "../ui/count-text.ts";
import { readable } from "../ui/readable.ts";
import { TimeText } from "./time-text.tsx";

interface JobRowProps {
  readonly job: ShownJob;
  readonly isBusy: boolean;
  /** Null if the user may not change the job. */
  readonly onAction: ((action: "run" | "retry" | "remove") => void) | null;
}

/** Shows a job as an expandable row. */
export function JobRow({ job, isBusy, onAction }: JobRowProps) {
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
  } = job;
  const isDead = state === "dead";
  const facts = [
    ["state", state],
    ["position", position],
    ...(key === null ? [] : [["key", key]]),
    ...job.headers,
  ];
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
          <span class="when">
            {state === "delayed" || state === "retrying" ? (
              <>
                due <TimeText ms={dueMs} />
              </>
            ) : (
              <TimeText ms={timestampMs} />
            )}
          </span>
        </summary>
        {onAction === null ||
        ["running", "completed", "failed", "canceled"].includes(state) ? null : (
          <p class="row">
            <button
              type="button"
              disabled={isBusy}
              onClick={() => onAction(isDead ? "retry" : "run")}
            >
              {isDead ? "Retry" : "Run now"}
            </button>
            <button
              type="button"
              class="danger"
              disabled={isBusy}
              onClick={() => onAction("remove")}
            >
              Remove job
            </button>
          </p>
        )}
        <h3>Data</h3>
        <pre>{value === null ? <i>no value</i> : readable(value)}</pre>
        {lastError === null ? null : (
          <>
            <h3>Last error</h3>
            <pre>{stack ?? lastError}</pre>
          </>
        )}
        {progress === null ? null : (
          <>
            <h3>Progress</h3>
            <pre>{readable(progress)}</pre>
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
