import type { JobQueue, JobRef, JobState, QueueSendOptions } from "@dt/mq";
import {
  ANY_JOB_STATES,
  formatJobRef,
  MqConnection,
  parseJobRef,
  UNIQUE_POLICIES,
} from "@dt/mq/internal";
import { InvalidArgumentError, Option, type Command } from "commander";
import { parsePause, timestampOf } from "../amount.ts";
import { appendPair, nonEmptyText, positiveInteger } from "../arguments.ts";
import type { CliContext } from "../cli-context.ts";
import { noJob, usageError } from "../cli-error.ts";
import { withClient, withConnectOptions } from "../client/connect.ts";
import type { AdminCommandOptions } from "../cluster/admin.ts";
import { formatJson, formatTable, outputOption, printOutput } from "../output.ts";
import { print, printable, printableLines, warn } from "../terminal.ts";
import { messageJson, shorten } from "./format-message.ts";
import { jobOptionsOf, withJobFlags } from "./job-flags.ts";
import { checkQueue, withMq } from "./with-mq.ts";

export interface JobOptions extends AdminCommandOptions {
  readonly queue: string;
}

interface AddOptions extends JobOptions, Pick<QueueSendOptions, "id" | "tag" | "runAt" | "unique"> {
  readonly key?: string;
  readonly header?: Readonly<Record<string, string>>;
  readonly delay?: number;
  readonly keepResult: boolean;
  readonly wait: boolean;
}

interface ListOptions extends JobOptions {
  readonly state: JobState;
  readonly count: number;
  readonly cursor?: string;
}

const CHANGES = [
  ["run", "runNow", "promoted", "make a waiting, delayed or retrying job the next one"],
  [
    "retry",
    "retry",
    "retried",
    "send a failed or dead job back to its queue, or run a retrying one now",
  ],
  ["abort", "cancel", "canceled", "cancel a job, even if it is running"],
  ["remove", "remove", "removed", "remove a job that is not running; a dead job needs --at"],
] as const;

const TEXT = { encode: (text: string) => text, decode: (bytes: Buffer) => bytes.toString() };

/** Adds the commands that use a queue handle to `dt mq job`. */
export function registerJobControl(job: Command, context: CliContext): void {
  const command = (name: string): Command =>
    withConnectOptions(job.command(name))
      .argument("<topic>", "topic name")
      .requiredOption("--queue <name>", "queue name")
      .addOption(outputOption());
  withJobFlags(command("add"))
    .description("send a job, and print its position")
    .argument("<value>", "the job's data")
    .option("--id <text>", "job id", nonEmptyText)
    .addOption(
      new Option("--unique <policy>", "what to do while a job with this id is unfinished").choices(
        UNIQUE_POLICIES,
      ),
    )
    .option("--delay <time>", "delay the job by this long, such as 10m", parsePause)
    .addOption(
      new Option("--run-at <time>", "instead of --delay, a time such as 2030-01-31T09:00Z")
        .argParser(parseRunAt)
        .conflicts("delay"),
    )
    .option("--key <text>", "key, for the queue's limit per key")
    .option("--header <name=value>", "header; repeatable", appendPair)
    .option("--tag <text>", "tag that work queues can filter on")
    .option("--wait", "wait for the result, and print it instead of the position", false)
    .action((topic: string, value: string, options: AddOptions) =>
      addJob(context, topic, value, options),
    );
  command("list")
    .description(
      "list the jobs in a state; completed and canceled ones need queue set --keep-finished",
    )
    .addOption(new Option("--state <state>", "state").choices(ANY_JOB_STATES).default("waiting"))
    .option("--count <n>", "maximum number of jobs, up to 1000", positiveInteger, 100)
    .option("--cursor <cursor>", "continue an earlier list")
    .action((topic: string, options: ListOptions) => listJobs(context, topic, options));
  command("result")
    .description("wait for a job that keeps its result, and print the result")
    .argument("<position>", "the position that add or list has printed", parsePosition)
    .action((topic: string, ref: JobRef, options: JobOptions) =>
      withMq(context, options, true, async (mq) => {
        await checkQueue(mq, topic, options.queue);
        await printResult(context, mq.topic(topic).queue(options.queue), ref, options);
      }),
    );
  for (const [name, method, outcome, description] of CHANGES) {
    command(name)
      .description(description)
      .argument("[id]", "the id that the job was sent with")
      .option(
        "--at <position>",
        "instead of an id, the position that add or list has printed",
        parsePosition,
      )
      .action(
        async (
          topic: string,
          id: string | undefined,
          options: JobOptions & { readonly at?: JobRef },
        ) => {
          const { queue, at } = options;
          const wanted = id ?? at;
          if (wanted === undefined || (id !== undefined && at !== undefined)) {
            throw usageError("pass either an id or --at");
          }
          const text = typeof wanted === "string" ? wanted : formatJobRef(wanted);
          if (
            !(await withMq(context, options, false, (mq) =>
              mq.topic(topic).queue(queue)[method](wanted),
            ))
          ) {
            throw noJob(
              `job ${JSON.stringify(text)} is ${method === "cancel" ? "" : "running, "}finished or unknown${at === undefined ? "; for a position, pass --at" : ""}`,
            );
          }
          await printOutput(
            context,
            options,
            { topic, queue, job: text, outcome },
            () => `${outcome} ${printable(text)}\n`,
          );
        },
      );
  }
}

function parsePosition(text: string): JobRef {
  const job = parseJobRef(text);
  if (job === null) {
    throw new InvalidArgumentError("Expected a position such as 0/17, or 0/17@0/3 for a dead job.");
  }
  return job;
}

function parseRunAt(text: string): number {
  const timeMs = timestampOf(text);
  if (timeMs === null) {
    throw new InvalidArgumentError("Expected a time such as 2030-01-31T09:00Z.");
  }
  return timeMs;
}

function addJob(
  context: CliContext,
  topic: string,
  value: string,
  options: AddOptions,
): Promise<void> {
  const { id, unique, delay: delayMs, runAt, key, header: headers, tag, wait } = options;
  const keepResult = options.keepResult || wait;
  const job = {
    ...jobOptionsOf(options),
    id,
    unique,
    delayMs,
    runAt,
    key,
    headers,
    tag,
    keepResult,
  };
  return withClient(context, options, async (raft) => {
    const mq = new MqConnection(raft, {});
    await checkQueue(mq, topic, options.queue);
    const queue = mq.topic(topic, { codec: TEXT }).queue<unknown>(options.queue);
    const sent = await queue.send(value, job as QueueSendOptions);
    const position = formatJobRef(sent);
    if (wait) {
      warn(context.terminal.stderr, `${sent.outcome} ${position}\n`);
      await printResult(context, queue, sent, options);
    } else {
      await printOutput(
        context,
        options,
        { ...sent, position },
        () => `${sent.outcome} ${position}\n`,
      );
    }
  });
}

async function printResult(
  { terminal }: CliContext,
  queue: Pick<JobQueue, "result">,
  { partition, offset, history }: JobRef,
  { output }: JobOptions,
): Promise<void> {
  const onProgress = (progress: unknown): void =>
    warn(terminal.stderr, `progress: ${printable(JSON.stringify(progress))}\n`);
  const result = (await queue.result({ partition, offset, history }, { onProgress })) ?? null;
  await print(
    terminal.stdout,
    output === "table" && typeof result === "string"
      ? printableLines(`${result}\n`)
      : formatJson(result),
  );
}

async function listJobs(context: CliContext, topic: string, options: ListOptions): Promise<void> {
  const { stdout, stderr } = context.terminal;
  const { jobs, cursor } = await withMq(context, options, true, async (mq) => {
    await checkQueue(mq, topic, options.queue);
    return mq
      .topic(topic)
      .queue(options.queue)
      .list(options.state, { limit: options.count, cursor: options.cursor });
  });
  if (options.output === "json") {
    const listed = jobs.map((job) => ({
      position: formatJobRef(job),
      ...job,
      value: undefined,
      message: messageJson(job.message),
    }));
    await print(stdout, formatJson({ jobs: listed, cursor }));
    return;
  }
  const rows = jobs.map((job) => [
    formatJobRef(job),
    printable(job.id ?? "-"),
    job.priority,
    job.tries,
    // A header can name a time that no date represents.
    (new Date(job.dueMs).toJSON() as string | null) ?? job.dueMs,
    job.progress === null ? "-" : shorten(JSON.stringify(job.progress)),
    shorten(job.lastError ?? "-"),
    shorten(job.message.text()),
  ]);
  await print(
    stdout,
    formatTable(["position", "id", "priority", "tries", "due", "progress", "error", "value"], rows),
  );
  if (cursor !== null) {
    warn(stderr, `there may be more jobs; continue with --cursor ${cursor}\n`);
  }
}
