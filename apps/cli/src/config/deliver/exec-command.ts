// How `dt config exec` supervises its command:
// - A release that changes a value restarts the command: dt sends SIGTERM, and SIGKILL after 5 seconds (`--kill-timeout`).
// - If the restarted command fails within a second (`--min-uptime`), dt rejects the release and runs the previous one again.
//   Otherwise dt exits when the command exits, with the same code.
// - During a rolling release, a later crash also rejects the release.
// - With a health check, a new release must also pass it within `--health-start`. During a rolling release, three failed checks
//   in a row reject it later too. A wave waits for a passing check after its healthy time. At other times dt runs no checks.
// - Another assignment ends the wait for the first health check or for `--min-uptime`. The abandoned release is not rejected.
// - dt does not run a rejected release again, even after its own restart, until the assignment or the command changes.
// - If a new release fails at dt's own start, dt exits and keeps its local copy. With an explicit `--min-uptime`, it runs
//   that copy instead.
// - `--once` runs a job, such as a migration. The job is never restarted and is not listed as an instance.
// - dt forwards SIGINT, SIGTERM, SIGQUIT, SIGHUP, SIGUSR1 and SIGUSR2.
// - `--signal HUP --out FILE` replaces a file and sends a signal instead of restarting.
// - Settings override inherited variables. `--prefix APP_` keeps publishers from setting variables such as `NODE_OPTIONS`.
import { isDeepStrictEqual } from "node:util";
import { within } from "@dt/cluster/internal";
import { ignore } from "@dt/codec/internal";
import { LastingRejection, Superseded, type Loading, type Wave } from "@dt/kv/internal";
import { releaseVariables } from "@dt/server/internal";
import type { CliContext } from "../../cli-context.ts";
import { usageError } from "../../cli-error.ts";
import { CliExit } from "../../exit-code.ts";
import { RunningCommand } from "../../running-command.ts";
import { relaySignals } from "../../signals/signal-relay.ts";
import { warn, type Terminal } from "../../terminal.ts";
import {
  followRelease,
  type Follower,
  type FollowOptions,
  type LoadedRelease,
} from "./follow-release.ts";
import { HealthCheck, type HealthOptions } from "./health-check.ts";
import { ReleaseFile, type FileOptions } from "./release-file.ts";

/** SIGHUP is only forwarded, because many programs reload on it. */
const STOP_SIGNALS = ["SIGINT", "SIGTERM", "SIGQUIT"] as const;
const MIN_UPTIME_MS = 1000;
/** A release that failed for another reason than the command, such as a full disk, is tried again after this time. */
const RETRY_MS = 5000;

interface ExecOptions extends FollowOptions, FileOptions, HealthOptions {
  readonly signal?: NodeJS.Signals;
  readonly killTimeout: number;
  readonly minUptime?: number;
  readonly once?: boolean;
}

type Restore = (() => Promise<void>) | null;
type Reject = (why: LastingRejection) => void;

/** Runs a command with the settings in its environment, and exits with the command's exit code. */
export async function execWithRelease(
  context: CliContext,
  namespace: string,
  command: readonly string[],
  options: ExecOptions,
): Promise<void> {
  const { terminal } = context;
  if (command.length === 0) {
    throw usageError("a command is required: dt config exec NAMESPACE -- CMD");
  }
  if (options.out === undefined && (options.format ?? options.key) !== undefined) {
    throw usageError(`${options.key === undefined ? "--format" : "--key"} needs --out FILE`);
  }
  if (options.out === undefined && options.signal !== undefined) {
    warn(
      terminal.stderr,
      "dt: warning: a signal does not change the command's environment; pass --out FILE for it to read\n",
    );
  }
  const supervisor = new Supervisor(terminal, command, options);
  const { once = false, cache = once ? false : undefined } = options;
  const follower: Follower = {
    apply: (...given) => supervisor.apply(...given),
    done: supervisor.exit,
    program: JSON.stringify(command),
    retryMs: RETRY_MS,
    isHidden: once,
    formats: supervisor.formats,
  };
  const following = cache === undefined ? options : { ...options, cache };
  await followRelease(context, namespace, following, follower).finally(() => supervisor.close());
  context.exitCode = await supervisor.exit;
}

/** Keeps one run of the command on the latest release that it accepts. */
class Supervisor {
  readonly #terminal: Terminal;
  readonly #command: readonly string[];
  readonly #options: ExecOptions;
  readonly #file: ReleaseFile | null;
  readonly #health: HealthCheck | null;
  /** Ends the checks of the running release. */
  #monitoring = new AbortController();
  /** Whether a health check or `--min-uptime` was given. Without them, the command may be a job that must run once. */
  readonly #isService: boolean;
  readonly #exit = Promise.withResolvers<number>();
  #isStopping = false;
  #isInterrupted = false;
  /** The run whose exit ends dt. Null before the first release, during a restart and after a crash. */
  #running: RunningCommand | null = null;
  #variables: NodeJS.ProcessEnv = {};
  /** Rejects the running release. Set while that release is rolling out, if the command has run an earlier one. */
  #reject: Reject | null = null;
  #hasChanged = false;
  /** The exit code of a crash that has rejected its release, until the command runs again. */
  #crashCode: number | null = null;

  constructor(terminal: Terminal, command: readonly string[], options: ExecOptions) {
    this.#terminal = terminal;
    this.#command = command;
    this.#options = options;
    this.#file =
      options.out === undefined ? null : new ReleaseFile(terminal.cwd, options.out, options);
    this.#health =
      (options.healthUrl ?? options.healthCmd) === undefined
        ? null
        : new HealthCheck(options, terminal);
    this.#isService = this.#health !== null || options.minUptime !== undefined;
    STOP_SIGNALS.forEach((signal) => process.on(signal, this.#onStop));
    // Between two runs, nothing else handles SIGHUP.
    process.on("SIGHUP", ignore);
    relaySignals();
  }

  get exit(): Promise<number> {
    return this.#exit.promise;
  }

  get formats(): string[] {
    return [...new Set(["env", ...(this.#file?.formats ?? [])])];
  }

  /** Rejects if the command cannot run with the release. It then runs with the previous one. */
  async apply(loaded: LoadedRelease, loading: Loading, reject: Reject): Promise<void> {
    if (this.#options.once === true && this.#running !== null) {
      return;
    }
    const { wave } = loading;
    this.#monitoring.abort();
    if (this.#health !== null) {
      wave?.reportHealth("waiting");
    }
    try {
      await this.#load(loaded, loading);
    } catch (error) {
      if (this.#crashCode !== null && !(error instanceof Superseded)) {
        this.#end(this.#crashCode);
      }
      throw error;
    }
    this.#reject = wave !== undefined && this.#hasChanged ? reject : null;
    if (wave !== undefined && !this.#isStopping) {
      void this.#monitor(wave, reject);
    }
  }

  close(): void {
    this.#monitoring.abort();
    STOP_SIGNALS.forEach((signal) => process.off(signal, this.#onStop));
    process.off("SIGHUP", ignore);
  }

  async #monitor(wave: Wave, reject: Reject): Promise<void> {
    this.#monitoring = new AbortController();
    const problem =
      (await this.#health?.untilUnhealthy(this.#variables, wave, this.#monitoring.signal)) ?? null;
    if (problem !== null && !this.#isStopping) {
      reject(new LastingRejection(problem));
    }
  }

  async #load(loaded: LoadedRelease, loading: Loading): Promise<void> {
    const { isTrial, wave } = loading;
    const { prefix, signal } = this.#options;
    const variables = Object.fromEntries(
      await releaseVariables(loaded.values, prefix, loaded.schema),
    );
    this.#checkNotStopping();
    const restore = (await this.#file?.write(loaded)) ?? null;
    const running = this.#running;
    if (running === null) {
      const isChecked = this.#health !== null && wave !== undefined;
      await (isChecked || (isTrial && this.#options.once !== true)
        ? this.#launch(variables, restore, loading)
        : this.#adopt(this.#start(variables)));
    } else if (restore !== null || !isDeepStrictEqual(variables, this.#variables)) {
      const action = signal === undefined ? "restarting" : `sending ${signal} to`;
      warn(this.#terminal.stderr, `dt: release ${loaded.release}: ${action} the command\n`);
      if (signal === undefined || this.#health !== null) {
        loading.reportStart?.();
      }
      if (signal === undefined) {
        await this.#restart(running, variables, restore, loading);
      } else {
        running.signal(signal);
        await this.#awaitChecks(running, variables, loading, 0).catch(async (error: unknown) => {
          await restore?.();
          running.signal(signal);
          throw error;
        });
      }
      this.#hasChanged = true;
    }
    this.#variables = variables;
  }

  /** After a failed trial, only a service runs again. */
  async #launch(variables: NodeJS.ProcessEnv, restore: Restore, loading: Loading): Promise<void> {
    const first = this.#start(variables);
    if (!this.#isService) {
      this.#adopt(first);
    }
    await this.#awaitUptime(first, variables, loading, "its start").catch(
      async (error: unknown) => {
        await restore?.();
        throw error;
      },
    );
    this.#adopt(first);
  }

  async #restart(
    old: RunningCommand,
    variables: NodeJS.ProcessEnv,
    restore: Restore,
    loading: Loading,
  ): Promise<void> {
    this.#checkNotStopping();
    this.#running = null;
    old.stop(this.#options.killTimeout);
    await old.exit;
    try {
      const next = this.#start(variables);
      await this.#awaitUptime(next, variables, loading, "its restart");
      this.#reject = null;
      this.#adopt(next);
      await (this.#isStopping ? next.exit : null);
    } catch (error) {
      await this.#revert(restore).catch(this.#exit.reject);
      throw error;
    }
  }

  /** Rejects if the command fails, does not become healthy or is superseded. It has then exited. */
  async #awaitUptime(
    running: RunningCommand,
    variables: NodeJS.ProcessEnv,
    loading: Loading,
    since: string,
  ): Promise<void> {
    const { minUptime = MIN_UPTIME_MS } = loading.isRevert === true ? {} : this.#options;
    const uptime = within(running.exit, minUptime, 0);
    // The wait for the health check also reports a failed start.
    uptime.catch(ignore);
    const code = await this.#awaitChecks(running, variables, loading, uptime).catch(
      async (error: unknown) => {
        running.stop(this.#options.killTimeout);
        await running.exit;
        throw error;
      },
    );
    if (code !== 0) {
      // A command that was told to stop has not failed.
      const Failure = this.#isInterrupted ? Error : LastingRejection;
      throw new Failure(`the command exited with code ${code} after ${since}`);
    }
  }

  /** Resolves with the exit code if the command exits before its health check passes, and otherwise with `uptime`. */
  async #awaitChecks(
    running: RunningCommand,
    variables: NodeJS.ProcessEnv,
    { isRevert = false, superseded }: Loading,
    uptime: Promise<number> | 0,
  ): Promise<number> {
    const checking = new AbortController();
    const check = async (): Promise<number> => {
      const health = isRevert ? null : this.#health?.untilHealthy(variables, checking.signal);
      const result = await (health ? Promise.race([running.exit, health]) : null);
      if (typeof result === "string") {
        throw new LastingRejection(result);
      }
      return result ?? uptime;
    };
    const ends = [check()];
    if (this.#isService && superseded !== undefined) {
      ends.push(
        superseded.then(() => Promise.reject(new Superseded("another release was assigned"))),
      );
    }
    try {
      return await Promise.race(ends);
    } finally {
      checking.abort();
    }
  }

  async #revert(restore: Restore): Promise<void> {
    await restore?.();
    this.#adopt(this.#start(this.#variables));
  }

  #start(variables: NodeJS.ProcessEnv): RunningCommand {
    this.#checkNotStopping();
    return new RunningCommand(this.#command, variables, this.#terminal);
  }

  #checkNotStopping(): void {
    if (this.#isStopping) {
      throw new Error("the instance is stopping");
    }
  }

  #adopt(running: RunningCommand): void {
    this.#running = running;
    this.#crashCode = null;
    running.exit.then((code) => {
      if (this.#running !== running) {
        return;
      }
      if (code === 0 || this.#isStopping || this.#reject === null) {
        this.#end(code);
      } else {
        this.#running = null;
        this.#crashCode = code;
        this.#reject(
          new LastingRejection(`the command exited with code ${code} during the rollout`),
        );
        this.#reject = null;
      }
    }, this.#exit.reject);
  }

  #end(code: number): void {
    this.#isStopping = true;
    this.#exit.resolve(code);
  }

  /** A running command also receives the signal, and dt waits for its exit. */
  readonly #onStop = (): void => {
    this.#isStopping = true;
    this.#isInterrupted = true;
    if (this.#running === null) {
      this.#exit.resolve(CliExit.interrupted);
    }
  };
}
