import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import type { Patch } from "../../exam/patch.ts";
import type { Failure } from "../runtime/world.ts";

export interface RunRequest {
  readonly seed: number;
  readonly focus?: readonly string[];
  readonly isVerbose?: boolean;
  /** The URL of a module with `SCENARIOS`, and a title. Default: a random run. */
  readonly scenario?: readonly [url: string, title: string];
}

export interface RunResult {
  readonly failures: readonly Failure[];
  readonly story: readonly string[];
  readonly digest: number;
  /** See `World.reached`. */
  readonly reached: Readonly<Record<string, number>>;
  readonly virtualMs: number;
  /** With `coverage`, by file, 1 for each line of code that the run has executed, and 0 for the others. */
  readonly lines?: Readonly<Record<string, number[]>> | undefined;
}

export interface SimulatorOptions {
  readonly patches?: readonly Patch[];
  /** The folder of a package whose executed lines are counted. */
  readonly coverage?: string | undefined;
}

/** A run that takes this long in real time is in an endless loop. */
const HUNG_MS = 600_000;
/** The process grows by a few megabytes with each run. */
const RUNS_PER_PROCESS = 150;

/** Without these, the buffers of the simulated disks cause several full garbage collections in each second. */
const V8_FLAGS = [
  "--max-semi-space-size=32",
  "--initial-old-space-size=512",
  "--external-memory-accounted-in-global-limit",
];

/** A child process that plays one run at a time. It keeps the optimized code, so its later runs are much faster. */
export class Simulator implements AsyncDisposable {
  readonly #options: SimulatorOptions;
  #child: ChildProcess | null = null;
  #runs = 0;

  constructor(options: SimulatorOptions = {}) {
    this.#options = options;
  }

  async run(request: RunRequest): Promise<RunResult> {
    if (++this.#runs % RUNS_PER_PROCESS === 0) {
      await this[Symbol.asyncDispose]();
    }
    const child = (this.#child ??= fork(
      new URL("worker.js", import.meta.url),
      [JSON.stringify(this.#options)],
      {
        execArgv: V8_FLAGS,
      },
    ));
    return new Promise((resolve) => {
      const timer = setTimeout(() => child.kill("SIGKILL"), HUNG_MS);
      const finish = (result: RunResult): void => {
        clearTimeout(timer);
        child.off("exit", onExit);
        resolve(result);
      };
      const onExit = (code: number | null, signal: string | null): void => {
        this.#child = null;
        finish({
          failures: [{ check: "exception", detail: `the simulator ended with ${code ?? signal}` }],
          story: [],
          digest: 0,
          reached: {},
          virtualMs: 0,
        });
      };
      child.once("message", finish).once("exit", onExit).send(request);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child?.kill("SIGKILL") === true) {
      await once(this.#child, "exit");
    }
    this.#child = null;
  }
}
