import { PRIORITIES, type ScheduledJobOptions } from "@dt/mq/internal";
import { Option, type Command } from "commander";
import { parsePause } from "../amount.ts";
import { positiveInteger } from "../arguments.ts";

const duration = (flag: string, text: string): Option =>
  new Option(`${flag} <time>`, text).argParser(parsePause);

/** The flags that `dt mq job add` and `dt mq schedule set` share. */
const FLAGS: Readonly<Record<keyof ScheduledJobOptions, Option>> = {
  priority: new Option("--priority <level>", "priority").choices(PRIORITIES),
  keepResult: new Option("--keep-result", "store the result for dt mq job result").default(false),
  maxTries: new Option("--tries <n>", "number of attempts").argParser(positiveInteger),
  retryMs: duration("--retry", "delay before the first retry; it doubles with each attempt"),
  maxRetryMs: duration("--max-retry", "longest delay before a retry"),
  timeoutMs: duration("--job-timeout", "fail an attempt after this long"),
};

export function withJobFlags(command: Command): Command {
  return Object.values(FLAGS).reduce((each, flag) => each.addOption(flag), command);
}

export function jobOptionsOf(flags: object): ScheduledJobOptions {
  return Object.fromEntries(
    Object.entries(FLAGS).map(([name, flag]) => [name, Reflect.get(flags, flag.attributeName())]),
  );
}
