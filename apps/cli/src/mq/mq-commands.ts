import { Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { withConnectOptions } from "../client/connect.ts";
import { consume, parseFrom, tail, type ConsumeOptions, type TailOptions } from "./consume.ts";
import { parsePause } from "../amount.ts";
import { INPUT_FORMATS, produce, type ProduceOptions } from "./produce.ts";
import { registerJobCommands } from "./job-commands.ts";
import { registerQueueCommands } from "./queue-commands.ts";
import { registerScheduleCommands } from "./schedule-commands.ts";
import { registerConsumerGroupCommands } from "./group-commands.ts";
import { registerTopicCommands } from "./topic-commands.ts";
import { outputOption } from "../output.ts";
import { nonEmptyText, positiveInteger, wholeNumber, appendPair } from "../arguments.ts";
import { notes } from "../help-notes.ts";

export function registerMqCommands(program: Command, context: CliContext): void {
  const mq = program
    .command("mq")
    .description("use the message queue: topics, consumer groups and work queues")
    .addHelpText(
      "after",
      notes(
        "`work`, `tail`, `consume --follow` and `consume --group` print outages to standard error and keep running.",
      ),
    );
  registerTopicCommands(mq, context);
  registerConsumerGroupCommands(mq, context);
  registerQueueCommands(mq, context);
  registerJobCommands(mq, context);
  registerScheduleCommands(mq, context);
  withConnectOptions(mq.command("produce"))
    .description("send messages from the arguments, a file or stdin")
    .addHelpText(
      "after",
      notes(
        "`--format json` reads the output of `dt mq consume -o json`. The line formats accept CRLF, and UTF-8 or UTF-16 with a byte " +
          "order mark. `--format whole` keeps every byte.",
        "An invalid line stops the command, which reports the line number and how many messages are stored.",
      ),
    )
    .argument("<topic>", "topic name")
    .argument("[values...]", "one message each; default: read stdin")
    .option("--file <file>", "read the messages from this file")
    .addOption(
      new Option(
        "--format <format>",
        "input format: one message on each line, as text or JSON, or the whole input as one message",
      )
        .choices([...INPUT_FORMATS])
        .default("lines"),
    )
    .option("--skip-empty-lines", "send no message for an empty line", true)
    .option("--no-skip-empty-lines", "with --format lines, send an empty message for an empty line")
    .option("--key <text>", "key for every message")
    .option("--header <name=value>", "header for every message; repeatable", appendPair)
    .option("--partition <n>", "send to this partition", wholeNumber)
    .option("--delay <time>", "delay delivery to work queues by this long, such as 10m", parsePause)
    .option("--tag <text>", "tag that work queues can filter on")
    .option(
      "--id <text>",
      "deduplication id of a single message; work queues accept each id once within an hour",
      nonEmptyText,
    )
    .option("--compression <name>", "none, gzip or zstd", "none")
    .addOption(outputOption(["table", "json"], "table"))
    .action((topic: string, values: string[], options: ProduceOptions) =>
      produce(context, topic, values, options),
    );
  withConnectOptions(mq.command("consume"))
    .description("print the messages of a topic")
    .argument("<topic>", "topic name")
    .option(
      "--from <position>",
      "earliest, latest, an offset, or a time such as 2030-01-31T12:00Z",
      parseFrom,
      "earliest",
    )
    .option("--partition <n>", "only this partition", wholeNumber)
    .option("--count <n>", "exit after n messages", positiveInteger)
    .option(
      "--group <name>",
      "consume as a member of this consumer group and commit offsets, until Ctrl-C",
    )
    .option("-f, --follow", "keep waiting for new messages", false)
    .addOption(outputOption(["raw", "json"], "raw"))
    .action((topic: string, options: ConsumeOptions) => consume(context, topic, options));
  withConnectOptions(mq.command("tail"))
    .description("print the last messages of a topic and follow new ones")
    .argument("<topic>", "topic name")
    .option(
      "-n, --lines <n>",
      "number of existing messages to print from each partition",
      wholeNumber,
      10,
    )
    .addOption(outputOption(["raw", "json"], "raw"))
    .action((topic: string, options: TailOptions) => tail(context, topic, options));
}
