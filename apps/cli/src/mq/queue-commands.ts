import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { withConnectOptions } from "../client/connect.ts";
import { adminCommand, type AdminCommandOptions } from "../cluster/admin.ts";
import { CliExit } from "../exit-code.ts";
import { formatTable, printOutput } from "../output.ts";
import { parsePause } from "../amount.ts";
import { confirmName } from "./confirm-name.ts";
import { registerQueueControl } from "./queue-control.ts";
import { withMq } from "./with-mq.ts";
import { work, type WorkOptions } from "./work.ts";
import { append, positiveInteger, wholeNumber } from "../arguments.ts";
import { notes } from "../help-notes.ts";

export function registerQueueCommands(mq: Command, context: CliContext): void {
  withConnectOptions(mq.command("work"))
    .description("run a command for each message of a work queue, and retry on failure")
    .addHelpText(
      "after",
      notes(
        "The command gets the job's key in DT_MQ_KEY and DT_MQ_KEY_BASE64, its topic/partition/offset in " +
          "DT_MQ_PLACE, and the number of the attempt in DT_MQ_TRIES.",
      ),
    )
    .argument("<topic>", "topic name")
    .argument(
      "[command...]",
      "the command, after --; it reads the message from stdin; default: print the message",
    )
    .requiredOption("--queue <name>", "queue name; workers of the same queue share the messages")
    .option("--tag <text>", "only messages with this tag; repeatable", append)
    .option("--concurrency <n>", "number of messages to process concurrently", positiveInteger, 1)
    .option(
      "--retry <time>",
      "delay before the first retry; doubles with each failure",
      parsePause,
      1000,
    )
    .option("--job-timeout <time>", "fail an attempt and send SIGTERM after this long", parsePause)
    .option(
      "--dead-letters <topic>",
      "move jobs that fail all attempts to this topic; default: keep them as failed",
    )
    .option(
      "--tries <n>",
      "maximum number of attempts; default: 180, or 5 with --dead-letters",
      positiveInteger,
    )
    .option(
      "--stalls <n>",
      "redeliveries after a worker's death, which use no attempt; default: 4, or 0 for a job with one attempt",
      wholeNumber,
    )
    .option(
      "--postpone <time>",
      "if the command exits with 75, repeat the job after this long without using an attempt",
      parsePause,
    )
    .option("--results", "make the command's output the job's result instead of printing it", false)
    .action((topic: string, command: string[], options: WorkOptions) =>
      work(context, topic, command, options),
    );
  const queue = mq
    .command("queue")
    .description("inspect, control and delete the work queues of a topic");
  const command = (name: string): Command =>
    adminCommand(queue, name).argument("<topic>", "topic name");
  command("list")
    .description("list the work queues and their pending messages")
    .addHelpText(
      "after",
      notes("UNFINISHED does not include UNDELIVERED. The backlog of a queue is their sum."),
    )
    .action((topic: string, options: AdminCommandOptions) => listQueues(context, topic, options));
  command("delete")
    .argument("<queue>", "queue name")
    .option("--yes", "skip the confirmation", false)
    .description("delete a queue's progress; its workers then rerun all retained jobs")
    .action((topic: string, name: string, options: AdminCommandOptions & { yes: boolean }) =>
      deleteQueue(context, topic, name, options),
    );
  registerQueueControl(command, context);
}

async function listQueues(
  context: CliContext,
  topic: string,
  options: AdminCommandOptions,
): Promise<void> {
  const described = await withMq(context, options, true, (mq) => mq.describeQueues(topic));
  const queues = described.map(({ queue, left, open, failed }) => ({ queue, left, open, failed }));
  const rows = queues.map(({ queue, left, open, failed }) => [queue, left, open, failed]);
  await printOutput(context, options, queues, () =>
    formatTable(["queue", "undelivered", "unfinished", "failed"], rows),
  );
}

async function deleteQueue(
  context: CliContext,
  topic: string,
  queue: string,
  options: AdminCommandOptions & { yes: boolean },
): Promise<void> {
  if (!options.yes) {
    const warning =
      `this deletes the progress and the settings of ${queue}. Retention no longer keeps its jobs, and ` +
      `a running or later worker reruns every job that ${topic} retains, including completed ones`;
    await confirmName(context.terminal, warning, "queue", queue);
  }
  const isDeleted = await withMq(context, options, false, (mq) => mq.deleteQueue(topic, queue));
  await printOutput(
    context,
    options,
    { topic, queue, isDeleted },
    () => `${isDeleted ? "deleted" : "no such queue:"} ${queue}\n`,
  );
  if (!isDeleted) {
    context.exitCode = CliExit.notFound;
  }
}
