import { asJob, type StoredScheduleOptions } from "@dt/mq";
import { Option, type Command } from "commander";
import { parsePause } from "../amount.ts";
import { appendPair, wholeNumber } from "../arguments.ts";
import type { CliContext } from "../cli-context.ts";
import { CliError, usageError } from "../cli-error.ts";
import { adminCommand, type AdminCommandOptions } from "../cluster/admin.ts";
import { formatJson, formatTable, printOutput } from "../output.ts";
import { print, printable } from "../terminal.ts";
import { bytesJson, shorten } from "./format-message.ts";
import { jobOptionsOf, withJobFlags } from "./job-flags.ts";
import { withMq } from "./with-mq.ts";

interface SetOptions extends AdminCommandOptions, Omit<StoredScheduleOptions, "name" | "cron"> {
  readonly cron?: string;
  readonly every?: number;
  readonly key?: string;
  readonly header?: Readonly<Record<string, string>>;
  readonly partition?: number;
  readonly tag?: string;
}

const CHANGES = [
  ["pause", "paused", "stop a schedule"],
  ["resume", "resumed", "continue a paused schedule with its next occurrence"],
  ["remove", "removed", "remove a schedule"],
] as const;

export function registerScheduleCommands(parent: Command, context: CliContext): void {
  const schedule = parent.command("schedule").description("make the cluster send recurring jobs");
  const command = (name: string): Command =>
    adminCommand(schedule, name).argument("<topic>", "topic name");
  const report = (options: AdminCommandOptions, topic: string, name: string, outcome: string) =>
    printOutput(
      context,
      options,
      { topic, name, outcome },
      () => `${outcome} ${printable(name)}\n`,
    );
  withJobFlags(command("set"))
    .description("create a schedule, or replace the one of that name")
    .argument("<name>", "schedule name")
    .argument("<value>", "the value of each message")
    .option(
      "--cron <expression>",
      "five fields, six with the seconds first, or a name such as @daily",
    )
    .addOption(
      new Option("--every <time>", "instead of --cron, an interval such as 90s")
        .argParser(parsePause)
        .conflicts("cron"),
    )
    .option("--time-zone <name>", "IANA time zone", "UTC")
    .addOption(
      new Option("--missed <policy>", "which occurrences to send after an outage")
        .choices(["latest", "all", "skip"])
        .default("latest"),
    )
    .addOption(
      new Option(
        "--overlap <policy>",
        "whether queues accept an occurrence while the previous one is unfinished",
      ).choices(["allow", "skip"]),
    )
    .option("--key <text>", "key of each message")
    .option("--header <name=value>", "header of each message; repeatable", appendPair)
    .option(
      "--partition <n>",
      "send to this partition instead of that of the key, or partition 0",
      wholeNumber,
    )
    .option("--tag <text>", "tag that work queues can filter on")
    .action(async (topic: string, name: string, value: string, options: SetOptions) => {
      const { key, header: headers, partition, tag, cron, timeZone, missed } = options;
      const { every: everyMs, overlap } = options;
      const interval = everyMs === undefined ? null : { everyMs };
      const timing = cron === undefined ? interval : { cron };
      if (timing === null) {
        throw usageError("required option '--cron <expression>' or '--every <time>' not specified");
      }
      const message = asJob({ key, value, headers, partition }, tag === undefined ? {} : { tag });
      await withMq(context, options, false, (mq) =>
        mq
          .schedules(topic)
          .set(message, { name, ...timing, timeZone, missed, overlap, ...jobOptionsOf(options) }),
      );
      await report(options, topic, name, "stored");
    });
  command("list")
    .description("list the schedules of a topic")
    .action((topic: string, options: AdminCommandOptions) =>
      listSchedules(context, topic, options),
    );
  for (const [action, outcome, description] of CHANGES) {
    command(action)
      .description(description)
      .argument("<name>", "schedule name")
      .action(async (topic: string, name: string, options: AdminCommandOptions) => {
        if (!(await withMq(context, options, false, (mq) => mq.schedules(topic)[action](name)))) {
          const message = `the topic has no schedule ${JSON.stringify(name)}`;
          throw new CliError({ code: "DT_CLI_NO_JOB", message, isSchedule: true });
        }
        await report(options, topic, name, outcome);
      });
  }
}

async function listSchedules(
  context: CliContext,
  topic: string,
  options: AdminCommandOptions,
): Promise<void> {
  const schedules = await withMq(context, options, true, (mq) => mq.schedules(topic).list());
  const timeOf = (ms: number | null): string => (ms === null ? "-" : new Date(ms).toISOString());
  await print(
    context.terminal.stdout,
    options.output === "json"
      ? formatJson(
          schedules.map((each) => ({
            ...each,
            message: { partition: each.message.partition, ...bytesJson(each.message) },
          })),
        )
      : formatTable(
          ["name", "cron", "time zone", "missed", "last", "next", "value", "error"],
          schedules.map((each) => [
            printable(each.name),
            each.cron,
            each.timeZone,
            each.missed,
            timeOf(each.lastMs),
            each.isPaused ? "paused" : timeOf(each.nextMs),
            shorten(each.message.value?.toString() ?? ""),
            printable(each.lastError ?? "-"),
          ]),
        ),
  );
}
