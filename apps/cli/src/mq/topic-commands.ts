import { describeUnderReplication } from "@dt/cluster/internal";
import { definedFields, errorCodeOf } from "@dt/codec/internal";
import { MqError, type PartitionOptions, type PartitionSummary } from "@dt/mq";
import { resolvePartitionOptions } from "@dt/mq/internal";
import { TopicAdmin, type ListedTopic } from "@dt/mq/broker";
import { Option, type Command } from "commander";
import type { CliContext } from "../cli-context.ts";
import { adminOptions, adminCommand, type AdminCommandOptions } from "../cluster/admin.ts";
import { checkPlacement } from "../cluster/zone-report.ts";
import { CallFailure } from "../client/call-failure.ts";
import { type ConnectOptions, withCluster } from "../client/connect.ts";
import { nameCall } from "../failure.ts";
import { formatJson, formatTable, printOutput } from "../output.ts";
import { print } from "../terminal.ts";
import { formatBytes, formatTime, parseBytes, parsePause, parseTime } from "../amount.ts";
import { positiveInteger, wholeNumber } from "../arguments.ts";
import { confirmName } from "./confirm-name.ts";

interface SettingFlags extends AdminCommandOptions {
  readonly partitions?: number;
  readonly replicas?: number;
  /** Commander turns the null of `none` into an empty string. */
  readonly retention?: number | "";
  readonly retentionBytes?: number | "";
  readonly maxBatchBytes?: number | null;
  readonly cleanup?: PartitionOptions["cleanup"];
  readonly tombstoneRetention?: number;
  readonly minCompactionLag?: number;
  /** No `--timeout` forbids the wait for an interrupted creation. */
  readonly mayWait?: boolean;
}

interface TrimOptions extends AdminCommandOptions {
  readonly partition: number;
  readonly before: number;
  readonly yes: boolean;
}

/** How long `TopicAdmin.discardInterrupted` waits at least. */
const RESUME_MS = 60_000;

export function registerTopicCommands(mq: Command, context: CliContext): void {
  const topic = mq.command("topic").description("create, show, change and delete topics");
  const command = (name: string): Command => adminCommand(topic, name);
  withSettings(command("create"))
    .argument("<topic>", "topic name")
    .option(
      "--replicas <n>",
      "replication factor; default: 3, reached as the cluster grows",
      positiveInteger,
    )
    .description("create a topic")
    .action((name: string, options: SettingFlags, own: Command) => {
      const mayWait =
        own.getOptionValueSource("timeout") === "default" || options.timeout >= RESUME_MS;
      return changeTopic(context, name, { ...options, mayWait }, true);
    });
  command("list")
    .description("list topics")
    .action((options: AdminCommandOptions) => listTopics(context, options));
  command("describe")
    .argument("<topic>", "topic name")
    .description("show the offsets and size of each partition")
    .action((name: string, options: AdminCommandOptions) => describeTopic(context, name, options));
  withSettings(command("alter"))
    .argument("<topic>", "topic name")
    .option("--replicas <n>", "new replication factor, higher or lower", positiveInteger)
    .description("change a topic's retention or replication factor, or add partitions")
    .option(
      "--yes",
      "skip the confirmation for adding partitions to a topic with work queues",
      false,
    )
    .action((name: string, options: SettingFlags & { yes: boolean }) =>
      alterTopic(context, name, options),
    );
  command("trim")
    .argument("<topic>", "topic name")
    .requiredOption("--partition <n>", "partition number", wholeNumber)
    .requiredOption("--before <offset>", "offset of the first message to keep", wholeNumber)
    .option("--yes", "skip the confirmation for deleting unfinished or failed jobs", false)
    .description("delete the oldest messages of a partition")
    .action((name: string, options: TrimOptions) => trimTopic(context, name, options));
  command("compact")
    .argument("<topic>", "topic name")
    .description("compact a topic now, and wait until it is done")
    .action((name: string, options: AdminCommandOptions) => compactTopic(context, name, options));
  command("delete")
    .argument("<topic>", "topic name")
    .option("--yes", "skip the confirmation", false)
    .description("delete a topic and all its messages")
    .action((name: string, options: AdminCommandOptions & { yes: boolean }) =>
      deleteTopic(context, name, options),
    );
}

function withSettings(command: Command): Command {
  return command
    .option(
      "--partitions <n>",
      "number of partitions; messages are ordered within a partition",
      positiveInteger,
    )
    .option(
      "--retention <time>",
      "how long to keep messages, such as 12h; none keeps them forever",
      parseTime,
    )
    .option(
      "--retention-bytes <size>",
      "how much to keep in each partition, such as 10GiB",
      parseBytes,
    )
    .option("--max-batch-bytes <size>", "maximum size of a batch", parseBytes)
    .addOption(
      new Option(
        "--cleanup <policy>",
        "delete applies retention; compact keeps the latest message of each key",
      ).choices(["delete", "compact", "compact,delete"]),
    )
    .option(
      "--tombstone-retention <time>",
      "how long compaction keeps a message with a null value; default: 1d",
      parseTimeOrZero,
    )
    .option(
      "--min-compaction-lag <time>",
      "how long compaction ignores a new message; default: 0",
      parseTimeOrZero,
    );
}

function parseTimeOrZero(text: string): number {
  return /^0(?:ms|[smhd])?$/u.test(text) ? 0 : parsePause(text);
}

function withTopics<T>(
  context: CliContext,
  options: ConnectOptions,
  isRead: boolean,
  use: (topics: TopicAdmin) => Promise<T>,
): Promise<T> {
  return withCluster(context, options, isRead, (raft) =>
    use(new TopicAdmin(raft, adminOptions(context, options))),
  );
}

/** Returns only the settings that were given. */
function settingsOf(flags: SettingFlags): Partial<PartitionOptions> {
  return definedFields({
    retentionMs: flags.retention === "" ? null : flags.retention,
    retentionBytes: flags.retentionBytes === "" ? null : flags.retentionBytes,
    maxBatchBytes: flags.maxBatchBytes ?? undefined,
    cleanup: flags.cleanup,
    tombstoneRetentionMs: flags.tombstoneRetention,
    minCompactionLagMs: flags.minCompactionLag,
  });
}

async function alterTopic(
  context: CliContext,
  name: string,
  flags: SettingFlags & { yes: boolean },
): Promise<void> {
  const { partitions, yes } = flags;
  if (
    partitions !== undefined &&
    !yes &&
    (await withTopics(context, flags, true, (topics) => topics.wouldMoveJobs(name, partitions)))
  ) {
    const warning =
      `added partitions move the keys and ids of ${name}, so a new job can overtake an unfinished one ` +
      "with its key, and a job can run although its id was already sent";
    await confirmName(context.terminal, warning, "topic", name);
  }
  await changeTopic(context, name, flags, false);
}

/** Creates or alters a topic, and shows the result. */
async function changeTopic(
  context: CliContext,
  name: string,
  flags: SettingFlags,
  isNew: boolean,
): Promise<void> {
  const { partitions, replicas } = flags;
  const change = { partitions, replicas, options: settingsOf(flags) };
  await withTopics(context, flags, false, (topics) =>
    isNew
      ? createTopic(topics, { name, ...change }, flags.mayWait === true)
      : topics.alter(name, change),
  );
  const listed = await withTopics(context, flags, true, (topics) => topics.get(name));
  await printTopics(context, flags, [listed]);
  await checkPlacement(context, flags, listed.entry.groups);
}

/** A rerun starts an interrupted creation again. */
async function createTopic(
  topics: TopicAdmin,
  topic: Parameters<TopicAdmin["create"]>[0],
  mayWait: boolean,
): Promise<unknown> {
  try {
    return await topics.create(topic);
  } catch (error) {
    if (
      mayWait &&
      errorCodeOf(error) === "DT_MQ_TOPIC_EXISTS" &&
      (await topics.discardInterrupted(topic.name))
    ) {
      return topics.create(topic);
    }
    throw error;
  }
}

async function listTopics(context: CliContext, options: AdminCommandOptions): Promise<void> {
  const listed = await withTopics(context, options, true, (topics) => topics.list());
  await printTopics(context, options, listed);
}

const HEAD = ["topic", "partitions", "replicas", "retention", "retention bytes", "state"];

async function printTopics(
  { terminal }: CliContext,
  { output }: AdminCommandOptions,
  listed: readonly ListedTopic[],
): Promise<void> {
  if (output === "json") {
    const all = listed.map(({ name, entry, wantedReplicas }) =>
      entry instanceof MqError
        ? { name, problem: entry.message }
        : { name, ...entry, wantedReplicas },
    );
    await print(terminal.stdout, formatJson(all));
    return;
  }
  const rows = listed.map(({ name, entry }) => {
    if (entry instanceof MqError) {
      return [name, "?", "?", "?", "?", entry.message];
    }
    const { groups, replicas, options, state } = entry;
    const { cleanup, retentionMs, retentionBytes } = resolvePartitionOptions(options);
    const time = `${cleanup === "delete" ? "" : "compact,"}${formatTime(retentionMs)}`;
    const kept =
      cleanup === "compact" ? [cleanup, formatBytes(null)] : [time, formatBytes(retentionBytes)];
    return [name, groups.length, replicas, ...kept, state];
  });
  await print(terminal.stdout, formatTable(HEAD, rows));
  for (const { name, entry, wantedReplicas = 0 } of listed) {
    if (!(entry instanceof MqError) && entry.replicas < wantedReplicas) {
      const warning = describeUnderReplication(entry.replicas, wantedReplicas);
      await print(terminal.stderr, `dt: topic ${name}: ${warning}\n`);
    }
  }
}

async function describeTopic(
  context: CliContext,
  name: string,
  options: AdminCommandOptions,
): Promise<void> {
  const [{ entry, wantedReplicas }, summaries] = await withTopics(
    context,
    options,
    true,
    async (topics) => {
      const listed = await topics.get(name);
      return [listed, await topics.summaries(listed.entry, { withDisk: true })] as const;
    },
  );
  const { stdout } = context.terminal;
  if (options.output === "json") {
    const partitions = summaries.map((summary, at) => ({ groupId: entry.groups[at], ...summary }));
    await print(stdout, formatJson({ name, ...entry, wantedReplicas, partitions }));
    return;
  }
  // Scripts expect the bytes in the last column.
  const onTerminal = <T>(cell: T): T[] => (stdout.isTTY === true ? [cell] : []);
  const rows = summaries.map(
    ({ startOffset, nextOffset, bytes, messages, diskBytes }: PartitionSummary, at) => [
      at,
      entry.groups[at] ?? 0,
      startOffset,
      nextOffset,
      messages ?? nextOffset - startOffset,
      bytes,
      ...onTerminal(diskBytes ?? "?"),
    ],
  );
  const head = [
    "partition",
    "group",
    "first",
    "next",
    "messages",
    "bytes",
    ...onTerminal("disk bytes"),
  ];
  await print(stdout, formatTable(head, rows));
}

async function trimTopic(context: CliContext, name: string, options: TrimOptions): Promise<void> {
  const { partition, before } = options;
  const hasJobs = (topics: TopicAdmin): Promise<boolean> =>
    topics.hasJobsBefore(name, partition, before);
  if (!options.yes && (await withTopics(context, options, true, hasJobs))) {
    const warning = `this deletes the unfinished and failed jobs of ${name} before ${partition}/${before}, which then never run`;
    await confirmName(context.terminal, warning, "topic", name);
  }
  const startOffset = await withTopics(context, options, false, (topics) =>
    topics.trim(name, partition, before),
  );
  await printOutput(
    context,
    options,
    { topic: name, partition, startOffset },
    () => `partition ${partition} starts at offset ${startOffset}\n`,
  );
}

async function compactTopic(
  context: CliContext,
  name: string,
  options: AdminCommandOptions,
): Promise<void> {
  await withTopics(context, options, false, (topics) => topics.compact(name));
  try {
    await describeTopic(context, name, options);
  } catch (error) {
    // The admin permission on a topic does not include reading its settings.
    if (!(error instanceof CallFailure && nameCall(error.cause).code === "DT_RPC_DENIED")) {
      throw error;
    }
    await printOutput(context, options, { topic: name }, () => `compacted ${name}\n`);
  }
}

async function deleteTopic(
  context: CliContext,
  name: string,
  options: AdminCommandOptions & { yes: boolean },
): Promise<void> {
  await withTopics(context, options, true, (topics) => topics.get(name));
  if (!options.yes) {
    await confirmName(context.terminal, `this deletes all messages of ${name}`, "topic", name);
  }
  await withTopics(context, options, false, (topics) => topics.delete(name));
  await printOutput(context, options, { topic: name, state: "deleted" }, () => `deleted ${name}\n`);
}
