import type {
  AddEvent,
  JobEvent,
  RemoveEvent,
  ResultEvent,
  RetryEvent,
  RunEvent,
} from "./job-event.ts";

/** The events of one job. */
interface JobHistory {
  readonly add: AddEvent;
  readonly runs: readonly RunEvent[];
  readonly removals: readonly RemoveEvent[];
  readonly results: readonly ResultEvent[];
  /** Those that may have had an effect. */
  readonly retries: readonly RetryEvent[];
  /** How often the last list of failed jobs has it. */
  readonly listings: number;
}

/**
 * Returns the violations in the history of a work queue. Every accepted job must end completed, failed and listed, or removed or
 * replaced on request. The history must continue until no job is unfinished, and end with the list of failed jobs.
 */
export function checkJobs(events: readonly JobEvent[]): string[] {
  const problems: string[] = [];
  const jobs: JobHistory[] = [];
  for (const [value, all] of Map.groupBy(events, (each) => each.value)) {
    const add = all.find((each) => each.event === "add");
    if (add === undefined) {
      problems.push(`${value} was never sent`);
    } else {
      jobs.push({
        add,
        runs: all.filter((each) => each.event === "run"),
        removals: all.filter((each) => each.event === "remove"),
        results: all.filter((each) => each.event === "result"),
        retries: all
          .filter((each) => each.event === "retry")
          .filter(({ outcome }) => outcome !== "kept"),
        listings: all.filter((each) => each.event === "failed").length,
      });
    }
  }
  for (const [id, all] of Map.groupBy(jobs, ({ add }) => add.id)) {
    const others = id === undefined ? [] : all;
    problems.push(...all.flatMap((job) => [...checkJob(job, others), ...checkId(job, others)]));
  }
  for (const [key, all] of Map.groupBy(jobs, ({ add }) => add.orderKey)) {
    problems.push(...(key === undefined ? [] : checkOrder(all)));
  }
  return problems;
}

function isAccepted({ outcome }: AddEvent): boolean {
  return outcome === "added" || outcome === "replaced";
}

function latestMs({ outcome, endMs }: AddEvent | RemoveEvent): number {
  return outcome === "unknown" ? Infinity : endMs;
}

/** The sends that may have replaced the job. `others` have its id. */
function replacements({ add }: JobHistory, others: readonly JobHistory[]): AddEvent[] {
  return others
    .map((other) => other.add)
    .filter(
      (other) =>
        other !== add &&
        latestMs(other) >= add.startMs &&
        (other.outcome === "replaced" || (other.outcome === "unknown" && other.replaces === true)),
    );
}

/** The job cannot have finished or failed before this time. A job fails without a run if its workers die. */
function earliestEndMs(job: JobHistory, others: readonly JobHistory[]): number {
  const mayHaveFailed =
    job.listings + job.retries.length > 0 ||
    job.removals.some(({ wasFailed }) => wasFailed === true);
  return mayHaveFailed ? job.add.startMs : earliestExitMs(job, others);
}

/** The job cannot have left its queue before this time. Infinity if it was not completed, removed or replaced. */
function earliestExitMs(job: JobHistory, others: readonly JobHistory[]): number {
  return Math.min(
    ...job.runs.filter(({ isDone }) => isDone).map(({ endMs }) => endMs),
    ...job.removals.filter(({ outcome }) => outcome !== "kept").map(({ startMs }) => startMs),
    ...replacements(job, others).map(({ startMs }) => startMs),
  );
}

/** The job has finished by this time. */
function latestEndMs({ removals, results }: JobHistory): number {
  const removed = removals.filter(({ outcome }) => outcome === "removed");
  return Math.min(...[...removed, ...results].map(({ endMs }) => endMs));
}

/** Checks that an accepted job ends once and for a reason, and that no other job runs. */
function* checkJob(job: JobHistory, others: readonly JobHistory[]): Generator<string> {
  const { add, runs, removals, results, listings } = job;
  const { value, outcome } = add;
  if (runs.length > 0 && (outcome === "failed" || outcome === "ignored")) {
    yield `${value} ran, but its outcome was ${outcome}`;
  }
  if (isAccepted(add) && listings === 0 && earliestExitMs(job, others) === Infinity) {
    yield `${value} vanished: it was not completed, listed as failed or removed`;
  }
  if (listings > 0 && (outcome === "failed" || outcome === "ignored")) {
    yield `${value} is listed as failed, but its outcome was ${outcome}`;
  }
  if (listings > 0 && latestEndMs(job) < Infinity) {
    yield `${value} is listed as failed after its removal or its result`;
  }
  if (listings > 1) {
    yield `${value} is listed as failed ${listings} times`;
  }
  if (runs.some(({ startMs }) => startMs > latestEndMs(job))) {
    yield `${value} ran after its removal or its result`;
  }
  const removed = removals.filter((removal) => removal.outcome === "removed").length;
  if (removed + Number(results.length > 0) > 1) {
    yield `${value} was removed, but had already ended`;
  }
  for (const { result, endMs } of results) {
    if (result !== value || !runs.some((run) => run.isDone && run.endMs <= endMs)) {
      yield `${value} had the result ${result}, which no run of it had returned`;
    }
  }
}

/** Checks that a send is a duplicate exactly if its id has an unfinished job. */
function* checkId(job: JobHistory, others: readonly JobHistory[]): Generator<string> {
  const { value, outcome, startMs, endMs } = job.add;
  if (outcome === "added") {
    const original = others.find(
      (other) =>
        isAccepted(other.add) && other.add.endMs < startMs && earliestEndMs(other, others) > endMs,
    );
    if (original !== undefined) {
      yield `${value} was added while ${original.add.value} had its id`;
    }
  } else if (outcome === "ignored" || outcome === "replaced") {
    const mayHaveId = (other: JobHistory): boolean =>
      other !== job &&
      (isAccepted(other.add) || other.add.outcome === "unknown") &&
      other.add.startMs <= endMs &&
      latestEndMs(other) >= startMs;
    if (!others.some(mayHaveId)) {
      yield `${value} was a duplicate, but its id was free`;
    }
  }
}

/** Checks that no job of a key runs after a later one has started. */
function* checkOrder(jobs: readonly JobHistory[]): Generator<string> {
  // A failed job frees its key, so its retry follows later jobs.
  for (const { add, runs } of jobs.filter(({ retries }) => retries.length === 0)) {
    const lastMs = Math.max(...runs.map(({ startMs }) => startMs));
    const later = jobs.find(
      (other) =>
        other.add.startMs > latestMs(add) && other.runs.some(({ startMs }) => startMs < lastMs),
    );
    if (later !== undefined) {
      yield `${later.add.value} was sent after ${add.value} but started before its last run`;
    }
  }
}
