import { useCallback, useState } from "preact/hooks";
import type { JobsPage, JobState } from "../api/responses.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { usePolled } from "../hooks/use-polled.ts";
import { useTask } from "../hooks/use-task.ts";
import { Confirmation } from "../ui/confirmation.tsx";
import { countText, durationText } from "../ui/count-text.ts";
import { Filter } from "../ui/filter.tsx";
import { Notice } from "../ui/notice.tsx";
import { JobRow } from "./job-row.tsx";
import { act, loadJobs } from "./requests.ts";
import { Schedules } from "./schedules.tsx";

const POLL_MS = 2000;
const STATES = ["waiting", "running", "delayed", "retrying", "dead"] as const;
/** What each action on jobs has done. */
const DONE = {
  run: "Promoted",
  retry: "Retried",
  remove: "Removed",
  drain: "Removed",
  retryAll: "Retried",
};

export function QueuePage({ topic, queue }: { readonly topic: string; readonly queue: string }) {
  const [state, setState] = useState<JobState>("waiting");
  /** The cursors of the pages after the first, up to the shown one. */
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const [filter, setFilter] = useState("");
  const [isConfirming, setConfirming] = useState(false);
  const [outcome, setOutcome] = useState("");
  const id = useDebounced(filter);
  const cursor = cursors.at(-1) ?? "";
  const load = useCallback(
    async () => ({
      state,
      cursor,
      id,
      page: await loadJobs<JobsPage>({ topic, queue, state, cursor, id }),
    }),
    [topic, queue, state, cursor, id],
  );
  const { value, error, refresh } = usePolled(load, POLL_MS);
  const task = useTask();
  const page = value?.page ?? null;
  const isCurrent = value?.state === state && value.cursor === cursor && value.id === id;
  const change = async (action: keyof typeof DONE, job = ""): Promise<void> => {
    const count = await act({ topic, queue, action, job, state: action === "drain" ? state : "" });
    await refresh();
    setOutcome(
      count === 0 && job !== ""
        ? "The job has started or ended meanwhile."
        : `${DONE[action]} ${countText(count, "job")}.`,
    );
    setConfirming(false);
  };
  const show = (next: JobState): void => {
    setState(next);
    setCursors([]);
    setFilter("");
    setConfirming(false);
    setOutcome("");
  };
  const toggle = async (): Promise<void> => {
    await act({ topic, queue, action: page?.isPaused === true ? "resume" : "pause" });
    await refresh();
  };
  const jobs = isCurrent ? (page?.jobs ?? []) : [];
  const mayChangeAll =
    state === "dead" ? page?.mayChangeJobs : state !== "running" && page?.mayChangeQueue;
  return (
    <>
      <p class="path">
        <a href="#/jobs">Jobs</a>
      </p>
      <div class="title">
        <h1>
          {queue} <span class="quiet">on {topic}</span>{" "}
          {page?.isPaused === true ? <span class="tag drafted">paused</span> : null}
        </h1>
        {page?.mayChangeQueue === true ? (
          <button type="button" disabled={task.isBusy} onClick={() => task.run(toggle)}>
            {page.isPaused ? "Resume queue" : "Pause queue"}
          </button>
        ) : null}
      </div>
      <p class="quiet">{page === null ? "" : settingsText(page)}</p>
      <div class="title">
        <div class="row states">
          {STATES.map((each) => (
            <button
              key={each}
              type="button"
              aria-pressed={each === state && id === ""}
              onClick={() => show(each)}
            >
              {each}{" "}
              {each === "dead" ? null : <strong>{page?.counts[each].toLocaleString("en")}</strong>}
            </button>
          ))}
        </div>
        <Filter label="Find an unfinished job by its id" value={filter} onInput={setFilter} />
      </div>
      <Notice error={task.error ?? error} />
      <p class="row">
        {mayChangeAll === true && id === "" && jobs.length > 0 && !isConfirming ? (
          <button type="button" onClick={() => setConfirming(true)}>
            {state === "dead" ? "Retry" : "Remove"} all {state} jobs
          </button>
        ) : null}
        <span role="status">{outcome}</span>
      </p>
      {isConfirming ? (
        <Confirmation
          name={queue}
          label="Queue name"
          action={state === "dead" ? "Retry all" : "Remove all"}
          onCancel={() => setConfirming(false)}
          onConfirm={() => change(state === "dead" ? "retryAll" : "drain")}
        >
          <p>This applies to every {state} job of the queue, including those on other pages.</p>
        </Confirmation>
      ) : null}
      {isCurrent && jobs.length === 0 ? (
        <p>{id === "" ? `No ${state} jobs.` : "No unfinished job has this id."}</p>
      ) : null}
      <ol class="jobs">
        {jobs.map((job) => (
          <JobRow
            key={job.position}
            job={job}
            isBusy={task.isBusy}
            onAction={
              page?.mayChangeJobs === true
                ? (action) => task.run(() => change(action, job.position))
                : null
            }
          />
        ))}
      </ol>
      {id === "" && (cursors.length > 0 || typeof page?.cursor === "string") ? (
        <p class="row">
          <button
            type="button"
            disabled={cursors.length === 0}
            onClick={() => setCursors(cursors.slice(0, -1))}
          >
            Previous
          </button>
          Page {cursors.length + 1}
          <button
            type="button"
            disabled={!isCurrent || page?.cursor === null}
            onClick={() => setCursors([...cursors, page?.cursor ?? ""])}
          >
            Next
          </button>
        </p>
      ) : null}
      <Schedules schedules={page?.schedules ?? []} onChange={refresh} />
    </>
  );
}

function settingsText({ concurrency, keyConcurrency, rate, deadLetterTopic }: JobsPage): string {
  const period = (ms: number): string => (ms < 1000 ? `${ms} ms` : durationText(ms));
  return [
    concurrency !== null && `At most ${countText(concurrency, "job")} at a time.`,
    keyConcurrency !== null && `At most ${countText(keyConcurrency, "job")} per key.`,
    rate !== null && `At most ${countText(rate.max, "job")} in ${period(rate.perMs)}.`,
    deadLetterTopic === null
      ? "The queue has no dead-letter topic."
      : `Dead jobs go to ${deadLetterTopic}.`,
  ]
    .filter(Boolean)
    .join(" ");
}
