import { isDeepStrictEqual } from "node:util";
import { within } from "@dt/cluster/internal";
import { releaseVariables } from "@dt/server/internal";
import type { CliContext } from "../cli-context.ts";
import { usageError } from "../cli-error.ts";
import { CliExit } from "../exit-code.ts";
import { RunningCommand } from "../running-command.ts";
import { warn, type Terminal } from "../terminal.ts";
import { followRelease, type FollowOptions, type LoadedRelease } from "./follow-release.ts";
import { ReleaseFile, type FileOptions } from "./release-file.ts";

/** SIGHUP is only forwarded, because many programs reload on it. */
const STOP_SIGNALS = ["SIGINT", "SIGTERM", "SIGQUIT"] as const;

interface ExecOptions extends FollowOptions, FileOptions {
  readonly signal?: NodeJS.Signals;
  readonly killTimeout: number;
  readonly minUptime: number;
}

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
  if (options.out === undefined && options.format !== undefined) {
    throw usageError("--format needs --out FILE");
  }
  if (options.out === undefined && options.signal !== undefined) {
    warn(
      terminal.stderr,
      "dt: warning: a signal does not change the command's environment; pass --out FILE for it to read\n",
    );
  }
  const supervisor = new Supervisor(terminal, command, options);
  const apply = (loaded: LoadedRelease): Promise<void> => supervisor.apply(loaded);
  await followRelease(context, namespace, options, apply, supervisor.exit).finally(() =>
    supervisor.close(),
  );
  context.exitCode = await supervisor.exit;
}

/** Keeps one run of the command on the latest release that it accepts. */
class Supervisor {
  readonly #terminal: Terminal;
  readonly #command: readonly string[];
  readonly #options: ExecOptions;
  readonly #file: ReleaseFile | null;
  readonly #exit = Promise.withResolvers<number>();
  #isStopping = false;
  /** The run whose exit ends dt. Null before the first release and during a restart. */
  #running: RunningCommand | null = null;
  #variables: NodeJS.ProcessEnv = {};

  constructor(terminal: Terminal, command: readonly string[], options: ExecOptions) {
    this.#terminal = terminal;
    this.#command = command;
    this.#options = options;
    this.#file =
      options.out === undefined ? null : new ReleaseFile(terminal.cwd, options.out, options);
    STOP_SIGNALS.forEach((signal) => process.on(signal, this.#onStop));
  }

  get exit(): Promise<number> {
    return this.#exit.promise;
  }

  /** Rejects if the command cannot run with the release. It then runs with the previous one. */
  async apply(loaded: LoadedRelease): Promise<void> {
    const { prefix, signal } = this.#options;
    const { stderr } = this.#terminal;
    const variables = Object.fromEntries(
      await releaseVariables(loaded.values, prefix, loaded.schema),
    );
    const restore = (await this.#file?.write(loaded)) ?? null;
    const running = this.#running;
    if (running === null) {
      this.#adopt(this.#start(variables));
    } else if (restore !== null || !isDeepStrictEqual(variables, this.#variables)) {
      const action = signal === undefined ? "restarting" : `sending ${signal} to`;
      warn(stderr, `dt: release ${loaded.release}: ${action} the command\n`);
      if (signal === undefined) {
        await this.#restart(running, variables, restore);
      } else {
        running.signal(signal);
      }
    }
    this.#variables = variables;
  }

  close(): void {
    STOP_SIGNALS.forEach((signal) => process.off(signal, this.#onStop));
  }

  async #restart(
    old: RunningCommand,
    variables: NodeJS.ProcessEnv,
    restore: (() => Promise<void>) | null,
  ): Promise<void> {
    this.#checkNotStopping();
    this.#running = null;
    old.stop(this.#options.killTimeout);
    await old.exit;
    try {
      const next = this.#start(variables);
      const code = await within(next.exit, this.#options.minUptime, 0);
      if (code !== 0) {
        throw new Error(`the command exited with code ${code} after its restart`);
      }
      this.#adopt(next);
      await (this.#isStopping ? next.exit : null);
    } catch (error) {
      await this.#revert(restore).catch(this.#exit.reject);
      throw error;
    }
  }

  async #revert(restore: (() => Promise<void>) | null): Promise<void> {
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
    running.exit.then((code) => {
      if (this.#running === running) {
        this.#isStopping = true;
        this.#exit.resolve(code);
      }
    }, this.#exit.reject);
  }

  /** A running command also receives the signal, and dt waits for its exit. */
  readonly #onStop = (): void => {
    this.#isStopping = true;
    if (this.#running === null) {
      this.#exit.resolve(CliExit.interrupted);
    }
  };
}
