import { hostname } from "node:os";
import {
  acquireLock,
  KvElection,
  KvError,
  tryLock,
  type KvClient,
  type KvLeader,
  type KvLock,
} from "@dt/kv";
import { usageError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { withLastingTree, type ConnectOptions } from "../client/connect.ts";
import { StopSignal } from "../signals/stop-signal.ts";
import { CliExit } from "../exit-code.ts";
import type { OutputFormat } from "../output.ts";
import { GRACE_MS, RunningCommand } from "../running-command.ts";
import { print, type Terminal } from "../terminal.ts";
import { shortText } from "./node-text.ts";

/** A command is stopped when less than this share of the TTL is left. */
const LAST_SHARE = 0.2;
/** The share of the remaining time after which SIGKILL follows SIGTERM. */
const KILL_SHARE = 0.75;
/** Keeps the delay of a timer within its range. */
const MAX_CHECK_MS = 60_000;

/**
 * Calls `onExpiring` with the remaining time if the lock's lease is about to expire because renewals fail.
 * Returns a function that cancels the call.
 */
function beforeExpiry(
  lock: KvLock,
  ttlMs: number,
  onExpiring: (leftMs: number) => void,
): () => void {
  const marginMs = Math.min(GRACE_MS, ttlMs * LAST_SHARE);
  let timer: NodeJS.Timeout | undefined;
  const check = (): void => {
    const leftMs = lock.aliveUntilMs - performance.now();
    if (leftMs <= marginMs) {
      onExpiring(Math.max(0, leftMs));
    } else {
      timer = setTimeout(check, Math.min(leftMs - marginMs, MAX_CHECK_MS));
    }
  };
  check();
  return () => clearTimeout(timer);
}

/** Runs the command, and releases the lock once all its processes have exited. Resolves with the exit code. */
async function runHolding(
  lock: KvLock,
  ttlMs: number,
  command: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const variables = { DT_LOCK_KEY: lock.key, DT_LOCK_TOKEN: String(lock.token) };
  let isExpiring = false;
  try {
    const running = new RunningCommand(command, variables, terminal);
    lock.onLost(() => running.stop());
    const cancel = beforeExpiry(lock, ttlMs, (leftMs) => {
      isExpiring = true;
      running.stop(leftMs * KILL_SHARE);
    });
    const exitCode = await running.exit.finally(cancel);
    lock.signal.throwIfAborted();
    if (isExpiring) {
      throw new KvError({ code: "DT_KV_LOCK_LOST", key: lock.key });
    }
    return exitCode;
  } finally {
    // An expiring lease means that the cluster is unreachable, so a release would only time out.
    if (!isExpiring) {
      await lock.release();
    }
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
      await print(context.terminal.stderr, `dt: another client holds the lock ${name}\n`);
      context.exitCode = CliExit.compareFailed;
      return;
    }
    context.exitCode = await runHolding(lock, options.ttl, command, context.terminal);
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
    using stop = new StopSignal();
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
