import { Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { withConnectOptions } from "../client/connect.ts";
import { consume, parseFrom, tail, type ConsumeOptions, type TailOptions } from "./consume.ts";
import { parsePause } from "../amount.ts";
import { collectHeader, INPUT_FORMATS, produce, type ProduceOptions } from "./produce.ts";
import { registerQueueCommands } from "./queue-commands.ts";
import { registerConsumerGroupCommands } from "./group-commands.ts";
import { registerTopicCommands } from "./topic-commands.ts";
import { outputOption } from "../output.ts";
import { positiveInteger, wholeNumber } from "../arguments.ts";

export function registerMqCommands(program: Command, context: CliContext): void {
  const mq = program.command("mq").description("send and read messages, and manage their topics");
  registerTopicCommands(mq, context);
  registerConsumerGroupCommands(mq, context);
  registerQueueCommands(mq, context);
  withConnectOptions(mq.command("produce"))
    .description("send messages: the arguments, or what a file or the standard input holds")
    .argument("<topic>", "where to")
    .argument("[values...]", "a message each; without any, the standard input is read")
    .option("--file <file>", "read this file instead")
    .addOption(
      new Option(
        "--format <format>",
        "what the input is: a message a line, as text or as JSON, or all one message",
      )
        .choices([...INPUT_FORMATS])
        .default("lines"),
    )
    .option("--key <text>", "the key of every message")
    .option("--header <name=value>", "a header of every message; may be repeated", collectHeader)
    .option("--partition <n>", "send to this partition", wholeNumber)
    .option("--delay <time>", "no worker of a queue gets it before, such as 10m", parsePause)
    .option("--tag <text>", "for queues that take some tags alone")
    .option("--id <text>", "queues take a message with the same id once within an hour")
    .option("--compression <name>", "none, gzip or zstd", "none")
    .addOption(outputOption(["table", "json"], "table"))
    .action((topic: string, values: string[], options: ProduceOptions) =>
      produce(context, topic, values, options),
    );
  withConnectOptions(mq.command("consume"))
    .description("print the messages of a topic")
    .argument("<topic>", "which one")
    .option(
      "--from <place>",
      "earliest, latest, an offset, or a time such as 2030-01-31T12:00Z",
      parseFrom,
      "earliest",
    )
    .option("--partition <n>", "only this partition", wholeNumber)
    .option("--count <n>", "end after so many messages", positiveInteger)
    .option(
      "--group <name>",
      "read as a member of this consumer group, which remembers where it is, until you stop it",
    )
    .option("-f, --follow", "wait for further messages at the end", false)
    .addOption(outputOption(["raw", "json"], "raw"))
    .action((topic: string, options: ConsumeOptions) => consume(context, topic, options));
  withConnectOptions(mq.command("tail"))
    .description("print the last messages of a topic, and those to come")
    .argument("<topic>", "which one")
    .option("-n, --lines <n>", "how many of each partition come first", wholeNumber, 10)
    .addOption(outputOption(["raw", "json"], "raw"))
    .action((topic: string, options: TailOptions) => tail(context, topic, options));
}
