import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import type { SeedFocus } from "@dt/raft/testing/internal";
import type { CliContext } from "../cli-context.ts";
import { StopSignal } from "../signals/stop-signal.ts";
import { CliExit } from "../exit-code.ts";
import { type Progress, startProgress } from "../progress.ts";
import { print } from "../terminal.ts";
import { SearchTotals } from "./search-totals.ts";
import type { RangeReport, SeedRange } from "./sim-worker.ts";

export interface SearchOptions {
  readonly from: number;
  /** Infinity runs as many seeds as the time allows. */
  readonly count: number;
  readonly focus: SeedFocus | null;
  readonly limitMs: number;
  readonly workers: number;
}

/** Seeds in one work item, which takes about a second. */
const RANGE = 20;

/** Stop after this many failed seeds, because more would likely repeat the same failure. */
const MAX_FAILURES = 20;

const WORKER = fileURLToPath(new URL("sim-worker.js", import.meta.url));

/** Runs seeds in worker processes and prints a summary. Sets the exit code if the search fails. */
export async function searchSeeds(context: CliContext, options: SearchOptions): Promise<void> {
  const stop = new StopSignal();
  const search = new Search(context, options, stop.signal);
  try {
    await search.run();
  } finally {
    stop.release();
  }
  await print(context.terminal.stdout, search.summary());
  if (search.totals.hasFailed) {
    context.exitCode = CliExit.failed;
  }
}

class Search {
  readonly totals = new SearchTotals();
  readonly #options: SearchOptions;
  readonly #signal: AbortSignal;
  readonly #progress: Progress;
  readonly #startMs = performance.now();
  #nextSeed: number;
  #elapsedMs = 0;

  constructor({ terminal }: CliContext, options: SearchOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#nextSeed = options.from;
    const total = Number.isFinite(options.count) ? options.count : 0;
    this.#progress = startProgress(terminal.stderr, "seeds", total);
  }

  async run(): Promise<void> {
    const { workers, count } = this.#options;
    const wanted = Math.min(workers, Math.ceil(count / RANGE));
    try {
      await Promise.all(Array.from({ length: wanted }, () => this.#work()));
    } finally {
      this.#progress.stop();
      this.#elapsedMs = performance.now() - this.#startMs;
    }
  }

  summary(): string {
    return this.totals.text(this.#options.from, this.#options.focus, this.#elapsedMs);
  }

  /** Runs one worker process until no seeds are left. */
  async #work(): Promise<void> {
    const worker = fork(WORKER, ["sim-worker"], { stdio: ["ignore", "inherit", "inherit", "ipc"] });
    const ended = once(worker, "exit");
    try {
      for (let range = this.#nextRange(); range !== null; range = this.#nextRange()) {
        worker.send(range);
        const report = await nextReport(worker);
        this.totals.add(report);
        this.#progress.advance(report.done);
      }
    } finally {
      if (worker.connected) {
        worker.disconnect();
      }
      await ended;
    }
  }

  #nextRange(): SeedRange | null {
    const { from, count, limitMs, focus } = this.#options;
    const isOver = performance.now() - this.#startMs >= limitMs || this.#signal.aborted;
    const left = from + count - this.#nextSeed;
    if (isOver || left <= 0 || this.totals.failures >= MAX_FAILURES) {
      return null;
    }
    const range = { from: this.#nextSeed, count: Math.min(RANGE, left), focus };
    this.#nextSeed += range.count;
    return range;
  }
}

/** Resolves with the worker's next report. Rejects if the worker exits first. */
async function nextReport(worker: ChildProcess): Promise<RangeReport> {
  const settled = new AbortController();
  const { signal } = settled;
  const death = once(worker, "exit", { signal }).then(([code, reason]: unknown[]) => {
    throw new Error(`a search worker exited unexpectedly with ${String(code ?? reason)}`);
  });
  try {
    const [report] = (await Promise.race([once(worker, "message", { signal }), death])) as [
      RangeReport,
    ];
    return report;
  } finally {
    death.catch(() => undefined);
    settled.abort();
  }
}
