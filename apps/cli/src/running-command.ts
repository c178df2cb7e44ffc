import { spawn, type ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { constants } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { errorCodeOf } from "@dt/codec/internal";
import { CliError } from "./cli-error.ts";
import { relaySignals } from "./signals/signal-relay.ts";
import type { Terminal } from "./terminal.ts";
import { startWatchdog } from "./watchdog.ts";

const FORWARDED = ["SIGINT", "SIGQUIT", "SIGTERM", "SIGHUP"] as const;
/** Default time between SIGTERM and SIGKILL. */
export const GRACE_MS = 5000;
const POLL_MS = 25;

/**
 * A command with inherited stdio, together with the processes that it starts. Signals that ask this process to
 * exit are forwarded to all of them, and SIGUSR1 and SIGUSR2 to the first one.
 *
 * The command normally leads a new process group. Node can only create one in a new session, where programs such as
 * ssh and sudo cannot open /dev/tty. In a Linux terminal, the command therefore stays in this process's group, and its
 * processes are identified by their ancestry and by an environment variable.
 */
export class RunningCommand {
  /**
   * Resolves with the command's exit code, or 128 plus the signal number, once all its processes have exited. Those
   * that outlive the command are stopped. Rejects with DT_CLI_FILE if the command cannot be started.
   */
  readonly exit: Promise<number>;
  readonly #child: ChildProcess;
  readonly #mark = `DT_COMMAND_${randomUUID().replaceAll("-", "")}`;
  /** This process's group if the command shares it, otherwise null. */
  readonly #sharedGroup: number | null;
  /** The last members found, which remain members after their parent exits. */
  #known = new Set<number>();
  #isTerminated = false;
  #hasExited = false;

  /** `variables` are added to the environment. */
  constructor(
    [file = "", ...argv]: readonly string[],
    variables: NodeJS.ProcessEnv,
    terminal: Terminal,
  ) {
    const own = statOf(process.pid);
    this.#sharedGroup = own?.hasTerminal === true ? own.group : null;
    const detached = this.#sharedGroup === null;
    const forward = (signal: NodeJS.Signals): void => {
      // A terminal sends Ctrl-C and Ctrl-\ to the whole shared group.
      const isTyped = terminal.stdin.isTTY === true && ["SIGINT", "SIGQUIT"].includes(signal);
      if (detached || !isTyped) {
        this.kill(signal);
      }
    };
    const release = (): void => FORWARDED.forEach((signal) => process.off(signal, forward));
    // Before the spawn: a signal that killed this process just after it would leave the command running.
    FORWARDED.forEach((signal) => process.on(signal, forward));
    relaySignals();
    const env = { ...process.env, ...terminal.env, ...variables, [this.#mark]: "1" };
    const watchdog = startWatchdog(this.#mark);
    try {
      this.#child = spawn(file, argv, { stdio: "inherit", env, detached });
    } catch (error) {
      release();
      watchdog.kill("SIGKILL");
      throw notStarted(file, error);
    }
    relaySignals(this.#child);
    this.exit = this.#wait(file, watchdog).finally(release);
  }

  /** Sends a signal to all processes of the command. */
  kill(signal: NodeJS.Signals): void {
    const { pid } = this.#child;
    if (pid !== undefined && !this.#hasExited) {
      this.#isTerminated ||= signal === "SIGTERM";
      const targets = this.#sharedGroup === null ? [-pid] : this.#members(pid);
      targets.forEach((target) => send(target, signal));
    }
  }

  /** Sends a signal to the command's first process only. */
  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Sends SIGTERM, and SIGKILL after `graceMs`. Await `exit` for the result. */
  stop(graceMs: number = GRACE_MS): void {
    if (!this.#isTerminated) {
      this.kill("SIGTERM");
    }
    const force = (): void => {
      this.kill("SIGKILL");
      // A process may have forked in the meantime.
      if (!this.#hasExited) {
        setTimeout(force, POLL_MS).unref();
      }
    };
    setTimeout(force, graceMs).unref();
  }

  async #wait(file: string, watchdog: ChildProcess): Promise<number> {
    const { pid = 0 } = this.#child;
    if (pid !== 0) {
      watchdog.stdin?.write(`${this.#sharedGroup === null ? -pid : pid}\n`);
    }
    try {
      const exitCode = await new Promise<number>((resolve, reject) => {
        this.#child.once("error", (cause) => reject(notStarted(file, cause)));
        this.#child.once("exit", (code, signal) => {
          resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal]));
        });
      });
      this.stop();
      while (this.#members(pid).length > 0) {
        await sleep(POLL_MS);
      }
      return exitCode;
    } finally {
      this.#hasExited = true;
      watchdog.kill("SIGKILL");
    }
  }

  /** Returns the command's live processes. Zombies do not count, because a container may never reap them. */
  #members(leader: number): number[] {
    if (statOf(process.pid) === null) {
      return send(-leader, 0) ? [-leader] : [];
    }
    const group = readdirSync("/proc")
      .flatMap((name) => (/^\d+$/u.test(name) ? (statOf(Number(name)) ?? []) : []))
      .filter((each) => each.group === (this.#sharedGroup ?? leader) && !each.isZombie);
    const isOwn = (pid: number): boolean =>
      this.#sharedGroup === null ||
      pid === leader ||
      this.#known.has(pid) ||
      readProc(pid, "environ").includes(this.#mark);
    const members = new Set(group.map(({ pid }) => pid).filter(isOwn));
    for (const member of members) {
      group.filter(({ parent }) => parent === member).forEach(({ pid }) => members.add(pid));
    }
    this.#known = members;
    return [...members];
  }
}

export function notStarted(file: string, cause: unknown): CliError {
  const reason = `cannot start the command: ${errorCodeOf(cause)}`;
  return new CliError({ code: "DT_CLI_FILE", file, reason }, { cause });
}

/** Returns false if the target has exited or belongs to another user. */
export function send(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch (error) {
    if (errorCodeOf(error) === "ESRCH" || errorCodeOf(error) === "EPERM") {
      return false;
    }
    throw error;
  }
}

interface ProcessStat {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly isZombie: boolean;
  readonly hasTerminal: boolean;
}

/** Returns null if the process has exited or the system has no /proc. */
function statOf(pid: number): ProcessStat | null {
  const text = readProc(pid, "stat");
  // The fields follow the program name, which may itself contain parentheses.
  const [state, parent, group, , tty] = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const numbers = { pid, parent: Number(parent), group: Number(group) };
  return text === "" ? null : { ...numbers, isZombie: state === "Z", hasTerminal: tty !== "0" };
}

function readProc(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "latin1");
  } catch {
    // The process has exited, or belongs to another user.
    return "";
  }
}
