import { Inbox, Pause, Play, RotateCcw, Trash2 } from "lucide-preact";
import { useCallback, useEffect, useState } from "preact/hooks";
import { ApiError } from "../api/client.ts";
import type { JobsPage, JobState } from "../api/responses.ts";
import { useDebounced } from "../hooks/use-debounced.ts";
import { usePolled } from "../hooks/use-polled.ts";
import { useTask } from "../hooks/use-task.ts";
import { Confirmation } from "../ui/confirmation.tsx";
import { countText, durationText } from "../ui/count-text.ts";
import { Filter } from "../ui/filter.tsx";
import { Freshness, Notice } from "../ui/notice.tsx";
import { JobRow } from "./job-row.tsx";
import { act, loadJobs } from "./requests.ts";
import { Schedules } from "./schedules.tsx";
import { Empty } from "../ui/empty.tsx";

const POLL_MS = 2000;
const STATES = [
  "waiting",
  "running",
  "delayed",
  "retrying",
  "failed",
  "dead",
  "completed",
  "canceled",
] as const;
/** A queue has these only if it keeps finished jobs. */
const OPTIONAL: ReadonlySet<JobState> = new Set(["completed", "canceled"]);
/** What each action on jobs has done. */
const DONE = {
  run: "Promoted",
  retry: "Retried",
  remove: "Removed",
  drain: "Removed",
  retryAll: "Retried",
  removeAll: "Removed",
  cancel: "Canceled",
};

type ChangeAll = "drain" | "retryAll" | "removeAll";

interface Loaded {
  readonly state: JobState;
  readonly cursor: string;
  readonly text: string;
  readonly page: JobsPage;
  /** The user may not read the dead-letter topic, so `page` has only the counts. */
  readonly denial: ApiError | null;
}

export function QueuePage({ topic, queue }: { readonly topic: string; readonly queue: string }) {
  const [state, setState] = useState<JobState>("waiting");
  /** The cursors of the pages after the first, up to the shown one. */
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const [filter, setFilter] = useState("");
  const [confirming, setConfirming] = useState<ChangeAll | null>(null);
  const [outcome, setOutcome] = useState("");
  /** The position of the job that is shown without a cut. */
  const [whole, setWhole] = useState("");
  const text = useDebounced(filter);
  const isDead = state === "dead";
  const cursor = cursors.at(-1) ?? "";
  const load = useCallback(
    async (last: Loaded | null): Promise<Loaded> => {
      const selection = isDead ? { find: text, skip: cursor || "0" } : { id: text, cursor };
      const found =
        last?.denial ??
        (await loadJobs<JobsPage>({ topic, queue, state, whole, ...selection }).catch(
          (failure: unknown) => {
            if (isDead && failure instanceof ApiError && failure.status === 403) {
              return failure;
            }
            throw failure;
          },
        ));
      if (found instanceof ApiError) {
        const other = await loadJobs<JobsPage>({ topic, queue, state: "running" });
        return { state, cursor, text, page: { ...other, jobs: [], cursor: null }, denial: found };
      }
      return { state, cursor, text, page: found, denial: null };
    },
    [topic, queue, state, cursor, text, whole],
  );
  const polled = usePolled(load, POLL_MS);
  const { value, refresh } = polled;
  const task = useTask();
  const page = value?.page ?? null;
  const isCurrent = value?.state === state && value.cursor === cursor && value.text === text;
  const change = async (action: keyof typeof DONE, job = "", history = ""): Promise<void> => {
    const count = await act({
      topic,
      queue,
      action,
      job,
      history,
      state: action === "drain" ? state : "",
    });
    await refresh();
    setOutcome(
      count === 0 && job !== ""
        ? "The job has started or ended meanwhile."
        : `${DONE[action]} ${countText(count, "job")}.${action === "cancel" ? " It runs until its handler has ended." : ""}`,
    );
    setConfirming(null);
  };
  const show = (next: JobState): void => {
    setState(next);
    setCursors([]);
    setFilter("");
    setConfirming(null);
    setOutcome("");
  };
  const toggle = async (): Promise<void> => {
    await act({ topic, queue, action: page?.isPaused === true ? "resume" : "pause" });
    await refresh();
  };
  const jobs = isCurrent ? (page?.jobs ?? []) : [];
  const denial = isCurrent ? value.denial : null;
  const isPastEnd = isCurrent && jobs.length === 0 && page?.cursor === null && cursor !== "";
  useEffect(() => {
    if (isPastEnd) {
      setCursors(cursors.slice(0, -1));
    }
  }, [value]);
  const counts = { ...page?.counts, ...page?.endedCounts };
  const mayDrain =
    page?.mayChangeQueue === true && ["waiting", "delayed", "retrying", "failed"].includes(state);
  const mayChangeAll =
    (isDead ? page?.mayChangeJobs === true : mayDrain) &&
    text === "" &&
    jobs.length > 0 &&
    confirming === null;
  const search = (next: string): void => {
    setFilter(next);
    setCursors([]);
  };
  if (page?.isUnknown === true) {
    return (
      <Empty icon={Inbox} title={`There is no queue ${queue} on ${topic}.`}>
        The first job or worker of a queue creates it. <a href="#/jobs">Show all queues</a>
      </Empty>
    );
  }
  const noMatch = isDead ? "No dead job matches." : "No job has this id.";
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
            {page.isPaused ? <Play /> : <Pause />}
            {page.isPaused ? "Resume queue" : "Pause queue"}
          </button>
        ) : null}
      </div>
      <p class="quiet">{page === null ? "" : settingsText(page)}</p>
      <div class="tabs states">
        {STATES.filter((each) => each in counts || each === state || !OPTIONAL.has(each)).map(
          (each) => (
            <button
              key={each}
              type="button"
              aria-pressed={each === state && (isDead || text === "")}
              onClick={() => show(each)}
            >
              {each}{" "}
              <span
                class={`tag ${(each === "dead" || each === "failed") && counts[each] ? "bad" : ""}`}
              >
                {page?.isExact === false && (each === "waiting" || each === "delayed") ? "≈ " : ""}
                {counts[each]?.toLocaleString("en")}
              </span>
            </button>
          ),
        )}
      </div>
      <Freshness of={polled} />
      <Notice error={task.error ?? denial} />
      <section hidden={denial !== null}>
        <div class="row">
          <Filter
            label={isDead ? "Search ids, errors and data" : "Find a job by its id"}
            value={filter}
            onInput={search}
          />
          <span role="status" class="quiet grow">
            {outcome}{" "}
            {isCurrent && isDead && text !== ""
              ? `Found ${countText(page?.matches ?? 0, "job")}.`
              : ""}
          </span>
          {mayChangeAll && isDead ? (
            <button type="button" onClick={() => setConfirming("retryAll")}>
              <RotateCcw /> Retry all dead jobs
            </button>
          ) : null}
          {mayChangeAll ? (
            <button
              type="button"
              class="danger"
              onClick={() => setConfirming(isDead ? "removeAll" : "drain")}
            >
              <Trash2 /> Remove all {state} jobs
            </button>
          ) : null}
        </div>
        {confirming === null ? null : (
          <Confirmation
            name={queue}
            label="Queue name"
            action={confirming === "retryAll" ? "Retry all" : "Remove all"}
            onCancel={() => setConfirming(null)}
            onConfirm={() => change(confirming)}
          >
            <p>This applies to every {state} job of the queue, including those on other pages.</p>
          </Confirmation>
        )}
        {isCurrent && jobs.length === 0 && !isPastEnd ? (
          <Empty icon={Inbox} title={text === "" ? `No ${state} jobs.` : noMatch} />
        ) : null}
        {jobs.length > 1 && (state === "delayed" || state === "retrying") ? (
          <p class="quiet">Each partition's jobs are listed in the order sent, not by due time.</p>
        ) : null}
        <ol class="jobs">
          {jobs.map((job) => (
            <JobRow
              key={job.position}
              job={job}
              isBusy={task.isBusy}
              onWhole={() => setWhole(job.position)}
              onAction={
                page?.mayChangeJobs === true
                  ? (action) => task.run(() => change(action, job.position, job.history))
                  : null
              }
            />
          ))}
        </ol>
        {cursors.length > 0 || typeof page?.cursor === "string" ? (
          <p class="row pages">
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
      </section>
      <Schedules schedules={page?.schedules ?? []} onChange={refresh} />
    </>
  );
}

function settingsText({
  concurrency,
  keyConcurrency,
  rate,
  deadLetterTopic,
  endedCounts,
}: JobsPage): string {
  const period = (ms: number): string => (ms < 1000 ? `${ms} ms` : durationText(ms));
  return [
    concurrency !== null && `At most ${countText(concurrency, "job")} at a time.`,
    keyConcurrency !== null && `At most ${countText(keyConcurrency, "job")} per key.`,
    rate !== null && `At most ${countText(rate.max, "job")} in ${period(rate.perMs)}.`,
    deadLetterTopic === null
      ? "Failed jobs stay in the queue."
      : `Dead jobs go to ${deadLetterTopic}.`,
    endedCounts.completed === undefined && "Set keepFinishedMs to see completed jobs.",
  ]
    .filter(Boolean)
    .join(" ");
}
