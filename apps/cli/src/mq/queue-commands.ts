import { MqClient } from "@dt/mq";
import type { Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { withClient, withConnectOptions, type ConnectOptions } from "../client/connect.ts";
import { formatJson, formatTable, outputOption } from "../output.ts";
import { print } from "../terminal.ts";
import { parsePause } from "../amount.ts";
import { work, type WorkOptions } from "./work.ts";
import { positiveInteger } from "../arguments.ts";

interface QueueOptions extends ConnectOptions {
  readonly output: "table" | "json";
}

export function registerQueueCommands(mq: Command, context: CliContext): void {
  withConnectOptions(mq.command("work"))
    .description("run a command for each message, and again when it fails")
    .argument("<topic>", "whose messages")
    .argument("[command...]", "behind --: the command, which reads the message; default: print it")
    .requiredOption("--queue <name>", "those who work for the same queue share the messages")
    .option("--tag <text>", "only messages with this tag; may be repeated", collect)
    .option("--concurrency <n>", "messages at a time", positiveInteger, 1)
    .option("--retry <time>", "pause after the first failure; it doubles", parsePause, 1000)
    .option("--dead-letters <topic>", "gets the messages that fail too often")
    .option("--tries <n>", "how often is too often", positiveInteger, 5)
    .action((topic: string, command: string[], options: WorkOptions) =>
      work(context, topic, command, options),
    );
  const queue = mq.command("queue").description("what the work queues of a topic have done");
  const command = (name: string): Command =>
    withConnectOptions(queue.command(name))
      .argument("<topic>", "its topic")
      .addOption(outputOption());
  command("list")
    .description("how many messages each queue has left")
    .action((topic: string, options: QueueOptions) => listQueues(context, topic, options));
  command("delete")
    .argument("<queue>", "its name")
    .description("forget what a queue has done: its workers would begin with the oldest message")
    .action((topic: string, name: string, options: QueueOptions) =>
      deleteQueue(context, topic, name, options),
    );
}

function collect(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, text];
}

async function listQueues(
  context: CliContext,
  topic: string,
  options: QueueOptions,
): Promise<void> {
  const queues = await withClient(context, options, (raft) => new MqClient(raft).queues(topic), {
    isRead: true,
  });
  const rows = queues.map(({ queue, left, open }) => [queue, left, open]);
  await print(
    context.terminal.stdout,
    options.output === "json"
      ? formatJson(queues)
      : formatTable(["queue", "never given out", "not done"], rows),
  );
}

async function deleteQueue(
  context: CliContext,
  topic: string,
  queue: string,
  options: QueueOptions,
): Promise<void> {
  const isDeleted = await withClient(context, options, (raft) =>
    new MqClient(raft).deleteQueue(topic, queue),
  );
  await print(
    context.terminal.stdout,
    options.output === "json"
      ? formatJson({ topic, queue, isDeleted })
      : `${isDeleted ? "deleted" : "there was no"} ${queue}\n`,
  );
}
