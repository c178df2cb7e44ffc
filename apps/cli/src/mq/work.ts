import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants, fstatSync } from "node:fs";
import { access } from "node:fs/promises";
import { delimiter, join } from "node:path";
import type { Readable } from "node:stream";
import type { Job, ReceivedMessage } from "@dt/mq";
import type { CliContext } from "../cli-context.ts";
import { CliError } from "../cli-error.ts";
import type { ConnectOptions } from "../client/connect.ts";
import { notStarted } from "../running-command.ts";
import { relaySignals } from "../signals/signal-relay.ts";
import { StopSignal } from "../signals/stop-signal.ts";
import { isCallError } from "../failure.ts";
import { print, warn } from "../terminal.ts";
import { withMq } from "./with-mq.ts";

/** Linux limits a variable, with its name, to 128 KiB. */
const MAX_VARIABLE_BYTES = 131_000;

/** EX_TEMPFAIL of sysexits.h. */
const EXIT_LATER = 75;
const MAX_RESULT_LENGTH = 1 << 20;

export interface WorkOptions extends ConnectOptions {
  readonly queue: string;
  readonly concurrency: number;
  readonly tries?: number;
  readonly stalls?: number;
  readonly retry: number;
  readonly jobTimeout?: number;
  readonly postpone?: number;
  readonly results: boolean;
  readonly deadLetters?: string;
  readonly tag?: readonly string[];
}

/** Passes each message to a command, or prints it, until it is stopped. */
export async function work(
  context: CliContext,
  topic: string,
  command: readonly string[],
  { queue, concurrency, tries, retry, deadLetters, tag = [], ...options }: WorkOptions,
): Promise<void> {
  const { stdout, stderr } = context.terminal;
  const [file] = command;
  if (file !== undefined) {
    await checkCommand(file);
    relaySignals();
  }
  await withMq(context, options, false, async (mq) => {
    const worker = mq.worker(queue, topic, {
      retryMs: retry,
      timeoutMs: options.jobTimeout,
      maxTries: tries,
      maxStalls: options.stalls,
      tags: tag,
      ...(deadLetters === undefined ? {} : { deadLetterTopic: deadLetters }),
      onError: (error) => {
        // Without a command, only the output can fail.
        if (error instanceof CliError || (file === undefined && !isCallError(error))) {
          // The message itself has not failed. It stays in the queue for other workers.
          throw error;
        }
        warn(stderr, `${String(error)}\n`);
      },
    });
    // The worker would retry forever, and at the start a wrong address is more likely than an outage.
    await mq.topics();
    using stop = new StopSignal();
    stop.signal.addEventListener("abort", () => void worker.close());
    await worker.run(
      (message, job) =>
        file === undefined
          ? print(stdout, `${message.text()}\n`)
          : runCommand(command, message, job, options),
      { concurrency },
    );
  });
}

/**
 * Rejects with DT_CLI_FILE if the command does not exist. Finding that out on a message would use
 * up one of its attempts.
 */
async function checkCommand(file: string): Promise<void> {
  const { PATH = "/usr/bin:/bin" } = process.env;
  const isPath = file === "" || file.includes("/");
  const candidates = isPath
    ? [file]
    : PATH.split(delimiter).map((directory) => join(directory, file));
  try {
    await Promise.any(candidates.map((candidate) => access(candidate, constants.X_OK)));
  } catch (error) {
    throw notStarted(file, (error as AggregateError).errors[0]);
  }
}

/**
 * Resolves when the command has processed the message. Rejects if it exits with a nonzero code, and
 * with DT_CLI_FILE if it would fail for every message.
 */
async function runCommand(
  [file = "", ...argv]: readonly string[],
  message: ReceivedMessage,
  job: Job,
  { postpone, results }: Pick<WorkOptions, "postpone" | "results">,
): Promise<string | undefined> {
  const { tries, signal } = job;
  const { topic, partition, offset, key } = message;
  const child = spawn(file, argv, {
    stdio: ["pipe", results ? "pipe" : "inherit", "inherit"],
    env: {
      ...process.env,
      // A variable cannot hold NUL. Decoding replaces invalid UTF-8 with the same character.
      DT_MQ_KEY: ifShort(key?.toString().replaceAll("\0", "\uFFFD") ?? ""),
      DT_MQ_KEY_BASE64: ifShort(key?.toString("base64") ?? ""),
      DT_MQ_PLACE: `${topic}/${partition}/${offset}`,
      DT_MQ_TRIES: String(tries),
    },
    // Aborted after the timeout, or when the lease has expired.
    signal,
  });
  relaySignals(child);
  await once(child, "spawn").catch((cause: NodeJS.ErrnoException) => {
    // Other errors, such as too many processes, are transient.
    throw cause.code === "ENOENT" || cause.code === "EACCES" ? notStarted(file, cause) : cause;
  });
  // A command may exit without reading its input.
  child.stdin?.on("error", () => {});
  child.stdin?.end(message.value ?? "");
  const [[code, killedBy], result] = await Promise.all([
    once(child, "exit") as Promise<[number | null, string | null]>,
    child.stdout === null ? undefined : readResult(child.stdout),
  ]);
  // The SIGPIPE may have come from the command's own connection, and only a write could tell.
  // Checking `tries` ensures that a message stops at most one worker.
  if (killedBy === "SIGPIPE" && tries === 1 && [1, 2].some(isPipe)) {
    const reason = "its output pipe was closed";
    throw new CliError({ code: "DT_CLI_FILE", file, reason });
  }
  if (code === EXIT_LATER && postpone !== undefined) {
    job.postpone(postpone);
  } else if (code !== 0) {
    throw new Error(`${file} exited with ${code ?? killedBy} at ${topic}/${partition}/${offset}`);
  }
  return result;
}

/** Reads all output. What it keeps of a long one is still too large for a result, so that the worker reports it. */
async function readResult(output: Readable): Promise<string> {
  let text = "";
  for await (const chunk of output.setEncoding("utf8")) {
    text += text.length > MAX_RESULT_LENGTH ? "" : (chunk as string);
  }
  return text.replace(/\n$/u, "");
}

/** Returns undefined, which leaves the variable unset, if the command could not start with this value. */
function ifShort(value: string): string | undefined {
  return Buffer.byteLength(value) <= MAX_VARIABLE_BYTES ? value : undefined;
}

function isPipe(fd: number): boolean {
  const stats = fstatSync(fd);
  return stats.isFIFO() || stats.isSocket();
}
