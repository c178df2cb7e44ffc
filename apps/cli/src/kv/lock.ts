import { hostname, constants } from "node:os";
import {
  acquireLock,
  KvElection,
  tryLock,
  type KvClient,
  type KvLeader,
  type KvLock,
} from "@dt/kv";
import { CliError, usageError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { withLastingTree, type ConnectOptions } from "../client/connect.ts";
import { StopSignal } from "../stop-signal.ts";
import { CliExit } from "../exit-code.ts";
import type { OutputFormat } from "../output.ts";
import { print, type Terminal } from "../terminal.ts";
import { shortText } from "./node-text.ts";
import { spawn } from "node:child_process";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
/** Time that a command gets to exit after its lock is lost. */
const GRACE_MS = 5000;

/**
 * Runs a command with inherited stdio and additional environment variables, and terminates it when `lost` is
 * aborted. Resolves with its exit code, or 128 plus the signal number. Rejects if it cannot be started.
 */
async function runGuarded(
  [file = "", ...argv]: readonly string[],
  variables: NodeJS.ProcessEnv,
  lost: AbortSignal,
  terminal: Terminal,
): Promise<number> {
  const env = { ...process.env, ...terminal.env, ...variables };
  const pass = (signal: NodeJS.Signals): void => {
    // A terminal sends Ctrl-C to both processes.
    if (signal !== "SIGINT" || terminal.stdin.isTTY !== true) {
      child.kill(signal);
    }
  };
  // Before the spawn: a signal that killed this process just after it would leave the command running without the lock.
  SIGNALS.forEach((signal) => process.on(signal, pass));
  const child = spawn(file, argv, { stdio: "inherit", env });
  let timer: NodeJS.Timeout | undefined;
  const end = (): void => {
    child.kill("SIGTERM");
    timer = setTimeout(() => child.kill("SIGKILL"), GRACE_MS);
  };
  lost.addEventListener("abort", end, { once: true });
  try {
    return await new Promise((resolve, reject) => {
      child.once("error", (cause: NodeJS.ErrnoException) => {
        const reason = `cannot start the command: ${cause.code}`;
        reject(new CliError({ code: "DT_CLI_FILE", file, reason }, { cause }));
      });
      child.once("exit", (code, signal) => {
        resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal]));
      });
      if (lost.aborted) {
        end();
      }
    });
  } finally {
    clearTimeout(timer);
    lost.removeEventListener("abort", end);
    SIGNALS.forEach((signal) => process.off(signal, pass));
  }
}

interface LockCommandOptions extends ConnectOptions {
  readonly ttl: number;
  /** False with --no-wait. */
  readonly wait: boolean;
  readonly value?: string;
}

/** Runs a command while holding the lock, and exits with the command's exit code. */
export async function runLocked(
  context: CliContext,
  name: string,
  command: readonly string[],
  options: LockCommandOptions,
): Promise<void> {
  if (command.length === 0) {
    throw usageError("a command is required: dt kv lock NAME -- CMD");
  }
  await withLastingTree(context, options, async (tree) => {
    const lock = await takeLock(tree, name, options);
    if (lock === null) {
      context.terminal.stderr.write(`dt: another client holds the lock ${name}\n`);
      context.exitCode = CliExit.compareFailed;
      return;
    }
    const variables = { DT_LOCK_KEY: lock.key, DT_LOCK_TOKEN: String(lock.token) };
    try {
      context.exitCode = await runGuarded(command, variables, lock.signal, context.terminal);
      lock.signal.throwIfAborted();
    } finally {
      await lock.release();
    }
  });
}

function takeLock(
  tree: KvClient,
  name: string,
  { ttl, value = `${hostname()} ${process.pid}`, wait }: LockCommandOptions,
): Promise<KvLock | null> {
  const options = { ttlMs: ttl, value };
  return wait ? acquireLock(tree, name, options) : tryLock(tree, name, options);
}

interface ElectOptions extends LockCommandOptions {
  readonly limit?: number;
  readonly output: OutputFormat;
}

/** Runs the command while this process is the leader. Without a command, prints each leader until it is stopped. */
export async function elect(
  context: CliContext,
  name: string,
  command: readonly string[],
  options: ElectOptions,
): Promise<void> {
  if (command.length > 0) {
    await runLocked(context, name, command, options);
    return;
  }
  const { limit = Infinity, output } = options;
  const observe = async (tree: KvClient): Promise<void> => {
    const stop = new StopSignal();
    let left = limit;
    try {
      for await (const leader of new KvElection(tree, name).observe(stop.signal)) {
        await print(context.terminal.stdout, leaderLine(leader, output));
        left--;
        if (left === 0) {
          break;
        }
      }
    } catch (error) {
      if (!stop.signal.aborted) {
        throw error;
      }
    } finally {
      stop.release();
    }
  };
  await withLastingTree(context, options, observe, { isRead: true });
}

function leaderLine(leader: KvLeader | null, output: OutputFormat): string {
  if (output === "json") {
    const { token, value } = leader ?? { token: 0, value: null };
    return `${JSON.stringify({ token, value: value?.toString() ?? null })}\n`;
  }
  return leader === null ? "nobody\n" : `${leader.token}  ${shortText(leader.value)}\n`;
}
