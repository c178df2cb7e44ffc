import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { definedFields } from "@dt/codec/internal";
import { asJob, MqError, type Message, type Producer, type StoredRun } from "@dt/mq";
import type { CliContext } from "../cli-context.ts";
import { CliError, usageError, messageOf } from "../cli-error.ts";
import type { ConnectOptions } from "../client/connect.ts";
import { isCallError } from "../failure.ts";
import { chunksOf, readInput } from "../input/input.ts";
import { interruptible } from "../input/interruptible.ts";
import { printOutput } from "../output.ts";
import { startCount, type Progress } from "../progress.ts";
import { readLines, type Line } from "../input/read-lines.ts";
import { StopSignal } from "../signals/stop-signal.ts";
import type { Terminal } from "../terminal.ts";
import { parseMessage } from "./parse-message.ts";
import { withMq } from "./with-mq.ts";

export const INPUT_FORMATS = ["lines", "json", "whole"] as const;

export interface ProduceOptions extends ConnectOptions {
  readonly file?: string;
  readonly format: (typeof INPUT_FORMATS)[number];
  readonly skipEmptyLines: boolean;
  readonly key?: string;
  readonly header?: Readonly<Record<string, string>>;
  readonly partition?: number;
  readonly compression: string;
  readonly delay?: number;
  readonly tag?: string;
  readonly id?: string;
  readonly output: "table" | "json";
}

/** Messages in one `sendBatch` call, and the number of such calls in flight. */
const CHUNK = 1000;
const CHUNKS = 4;
/** Sends a partial chunk after this time, so that slow input is not held back. */
const LINGER_MS = 20;
/** Every topic accepts a message of this size. */
const SMALL_BYTES = 512;
/** Every topic accepts a timestamp that is this far in the future. */
const SOON_MS = 1_800_000;

/** A message, and the number of the input line that it came from. */
interface InputMessage {
  readonly message: Message;
  readonly line?: number;
}

/** The messages of each chunk of the input. An invalid line throws in its turn. */
type Source = Iterable<Iterable<InputMessage>> | AsyncIterable<Iterable<InputMessage>>;

export async function produce(
  context: CliContext,
  topic: string,
  values: readonly string[],
  options: ProduceOptions,
): Promise<void> {
  if (values.length > 0 && options.file !== undefined) {
    throw usageError("pass the messages either as arguments or with --file");
  }
  const { key, header, partition, compression, timeout: timeoutMs } = options;
  const given = definedFields({ key, partition });
  const job = definedFields({ delayMs: options.delay, tag: options.tag, id: options.id });
  const hasFields = Object.keys({ ...given, ...header }).length > 0;
  const isJob = Object.keys(job).length > 0;
  const finish = (message: Message): Message => {
    const whole = hasFields
      ? { ...message, ...given, headers: { ...message.headers, ...header } }
      : message;
    return isJob ? asJob(whole, job) : whole;
  };
  const interruption = new AbortController();
  const messages =
    values.length > 0
      ? [values.map((value) => ({ message: { value } }))]
      : readMessages(context.terminal, options, interruption.signal);
  const source = options.id === undefined ? messages : [await atMostOne(messages)];
  const runs = await withMq(context, options, false, async (mq) => {
    await using producer = mq.producer({ compression, timeoutMs });
    const progress = startCount(context.terminal.stderr, "messages");
    const isStreamed = values.length === 0 && options.format !== "whole" && source === messages;
    const canStop = isStreamed && (await canStopReading(context.terminal, options));
    using _stop = canStop ? stopReading(context.terminal, options, interruption) : null;
    try {
      return await sendAll(producer, topic, source, finish, progress);
    } finally {
      progress.stop();
    }
  });
  const count = runs.reduce((sum, run) => sum + run.count, 0);
  await printOutput(context, options, { topic, count, stored: runs }, () => describe(runs, count));
}

/** A read of a named pipe cannot be canceled, so only the signal itself ends such a process. The read reports a missing file. */
async function canStopReading({ cwd }: Terminal, { file = "-" }: ProduceOptions): Promise<boolean> {
  return (
    file === "-" ||
    (await stat(resolve(cwd, file)).then(
      (stats) => stats.isFile(),
      () => false,
    ))
  );
}

/** The first signal ends the input, so that the sends in flight can be counted. A second one ends the process. */
function stopReading(
  { stdin }: Terminal,
  { file = "-" }: ProduceOptions,
  interruption: AbortController,
): StopSignal {
  const stop = new StopSignal();
  void stop.requested.then(() => {
    interruption.abort();
    if (file === "-") {
      stdin.destroy();
    }
  });
  void stop.insisted.then(() => {
    stop.release();
    process.kill(process.pid, "SIGINT");
  });
  return stop;
}

/** Reads the input before anything is sent, because queues would run only the first of several messages with one id. */
async function atMostOne(source: Source): Promise<InputMessage[]> {
  const messages: InputMessage[] = [];
  for await (const inputs of source) {
    messages.push(...Iterator.from(inputs).take(2));
    if (messages.length > 1) {
      throw usageError(
        "--id identifies one message, but the input has several; no messages are stored",
      );
    }
  }
  return messages;
}

function describe(runs: readonly StoredRun[], count: number): string {
  const [run] = runs;
  return count === 1 && run !== undefined
    ? `partition ${run.partition} offset ${run.offset}\n`
    : `${count} messages\n`;
}

/**
 * Keeps only a few chunks in flight, to bound memory. After a failure, waits for the chunks in flight, then
 * rejects with DT_CLI_PRODUCE_BROKEN_OFF if anything was stored, otherwise with the original error.
 */
export async function sendAll(
  producer: Producer,
  topic: string,
  source: Source,
  finish: (message: Message) => Message,
  progress: Progress,
): Promise<StoredRun[]> {
  const runs: StoredRun[] = [];
  const sending: Promise<readonly StoredRun[]>[] = [];
  const failures: unknown[] = [];
  const settleOne = async (): Promise<void> => {
    let stored: readonly StoredRun[] = [];
    try {
      stored = (await sending.shift()) ?? [];
    } catch (error) {
      const isPart = error instanceof MqError && error.fault.code === "DT_MQ_INCOMPLETE";
      stored = isPart ? error.fault.stored : [];
      failures.push(isPart ? error.cause : error);
    }
    runs.push(...stored);
    stored.forEach(({ count }) => progress.advance(count));
  };
  let chunk: Message[] = [];
  let lingering: NodeJS.Timeout | null = null;
  const send = (): void => {
    clearTimeout(lingering ?? undefined);
    lingering = null;
    const sent = producer.sendBatch(topic, chunk);
    // `settleOne` handles the error.
    sent.catch(() => {});
    sending.push(sent);
    chunk = [];
  };
  const settleAll = async (): Promise<void> => {
    send();
    while (sending.length > 0) {
      await settleOne();
    }
  };
  const isUntried = untriedCheck();
  /** The line of a message that failed while no other was in flight. */
  let failedLine: number | undefined;
  const sendEach = async (inputs: Iterable<InputMessage>): Promise<void> => {
    for (const { message: input, line } of inputs) {
      const message = finish(input);
      if (isUntried(message)) {
        await settleAll();
        if (failures.length === 0) {
          chunk.push(message);
          await settleAll();
          failedLine = failures.length > 0 ? line : undefined;
        }
      } else {
        chunk.push(message);
      }
      lingering ??= setTimeout(send, LINGER_MS);
      if (chunk.length === CHUNK) {
        send();
      }
      while (sending.length >= CHUNKS) {
        await settleOne();
      }
      if (failures.length > 0) {
        return;
      }
    }
  };
  try {
    for await (const inputs of source) {
      await sendEach(inputs);
      if (failures.length > 0) {
        break;
      }
    }
    if (failures.length === 0) {
      send();
    }
  } catch (error) {
    // If part of the input was already sent, send all lines before the bad one, so that the count says where to resume.
    if (failures.length === 0 && sending.length + runs.length > 0) {
      send();
    }
    failures.push(error);
  }
  clearTimeout(lingering ?? undefined);
  while (sending.length > 0) {
    await settleOne();
  }
  const stored = runs.reduce((sum, { count }) => sum + count, 0);
  if (failures.length > 0) {
    // Report an unknown outcome first, because rerunning the command could duplicate messages.
    const unknown = failures.find((error) => isCallError(error) && error.mayHaveExecuted);
    const cause = unknown ?? failures.find((error) => !isInterruption(error)) ?? failures[0];
    if (stored === 0) {
      throw cause instanceof CliError && cause.fault.code === "DT_CLI_USAGE"
        ? new CliError(
            { code: "DT_CLI_USAGE", message: `${cause.fault.message}; no messages are stored` },
            { cause },
          )
        : cause;
    }
    const isInterrupted = isInterruption(cause);
    const place = failedLine === undefined ? "" : `line ${failedLine}: `;
    const reason = isInterrupted ? "interrupted" : place + messageOf(cause);
    // If only the input was invalid, all earlier lines are stored.
    const areFirst =
      failedLine !== undefined || failures.every((error) => error instanceof CliError);
    const fault = { stored, areFirst, mayBeMore: unknown !== undefined, reason, isInterrupted };
    throw new CliError({ code: "DT_CLI_PRODUCE_BROKEN_OFF", ...fault }, { cause });
  }
  return runs;
}

function isInterruption(error: unknown): boolean {
  return error instanceof CliError && error.code === "DT_CLI_INTERRUPTED";
}

/**
 * Returns a check for messages that the topic may reject although it has accepted the earlier ones: the first for a
 * partition, the largest so far, and one from the future. They are sent alone, so that a rejection identifies its line.
 */
function untriedCheck(): (message: Message) => boolean {
  const partitions = new Set<number | undefined>([undefined, 0]);
  let largest = SMALL_BYTES;
  return ({ key, value, headers, partition, timestampMs = 0 }) => {
    let bytes = Buffer.byteLength(key ?? "") + Buffer.byteLength(value ?? "");
    for (const name in headers) {
      bytes += Buffer.byteLength(name) + Buffer.byteLength(headers[name] ?? "");
    }
    const isUntried =
      bytes > largest ||
      !partitions.has(partition) ||
      (timestampMs > 0 && timestampMs > Date.now() + SOON_MS);
    largest = Math.max(largest, bytes);
    partitions.add(partition);
    return isUntried;
  };
}

async function* readMessages(
  terminal: Terminal,
  { file = "-", format, skipEmptyLines }: ProduceOptions,
  signal: AbortSignal,
): AsyncGenerator<Iterable<InputMessage>> {
  if (format === "whole") {
    yield [{ message: { value: await readInput(terminal, file) } }];
    return;
  }
  function* parse(lines: readonly Line[]): Generator<InputMessage> {
    for (const line of lines) {
      if (skipEmptyLines && line.bytes.length === 0) {
        continue;
      }
      const message = format === "lines" ? { value: line.bytes } : parseMessage(line);
      if (message !== null) {
        yield { message, line: line.number };
      }
    }
  }
  for await (const lines of readLines(interruptible(chunksOf(terminal, file), signal))) {
    yield parse(lines);
  }
}
