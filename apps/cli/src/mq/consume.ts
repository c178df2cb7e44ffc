import {
  MqError,
  type MqClient,
  type Consumer,
  type ReceivedMessage,
  type SeekTarget,
  type SkippedMessages,
} from "@dt/mq";
import { InvalidArgumentError } from "commander";
import { timestampOf } from "../amount.ts";
import type { CliContext } from "../cli-context.ts";
import type { ConnectOptions } from "../client/connect.ts";
import { print, type Terminal } from "../terminal.ts";
import { formatMessage } from "./format-message.ts";
import { failOnOutage, reportRetries } from "./report-retries.ts";
import { StopSignal } from "../signals/stop-signal.ts";
import { usageError } from "../cli-error.ts";
import { withMq } from "./with-mq.ts";

type From = SeekTarget | { readonly offset: number };

export interface ConsumeOptions extends ConnectOptions {
  readonly from: From;
  readonly partition?: number;
  readonly count?: number;
  readonly group?: string;
  readonly follow: boolean;
  readonly output: "raw" | "json";
}

export interface TailOptions extends ConnectOptions {
  readonly lines: number;
  readonly output: "raw" | "json";
}

const GAP_CHECK_MS = 100;

/** Moves a start at the oldest remaining message if a trim follows its lookup. A gap after a printed message is still an error. */
export class OldestStart {
  readonly #begun = new Set<number>();

  readonly onSkipped = ({ nextOffset, ...position }: SkippedMessages): void => {
    if (this.#begun.has(position.partition)) {
      throw new MqError({ code: "DT_MQ_OFFSET_TRIMMED", ...position, startOffset: nextOffset });
    }
  };

  note(messages: readonly { readonly partition: number }[]): void {
    messages.forEach(({ partition }) => this.#begun.add(partition));
  }
}

export function parseFrom(text: string): From {
  if (text === "earliest" || text === "latest") {
    return text;
  }
  if (/^\d+$/u.test(text)) {
    return { offset: Number(text) };
  }
  const timestampMs = timestampOf(text);
  if (timestampMs === null) {
    throw new InvalidArgumentError("Expected earliest, latest, an offset or a time.");
  }
  return { timestampMs };
}

export function consume(
  context: CliContext,
  topic: string,
  options: ConsumeOptions,
): Promise<void> {
  const { from, partition, count = Infinity, follow, output } = options;
  return withMq(context, options, true, async (mq) => {
    if (options.group !== undefined) {
      await consumeAsMember(context.terminal, mq, topic, options.group, options);
      return;
    }
    const partitions = partition === undefined ? {} : { partitions: [partition] };
    const onError = follow ? reportRetries(context.terminal.stderr) : failOnOutage;
    const start = new OldestStart();
    const isOldest = typeof from === "string" ? from === "earliest" : "timestampMs" in from;
    const skips = isOldest ? { onSkipped: start.onSkipped } : {};
    using consumer = mq.consumer(topic, { from, onError, ...partitions, ...skips });
    await consumer.open();
    // Stop at the current end, and ignore messages that arrive later.
    const ends = follow ? [] : (await mq.describe(topic)).map(({ nextOffset }) => nextOffset);
    await printMessages(context, consumer, start, ends, count, output);
  });
}

export function tail(context: CliContext, topic: string, options: TailOptions): Promise<void> {
  return withMq(context, options, true, async (mq) => {
    const start = new OldestStart();
    const onError = reportRetries(context.terminal.stderr);
    using consumer = mq.consumer(topic, { onError, onSkipped: start.onSkipped });
    const partitions = await mq.describe(topic);
    await Promise.all(
      partitions.map(({ startOffset, nextOffset }, partition) => {
        const offset = Math.max(startOffset, nextOffset - options.lines);
        return consumer.seek({ offset }, { partition });
      }),
    );
    await printMessages(context, consumer, start, [], Infinity, options.output);
  });
}

function printAll(
  stdout: Terminal["stdout"],
  messages: readonly ReceivedMessage[],
  output: "raw" | "json",
): Promise<void> {
  return print(
    stdout,
    Buffer.concat(messages.flatMap((message) => formatMessage(message, output))),
  );
}

/** Prints up to each partition's offset in `ends`, or indefinitely if `ends` is empty. */
async function printMessages(
  { terminal }: CliContext,
  consumer: Consumer,
  start: OldestStart,
  ends: readonly number[],
  count: number,
  output: "raw" | "json",
): Promise<void> {
  const isOver = (): boolean =>
    ends.length > 0 &&
    consumer.positions().every(({ partition, offset }) => offset >= (ends[partition] ?? 0));
  if (isOver()) {
    return;
  }
  let left = count;
  // A compacted partition may end with a gap, which moves the position without a message.
  const timer = setInterval(() => isOver() && consumer.close(), GAP_CHECK_MS);
  try {
    for await (const all of consumer.batches()) {
      const messages = all
        .filter(({ partition, offset }) => ends.length === 0 || offset < (ends[partition] ?? 0))
        .slice(0, left);
      start.note(messages);
      left -= messages.length;
      await printAll(terminal.stdout, messages, output);
      if (left === 0 || isOver()) {
        return;
      }
    }
  } finally {
    clearInterval(timer);
  }
}

/** Prints messages as a member of a consumer group, which commits the offsets, until it is stopped. */
async function consumeAsMember(
  { stdout, stderr }: Terminal,
  mq: MqClient,
  topic: string,
  group: string,
  { from, partition, count = Infinity, output }: ConsumeOptions,
): Promise<void> {
  if (partition !== undefined || (typeof from !== "string" && "offset" in from)) {
    const message =
      "--group cannot be used with --partition or with an offset in --from; use dt mq seek to move a consumer group";
    throw usageError(message);
  }
  const member = mq.group(group, topic, {
    from,
    onError: reportRetries(stderr),
    onSkipped: (skipped) =>
      void stderr.write(
        `offsets ${skipped.offset} to ${skipped.nextOffset - 1} of partition ${skipped.partition} were deleted before the group read them\n`,
      ),
  });
  // The `finally` block awaits the result.
  const close = (): void => void member.close().catch(() => {});
  const stop = new StopSignal();
  stop.signal.addEventListener("abort", close);
  try {
    for await (const messages of member.batchesUpTo(count)) {
      await printAll(stdout, messages, output);
    }
  } finally {
    await member.close().finally(() => stop.release());
  }
}
