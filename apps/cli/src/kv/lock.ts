import { hostname } from "node:os";
import {
  acquireLock,
  KvElection,
  tryLock,
  type KvClient,
  type KvLeader,
  type KvLock,
} from "@dt/kv";
import { CliError } from "../cli-error.ts";
import type { CliContext } from "../cli-context.ts";
import { withLastingTree, type ConnectOptions } from "../cluster/connect.ts";
import { StopSignal } from "../dev/stop-signal.ts";
import { CliExit } from "../exit-code.ts";
import type { OutputFormat } from "../output.ts";
import { print } from "../terminal.ts";
import { runGuarded } from "./guarded-command.ts";
import { shortText } from "./node-text.ts";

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
    throw new CliError({ code: "DT_CLI_USAGE", message: "name a command: dt kv lock NAME -- CMD" });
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
