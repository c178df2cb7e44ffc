import type { JobQueue, QueueSettings, QueueStatus } from "@dt/mq";
import { InvalidArgumentError, Option, type Command } from "commander";
import { formatTime, parsePause } from "../amount.ts";
import { positiveInteger } from "../arguments.ts";
import type { CliContext } from "../cli-context.ts";
import type { AdminCommandOptions } from "../cluster/admin.ts";
import { formatTable, printOutput } from "../output.ts";
import { checkQueue, withMq } from "./with-mq.ts";

/** Commander turns a parser's null into an empty string. */
const NONE = "none";

interface SetOptions extends AdminCommandOptions {
  readonly concurrency?: number | typeof NONE;
  readonly keyConcurrency?: number | typeof NONE;
  readonly rate?: QueueSettings["rate"] | typeof NONE;
  readonly resultRetention?: number;
  readonly keepFinished?: number | typeof NONE;
}

interface DrainOptions extends AdminCommandOptions {
  readonly state: readonly ("waiting" | "delayed" | "retrying" | "failed")[];
}

/** Adds the commands that use a queue handle. `command` creates a subcommand of `dt mq queue` that takes a topic. */
export function registerQueueControl(
  command: (name: string) => Command,
  context: CliContext,
): void {
  /** These commands print the queue's status, after any change. */
  const withStatus = <T extends AdminCommandOptions>(
    name: string,
    change?: (queue: JobQueue, options: T) => Promise<void>,
  ): Command =>
    command(name)
      .argument("<queue>", "queue name")
      .action(async (topic: string, queueName: string, options: T) => {
        const status = await withMq(context, options, change === undefined, async (mq) => {
          const queue = mq.topic(topic).queue(queueName);
          if (name !== "set") {
            await checkQueue(mq, topic, queueName, change !== undefined);
          }
          await change?.(queue, options);
          return queue.status();
        });
        await printOutput(context, options, status, () => formatStatus(status));
      });
  withStatus("status").description("show a queue's jobs by state, and its limits");
  withStatus("pause", (queue) => queue.pause()).description(
    "start no more jobs; running jobs continue",
  );
  withStatus("resume", (queue) => queue.resume()).description("end a pause");
  withStatus("set", (queue, options: SetOptions) => queue.configure(settingsOf(options)))
    .description("change a queue's limits for all workers; creates the queue if necessary")
    .option("--concurrency <n>", "most running jobs, or none", orNone(positiveInteger))
    .option(
      "--key-concurrency <n>",
      "most running jobs per key, or none; keys also take turns",
      orNone(positiveInteger),
    )
    .option(
      "--keep-finished <time>",
      "how long get and list show finished jobs, or none",
      orNone(parsePause),
    )
    .option(
      "--rate <n/time>",
      "most starts in a period, such as 100/1m, or none",
      orNone(parseRate),
    )
    .option("--result-retention <time>", "how long results are kept", parsePause);
  command("drain")
    .description("remove the waiting jobs, or those in other states")
    .argument("<queue>", "queue name")
    .addOption(
      new Option("--state <states...>", "the states to remove")
        .choices(["waiting", "delayed", "retrying", "failed"])
        .default(["waiting"]),
    )
    .action(async (topic: string, queue: string, options: DrainOptions) => {
      const count = await withMq(context, options, false, async (mq) => {
        await checkQueue(mq, topic, queue, true);
        return mq.topic(topic).queue(queue).drain(options.state);
      });
      await printOutput(
        context,
        options,
        { topic, queue, count },
        () => `removed ${count} job${count === 1 ? "" : "s"}\n`,
      );
    });
}

function orNone<T>(parse: (text: string) => T): (text: string) => T | typeof NONE {
  return (text) => (text === NONE ? NONE : parse(text));
}

function parseRate(text: string): QueueSettings["rate"] {
  const [, max, period] = /^(\d+)\/(.+)$/u.exec(text) ?? [];
  if (max === undefined || period === undefined) {
    throw new InvalidArgumentError("Expected a count and a time, such as 100/1m.");
  }
  return { max: positiveInteger(max), perMs: parsePause(period) };
}

function settingsOf({
  concurrency,
  keyConcurrency,
  rate,
  resultRetention,
  keepFinished,
}: SetOptions): Partial<QueueSettings> {
  const given = Object.entries({
    concurrency,
    keyConcurrency,
    rate,
    resultRetentionMs: resultRetention,
    keepFinishedMs: keepFinished,
  });
  return Object.fromEntries(given.map(([name, value]) => [name, value === NONE ? null : value]));
}

function formatStatus(status: QueueStatus): string {
  const { isPaused, waiting, delayed, running, retrying, concurrency, keyConcurrency, rate } =
    status;
  const rateText = rate === null ? NONE : `${rate.max}/${formatTime(rate.perMs)}`;
  return formatTable(
    [
      "state",
      "waiting",
      "delayed",
      "running",
      "retrying",
      "failed",
      "concurrency",
      "per key",
      "rate",
      "results",
      "dead letters",
    ],
    [
      [
        isPaused ? "paused" : "active",
        waiting,
        delayed,
        running,
        retrying,
        status.failed,
        concurrency ?? NONE,
        keyConcurrency ?? NONE,
        rateText,
        formatTime(status.resultRetentionMs),
        status.deadLetterTopic ?? NONE,
      ],
    ],
  );
}
