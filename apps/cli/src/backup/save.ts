import { access, open, rename, rm, type FileHandle } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { nodeFileSystem } from "@dt/raft-log-file";
import type { CliContext } from "../cli-context.ts";
import { fileError } from "../cli-error.ts";
import { CallFailure } from "../client/call-failure.ts";
import { withClient, type ConnectOptions } from "../client/connect.ts";
import { resolveSecurity } from "../client/security-options.ts";
import { CliExit } from "../exit-code.ts";
import { adviceOn, nameCall } from "../failure.ts";
import { findDataDirectory } from "../log/data-directory.ts";
import { formatJson } from "../output.ts";
import { SnapshotFile } from "../snapshot/snapshot-file.ts";
import { print } from "../terminal.ts";
import { BackupWriter, type SavedCluster } from "./backup-writer.ts";
import { byTopic, describeOmissions, messagesOf, type LeftOutMessages } from "./omissions.ts";
import { saveRunning } from "./running-cluster.ts";
import { isTransient } from "./source-node.ts";
import { saveStopped, UNREADABLE_GROUP } from "./stopped-cluster.ts";
import { readPartition } from "./scan.ts";
import type { WantedGroups } from "./wanted-groups.ts";

export interface SaveOptions extends ConnectOptions, WantedGroups {
  /** Data directories of stopped nodes. Empty for a running cluster. */
  readonly data: readonly string[];
  readonly output: "table" | "json";
}

const ADVICE =
  "check the cluster with dt cluster status. If it has lost its majority, stop the nodes and save their data directories: dt backup save FILE --data DIR (dt snapshot save copies one group only)";

/** Atomically saves all groups of a cluster to a file. Exits with 1 if a selected group is unreadable. */
export async function saveBackup(
  context: CliContext,
  file: string,
  options: SaveOptions,
): Promise<void> {
  const { terminal } = context;
  const path = resolve(terminal.cwd, file);
  const unfinished = `${path}.part`;
  const handle = await openNew(path, unfinished).catch((cause: Error) => {
    throw fileError(file, cause);
  });
  try {
    const writer = new BackupWriter(handle, terminal);
    const saved = await writeGroups(context, writer, options);
    await writer.end();
    await rename(unfinished, path);
    await nodeFileSystem.syncDirectory(dirname(path));
    const messages = await findLeftOutMessages(path, saved);
    await print(
      terminal.stdout,
      options.output === "json" ? formatJson(toJson(saved, messages)) : describe(saved),
    );
    await print(terminal.stderr, describeMissing(saved, messages));
    if (saved.leftOut.some(({ reason }) => reason === UNREADABLE_GROUP)) {
      context.exitCode = CliExit.failed;
    }
  } catch (error) {
    await rm(unfinished, { force: true });
    if (
      error instanceof CallFailure &&
      adviceOn(error.cause) === null &&
      isTransient(error.cause)
    ) {
      context.advice ??= ADVICE;
    } else if (error instanceof CallFailure && nameCall(error.cause).code === "DT_RPC_DENIED") {
      context.advice ??= "log in as one of the users in auth.admins";
    }
    throw error;
  } finally {
    await handle.close();
  }
}

function writeGroups(
  context: CliContext,
  writer: BackupWriter,
  options: SaveOptions,
): Promise<SavedCluster> {
  const { terminal } = context;
  if (options.data.length > 0) {
    const paths = options.data.map((name) => findDataDirectory(terminal.cwd, name));
    return saveStopped(writer, paths, options);
  }
  const rpc = resolveSecurity(options, terminal);
  return withClient(
    context,
    options,
    (client, { addresses }, time) => saveRunning(writer, { client, addresses, rpc, time }, options),
    { isRead: true, failsOnRejection: true },
  );
}

/** Overwrites the temporary file of an interrupted save. */
async function openNew(path: string, unfinished: string): Promise<FileHandle> {
  const isThere = await access(path).then(
    () => true,
    () => false,
  );
  if (isThere) {
    throw new Error("the file already exists");
  }
  await rm(unfinished, { force: true });
  return open(unfinished, "ax", 0o600);
}

/** Counts the omitted messages in the saved snapshots, so that the numbers match those that a restore reports. */
async function findLeftOutMessages(
  path: string,
  { groups }: SavedCluster,
): Promise<LeftOutMessages[]> {
  const topics = new Map(
    groups.map((each) => [each.groupId, each.hasMessages ? null : each.topic]),
  );
  const file = await SnapshotFile.open(path);
  try {
    const partitions: LeftOutMessages[] = [];
    for (const { newest } of file.others) {
      const topic = topics.get(newest.head.groupId) ?? null;
      if (topic !== null) {
        partitions.push(messagesOf(topic, (await readPartition(newest.content())).state));
      }
    }
    return byTopic(partitions);
  } finally {
    await file.close();
  }
}

function toJson({ head, ...rest }: SavedCluster, leftOutMessages: LeftOutMessages[]): object {
  const { clusterId: cluster, historyId: history, index, byteLength: bytes, nodeId: node } = head;
  return { cluster, history, node, index, bytes, ...rest, leftOutMessages };
}

function describe({ head, groups }: SavedCluster): string {
  const { clusterId, index, byteLength, nodeId } = head;
  const others = groups.map(({ groupId, topic, hasMessages, bytes }) => {
    const messages = hasMessages ? `, messages of topic ${topic}` : "";
    return `with group ${groupId}, ${bytes} bytes${messages}\n`;
  });
  return `saved cluster ${clusterId} as of index ${index}, ${byteLength} bytes, from node ${nodeId}\n${others.join("")}`;
}

function describeMissing(saved: SavedCluster, leftOutMessages: LeftOutMessages[]): string {
  const topics = new Set(
    saved.groups.flatMap(({ topic, hasMessages }) =>
      topic === null || hasMessages ? [] : [topic],
    ),
  );
  const advice = `messages; to include them, pass --messages ${[...topics].join(",")}`;
  const omissions = { ...saved, leftOutMessages };
  return describeOmissions("not in the backup", omissions, topics.size === 0 ? [] : [advice]);
}
