import type { Job, QueueSendOptions, SentJob } from "@dt/mq";
import { checkJobs } from "../../../queue-histories/check-jobs.ts";
import type { JobEvent } from "../../../queue-histories/job-event.ts";
import type { Interval } from "../../checks/losses.ts";
import type { Application, Call } from "../application.ts";
import type { Client } from "../client.ts";

/** The clocks of two healthy hosts differ by less. */
const CLOCK_MS = 50;
/** A worker's defaults. */
const LEASE_MS = 30_000;
const MAX_STALLS = 4;

/** How an attempt has ended: the delay before the next one, or the end of the job. */
export type Ending = number | "completed" | "failed";

interface Run {
  readonly startMs: number;
  endMs: number;
  /** Null while it runs, and if it has lost its lease. */
  ending: Ending | null;
  mayUseAttempt: boolean;
  /** The next run must not start earlier. */
  retryAtMs: number;
  /** Whether its worker may still rely on the lease. */
  readonly isLeased: () => boolean;
}

/** What the clients have done with one job. */
export interface TrackedJob {
  readonly value: string;
  readonly options: QueueSendOptions;
  readonly send: Call<SentJob>;
  readonly runs: Run[];
  readonly removals: Call<boolean>[];
  readonly retries: Call<boolean>[];
  /** When a client first found it in the list of failed jobs. */
  seenFailedMs?: number;
  result?: Call<string>;
  isCompleted?: Call<boolean>;
}

/**
 * Beyond the rules of `checkJobs`, a job must not start early, while another run holds its lease, or after it has finished.
 * It fails only after its last attempt, or after more stalls than it allows.
 */
export class JobHistory {
  readonly #app: Application;
  readonly #topic: string;
  /** Whether the queue has a `keyConcurrency` of 1. */
  readonly #limitsKeys: boolean;
  readonly #jobs = new Map<string, TrackedJob>();
  readonly #workers = new Set<Client>();
  /** When workers have reported errors. */
  readonly #errorTimes: number[] = [];
  readonly #problems: string[] = [];

  constructor(app: Application, topic: string, limitsKeys: boolean) {
    this.#limitsKeys = limitsKeys;
    this.#app = app;
    this.#topic = topic;
  }

  onWorker(worker: Client): void {
    this.#workers.add(worker);
  }

  onWorkerError(): void {
    this.#errorTimes.push(this.#app.nowMs);
  }

  onSent(value: string, options: QueueSendOptions, send: Call<SentJob>): TrackedJob {
    const job = { value, options, send, runs: [], removals: [], retries: [] };
    this.#jobs.set(value, job);
    return job;
  }

  maxTriesOf(value: string): number | undefined {
    return this.#jobs.get(value)?.options.maxTries;
  }

  onSeenFailed(value: string): TrackedJob | undefined {
    const job = this.#jobs.get(value);
    if (job === undefined) {
      this.#problems.push(`${value} is listed as failed, but was never sent`);
    } else {
      job.seenFailedMs ??= this.#app.nowMs;
    }
    return job;
  }

  /** Call the result when the handler ends. It returns the start of the run. */
  onRun(value: string, worker: Client, { signal, tries }: Job): (ending: Ending) => number {
    const app = this.#app;
    const { cluster, nowMs: startMs } = app;
    const job = this.#jobs.get(value);
    const run: Run = {
      startMs,
      endMs: Infinity,
      ending: null,
      mayUseAttempt: false,
      retryAtMs: 0,
      isLeased: () =>
        run.endMs === Infinity &&
        !signal.aborted &&
        worker.stalls.every(({ endMs }) => endMs < startMs),
    };
    if (job === undefined) {
      this.#problems.push(`${value} was never sent`);
    } else {
      const { send, options, runs, retries } = job;
      const earlier = runs.filter(
        (each) => !cluster.losses.affects(this.#topic, { startMs: each.startMs, endMs: startMs }),
      );
      const problems = [
        startMs + CLOCK_MS < send.startMs + (options.delayMs ?? 0) &&
          app.hasExactTime(send.startMs) &&
          "before its delay had passed",
        earlier.some((each) => each.isLeased() && app.hasExactTime(each.startMs)) &&
          "while another worker had its lease",
        earlier.some(
          (each) =>
            each.retryAtMs > startMs + CLOCK_MS &&
            cluster.isCalmSince(each.startMs) &&
            app.hasExactTime(each.startMs),
        ) && "before its retry was due",
        earlier.some((each) => each.ending === "completed" && cluster.isCalmSince(each.startMs)) &&
          "again in a healthy cluster",
        options.maxTries === 1 &&
          earlier.length > retries.length &&
          "again, although it has one attempt",
        tries > 1 + runs.filter((each) => each.mayUseAttempt).length &&
          "with fewer attempts left, although none had failed",
      ];
      this.#problems.push(
        ...problems.flatMap((text) => (text === false ? [] : `${value} started ${text}`)),
      );
      runs.push(run);
    }
    return (ending) => {
      run.endMs = app.nowMs;
      run.mayUseAttempt = ending !== "completed";
      if (!signal.aborted) {
        run.ending = ending;
        run.retryAtMs = app.nowMs + (typeof ending === "number" ? ending : 0);
      }
      return startMs;
    };
  }

  /** Call it when no job is unfinished, with the values in the list of failed jobs. */
  check(failed: readonly string[]): string[] {
    const { nowMs } = this.#app;
    failed.forEach((value) => this.onSeenFailed(value));
    const jobs = [...this.#jobs.values()];
    const byId = Map.groupBy(jobs.filter(isDeduplicated), ({ options }) => options.id);
    const events = [
      ...jobs.flatMap((job) => this.#eventsOf(job)),
      ...failed.map((value) => ({ event: "failed", value, startMs: nowMs, endMs: nowMs }) as const),
    ];
    return [
      ...this.#problems,
      ...checkJobs(events),
      ...[...byId.values()].flatMap((each) => this.#checkDuplicates(each)),
      ...jobs.flatMap((job) => this.#checkFailure(job, failed.includes(job.value))),
    ];
  }

  /** Of the jobs with one id, exactly one runs. */
  #checkDuplicates(jobs: readonly TrackedJob[]): string[] {
    const kept = jobs.filter(({ send }) => !this.#app.cluster.losses.covers(this.#topic, send));
    const ran = kept.filter(({ runs }) => runs.length > 0).map(({ value }) => value);
    const isDue = kept.some(({ send }) => send.outcome === "ok");
    const hasRun = jobs.some(({ runs }) => runs.some(({ ending }) => ending === "completed"));
    return ran.length > 1 || (isDue && !hasRun)
      ? [`of the jobs with ${String(jobs[0]?.options.id)}, [${ran.join()}] ran`]
      : [];
  }

  /** Checks the cause of a job's first failure, and of the one after its last retry. */
  #checkFailure(job: TrackedJob, isListed: boolean): string[] {
    const { value, send, runs, retries, seenFailedMs } = job;
    const retry = retries.findLast(({ result }) => result === true);
    const hasCause = (since: Interval, endMs: number): boolean =>
      runs.some(
        (run) => run.ending === "failed" && run.endMs >= since.startMs && run.endMs <= endMs,
      ) ||
      this.#app.cluster.losses.affects(this.#topic, { startMs: since.startMs, endMs }) ||
      this.#mayHaveStalled(job, since);
    if (seenFailedMs !== undefined && !hasCause(send, seenFailedMs)) {
      return [`${value} failed before its last attempt`];
    }
    return isListed && retry !== undefined && !hasCause(retry, Infinity)
      ? [`${value} was retried, but is failed without a last attempt`]
      : [];
  }

  #eventsOf(job: TrackedJob): JobEvent[] {
    const { value, options, send, runs, removals, retries, result, isCompleted } = job;
    const { losses, world } = this.#app.cluster;
    const timesOf = ({ startMs, endMs }: Interval) => ({ value, startMs, endMs });
    const isKeptUntil = ({ endMs }: Interval): boolean =>
      !losses.covers(this.#topic, { ...send, endMs });
    const life = {
      startMs: send.startMs,
      endMs: Math.max(send.endMs, ...runs.map(({ startMs }) => startMs)),
    };
    const isStored = send.outcome === "ok" && isKeptUntil(send);
    const outcome =
      send.outcome === "failed" ? send.outcome : (isStored && send.result?.outcome) || "unknown";
    const events: JobEvent[] = runs.map((run) => ({
      event: "run",
      ...timesOf(run),
      isDone: run.ending === "completed",
    }));
    const outcomeOf = <T>(call: Call<boolean>, success: T): T | "kept" | "unknown" => {
      if (call.outcome === "unknown" || (call.outcome === "ok" && !isKeptUntil(call))) {
        return "unknown";
      }
      return call.result === true ? success : "kept";
    };
    const wasFailed = job.seenFailedMs !== undefined;
    for (const call of removals) {
      events.push({
        event: "remove",
        ...timesOf(call),
        outcome: outcomeOf(call, "removed" as const),
        wasFailed,
      });
    }
    for (const call of retries) {
      events.push({
        event: "retry",
        ...timesOf(call),
        outcome: outcomeOf(call, "retried" as const),
      });
    }
    if (result?.outcome === "ok" && isKeptUntil(result)) {
      events.push({ event: "result", ...timesOf(result), result: result.result });
      world.reach("result of a job");
    } else if (result?.outcome === "ok" && result.result !== value) {
      world.fail("jobs", `after a loss, the handle of ${value} got the result of ${result.result}`);
    }
    if (isCompleted?.result === true && isKeptUntil(isCompleted)) {
      events.push({ event: "result", ...timesOf(isCompleted), result: value });
      world.reach("confirmed end of a job");
    }
    if (isDeduplicated(job) && outcome === "ignored") {
      // For `checkJobs`, it is a send that has stored no job.
      return [{ event: "add", ...timesOf(send), outcome: "failed" }, ...events];
    }
    const orderKey = this.#limitsKeys && !losses.affects(this.#topic, life) && options.key;
    const facts = {
      ...(options.unique !== undefined && typeof options.id === "string" && { id: options.id }),
      ...(typeof orderKey === "string" && { orderKey }),
    };
    return [
      { event: "add", ...timesOf(send), outcome, ...facts, replaces: options.unique === "replace" },
      ...events,
    ];
  }

  /** Whether workers crashed, paused or stayed cut off for most of a lease often enough while they could have had the job. */
  #mayHaveStalled({ options, runs }: TrackedJob, since: Interval): boolean {
    const isOnce = options.maxTries === 1;
    const first = runs.find((run) => run.startMs >= since.startMs);
    const startMs = first?.startMs ?? since.startMs;
    const endMs = isOnce ? Math.max(startMs, since.endMs) + LEASE_MS : Infinity;
    const stalls = [...this.#workers]
      .flatMap((worker) => worker.stalls)
      .filter((stall) => stall.endMs > startMs && stall.startMs < endMs);
    const errors = this.#errorTimes.filter(
      (timeMs) => timeMs > startMs + LEASE_MS / 2 && timeMs < endMs + LEASE_MS,
    );
    return stalls.length + errors.length > (isOnce ? 0 : MAX_STALLS);
  }
}

function isDeduplicated({ options }: TrackedJob): boolean {
  return options.id !== undefined && options.unique === undefined;
}
