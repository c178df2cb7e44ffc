import type { QueueSendOptions, SentJob } from "@dt/mq";
import { checkJobs } from "../../../queue-histories/check-jobs.ts";
import type { JobEvent } from "../../../queue-histories/job-event.ts";
import type { Interval } from "../../checks/losses.ts";
import type { Application, Call } from "../application.ts";
import type { Client } from "../client.ts";

/** The clocks of two healthy hosts differ by less. */
const CLOCK_MS = 50;
/** A worker's default. */
const LEASE_MS = 30_000;

interface Run {
  readonly startMs: number;
  endMs: number;
  isDone: boolean;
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
  removal?: Call<boolean>;
  result?: Call<string>;
  isFinished?: Call<boolean>;
}

/** Beyond the rules of `checkJobs`, a job must not start early, while another run holds its lease, or after it has finished. */
export class JobHistory {
  readonly #app: Application;
  readonly #topic: string;
  readonly #jobs = new Map<string, TrackedJob>();
  readonly #workers = new Set<Client>();
  /** When workers have reported errors. */
  readonly #errorTimes: number[] = [];
  readonly #problems: string[] = [];

  constructor(app: Application, topic: string) {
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
    const job = { value, options, send, runs: [] };
    this.#jobs.set(value, job);
    return job;
  }

  /** Call the result when the handler ends, with the delay of the retry or null. It returns the start of the run. */
  onRun(value: string, worker: Client, signal: AbortSignal): (retryMs: number | null) => number {
    const app = this.#app;
    const { cluster, nowMs: startMs } = app;
    const job = this.#jobs.get(value);
    const run: Run = {
      startMs,
      endMs: Infinity,
      isDone: false,
      retryAtMs: 0,
      isLeased: () =>
        run.endMs === Infinity &&
        !signal.aborted &&
        worker.stalls.every(({ endMs }) => endMs < startMs),
    };
    if (job === undefined) {
      this.#problems.push(`${value} was never sent`);
    } else {
      const { send, options, runs } = job;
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
        earlier.some((each) => each.isDone && cluster.isCalmSince(each.startMs)) &&
          "again in a healthy cluster",
      ];
      this.#problems.push(
        ...problems.flatMap((text) => (text === false ? [] : `${value} started ${text}`)),
      );
      runs.push(run);
    }
    return (retryMs) => {
      const retryAtMs = signal.aborted ? 0 : app.nowMs + (retryMs ?? 0);
      Object.assign(run, {
        endMs: app.nowMs,
        isDone: retryMs === null && !signal.aborted,
        retryAtMs,
      });
      return startMs;
    };
  }

  /** Call it when the queue is empty. */
  check(): string[] {
    const byId = Map.groupBy(this.#jobs.values(), ({ options }) =>
      options.unique === undefined ? options.id : undefined,
    );
    const events = (byId.get(undefined) ?? []).flatMap((job) => this.#eventsOf(job));
    byId.delete(undefined);
    return [
      ...this.#problems,
      ...checkJobs(events),
      ...[...byId.values()].flatMap((jobs) => this.#checkDuplicates(jobs)),
    ];
  }

  /** Of the jobs with one id, exactly one runs. */
  #checkDuplicates(jobs: readonly TrackedJob[]): string[] {
    const kept = jobs.filter(({ send }) => !this.#app.cluster.losses.covers(this.#topic, send));
    const ran = kept.filter(({ runs }) => runs.length > 0).map(({ value }) => value);
    const isDue = kept.some(({ send }) => send.outcome === "ok");
    const hasFinished = jobs.some(({ runs }) => runs.some(({ isDone }) => isDone));
    return ran.length > 1 || (isDue && !hasFinished)
      ? [`of the jobs with ${String(jobs[0]?.options.id)}, [${ran.join()}] ran`]
      : [];
  }

  #eventsOf(job: TrackedJob): JobEvent[] {
    const { value, options, send, runs, removal, result, isFinished } = job;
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
      isDone: run.isDone,
    }));
    if (removal !== undefined && removal.outcome !== "failed") {
      const answer = removal.result === true ? "removed" : "kept";
      events.push({
        event: "remove",
        ...timesOf(removal),
        outcome: removal.outcome === "ok" && isKeptUntil(removal) ? answer : "unknown",
      });
    }
    if (result?.outcome === "ok" && isKeptUntil(result)) {
      events.push({ event: "result", ...timesOf(result), result: result.result });
      world.reach("result of a job");
    } else if (result?.outcome === "ok" && result.result !== value) {
      world.fail("jobs", `after a loss, the handle of ${value} got the result of ${result.result}`);
    }
    if (isFinished?.result === true && isKeptUntil(isFinished)) {
      events.push({ event: "result", ...timesOf(isFinished), result: value });
      world.reach("confirmed end of a job");
    }
    if (
      options.maxTries === 1 &&
      outcome === "added" &&
      !runs.some(({ isDone }) => isDone) &&
      this.#mayHaveStalled(job)
    ) {
      world.fail("jobs", `${value} vanished after its worker stalled`);
      return [];
    }
    const orderKey = losses.affects(this.#topic, life) ? undefined : options.key;
    const facts = {
      ...(typeof options.id === "string" && { id: options.id }),
      ...(typeof orderKey === "string" && { orderKey }),
    };
    return [
      { event: "add", ...timesOf(send), outcome, ...facts, replaces: options.unique === "replace" },
      ...events,
    ];
  }

  /** Whether a worker crashed or paused while it could have had the job, or stayed cut off for most of a lease. */
  #mayHaveStalled({ send, runs }: TrackedJob): boolean {
    const startMs = runs[0]?.startMs ?? send.startMs;
    return (
      [...this.#workers].some(({ stalls }) =>
        stalls.some((stall) => stall.endMs > startMs && stall.startMs < send.endMs + LEASE_MS),
      ) ||
      this.#errorTimes.some(
        (timeMs) => timeMs > startMs + LEASE_MS / 2 && timeMs < send.endMs + 2 * LEASE_MS,
      )
    );
  }
}
