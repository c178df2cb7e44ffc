import type { AddEvent, JobEvent, RemoveEvent, ResultEvent, RunEvent } from "./job-event.ts";

/** The events of one job. */
interface JobHistory {
  readonly add: AddEvent;
  readonly runs: readonly RunEvent[];
  readonly removals: readonly RemoveEvent[];
  readonly results: readonly ResultEvent[];
}

/** Returns the violations in the history of a work queue. The history must continue until the queue is empty. */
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

/** The job cannot have finished before this time. Infinity if nothing can have finished it. */
function earliestEndMs(job: JobHistory, others: readonly JobHistory[]): number {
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
  const { add, runs, removals, results } = job;
  const { value, outcome } = add;
  if (runs.length > 0 && (outcome === "failed" || outcome === "ignored")) {
    yield `${value} ran, but its outcome was ${outcome}`;
  }
  if (isAccepted(add) && earliestEndMs(job, others) === Infinity) {
    yield `${value} was acknowledged but never finished`;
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
  for (const { add, runs } of jobs) {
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
