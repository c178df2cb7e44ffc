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
/** Milliseconds that a command may take to end when its lock is lost. */
const GRACE_MS = 5000;

/**
 * Runs a command with this process's own input and output, and with more variables. Ends it when `lost` is aborted. Resolves
 * with its exit code, which is 128 and more for a signal. Rejects when it cannot be started.
 */
async function runGuarded(
  [file = "", ...argv]: readonly string[],
  variables: NodeJS.ProcessEnv,
  lost: AbortSignal,
  terminal: Terminal,
): Promise<number> {
  const env = { ...process.env, ...terminal.env, ...variables };
  const pass = (signal: NodeJS.Signals): void => {
    // A terminal gives Ctrl-C to both.
    if (signal !== "SIGINT" || terminal.stdin.isTTY !== true) {
      child.kill(signal);
    }
  };
  // First: a signal that ended this process right after the start would leave the command running without its lock.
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
        const reason = `it cannot be started: ${cause.code}`;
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

/** Runs a command while nobody else has the lock, and ends with its exit code. */
export async function runLocked(
  context: CliContext,
  name: string,
  command: readonly string[],
  options: LockCommandOptions,
): Promise<void> {
  if (command.length === 0) {
    throw usageError("name a command: dt kv lock NAME -- CMD");
  }
  await withLastingTree(context, options, async (tree) => {
    const lock = await takeLock(tree, name, options);
    if (lock === null) {
      context.terminal.stderr.write(`dt: somebody else has the lock ${name}\n`);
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

/** With a command, runs it while this process leads. Without, prints who leads, until it is stopped. */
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
