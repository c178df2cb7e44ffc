import { existsSync } from "node:fs";
import { open, rename, rm, type FileHandle } from "node:fs/promises";
import { dirname } from "node:path";
import { isError, ANY, FLAG, type OptionRules } from "@dt/codec/internal";
import { RaftClient } from "@dt/raft";
import { LevelFault } from "@dt/raft/internal";
import { nodeFileSystem } from "@dt/raft-log-file";
import type { ClientOptions } from "@dt/rpc";
import type { HostPort } from "../address.ts";
import { argumentError, fileError, ServerError, checker } from "../errors.ts";
import { recordBackup } from "../health/last-backup.ts";
import { requireQueue, type LeftOutMessages } from "../offline/offline-kinds.ts";
import { TimeLimit } from "../time-limit.ts";
import { BackupWriter, type SavedCluster, type SavedGroupSummary } from "./backup-writer.ts";
import { byTopic, type Omissions } from "./omissions.ts";
import { NO_PROGRESS } from "./progress.ts";
import { saveRunning } from "./running-cluster.ts";
import { scanSnapshot, type BackupOptions } from "./scan.ts";
import { SnapshotFile } from "./snapshot-file.ts";
import { saveStopped } from "./stopped-cluster.ts";
import type { WantedGroups } from "./wanted-groups.ts";

const SAVE_RULES: OptionRules<SaveOptions> = {
  endpoints: ANY,
  rpc: ANY,
  timeoutMs: ANY,
  dataDirs: ANY,
  allowIncomplete: FLAG,
  progress: ANY,
  displayName: ANY,
  queue: ANY,
  without: ANY,
  messages: ANY,
  kinds: ANY,
  offlineStore: ANY,
};

const CONNECT_TIMEOUT_MS = 5000;
const FIRST_RESPONSE_MS = 2000;
const RECONNECT_MAX_MS = 250;
const TIMEOUT_MS = 10_000;

/** Options of `saveBackup`. Pass either `endpoints` or `dataDirs`. */
export interface SaveOptions extends BackupOptions, WantedGroups {
  /** Some nodes of a running cluster. */
  readonly endpoints?: readonly HostPort[] | undefined;
  /** TLS and the login of an administrator, for `endpoints`. */
  readonly rpc?: Omit<ClientOptions, "address"> | undefined;
  /** The longest wait for a response from `endpoints`. Default: 10,000. */
  readonly timeoutMs?: number | undefined;
  /** The data directories of stopped nodes. A majority of each group's replicas has all its acknowledged writes. */
  readonly dataDirs?: readonly string[] | undefined;
  /** With `dataDirs`, also saves groups that may lack acknowledged writes, and lists them in `warnings`. Default: false. */
  readonly allowIncomplete?: boolean | undefined;
}

/** The result of `saveBackup`. `node`, `index` and `bytes` describe the snapshot of the config group. */
export interface SavedBackup extends Omissions {
  readonly cluster: string;
  /** Empty for a cluster that was never restored. */
  readonly history: string;
  readonly node: number;
  readonly index: number;
  readonly bytes: number;
  readonly groups: readonly SavedGroupSummary[];
  /** Why a running cluster may not have recorded the time of this backup for its metrics. The backup is valid anyway. */
  readonly notRecorded?: string;
}

/**
 * Saves all groups and messages of a running or stopped cluster to a new file. A running cluster records the time. Leaves no file
 * on failure. Rejects with DT_SERVER_BACKUP_INCOMPLETE if the state of a group cannot be saved; `without`
 * excludes such a group. Also rejects with DT_SERVER_BACKUP_FILE, DT_SERVER_ARGUMENT, DT_LOG_IN_USE,
 * DT_MQ_TOPIC_UNKNOWN and the errors of calls.
 *
 * A group of which only a minority of replicas was read also fails, unless `allowIncomplete` is set. The result lists
 * such groups in `warnings`, and the excluded groups in `leftOut`.
 *
 * dt reads the store of each kind in `kinds`, commits nothing to it, and then calls `onReplicaClosed`. Kinds
 * without a store are optional: with a synchronous state machine that takes snapshots, the backup holds one
 * snapshot instead of the entries after the newest one.
 */
export async function saveBackup(file: string, options: SaveOptions): Promise<SavedBackup> {
  checker.checkOptions(options, SAVE_RULES);
  const { endpoints = [], dataDirs = [], rpc = {}, timeoutMs = TIMEOUT_MS } = options;
  if ((endpoints.length === 0) === (dataDirs.length === 0)) {
    throw argumentError("pass either `endpoints` or `dataDirs`");
  }
  if (dataDirs.length > 0) {
    return writeBackup(file, options, (writer) => saveStopped(writer, dataDirs, options));
  }
  const connectTimeoutMs = Math.min(CONNECT_TIMEOUT_MS, timeoutMs);
  await using client = new RaftClient({
    endpoints,
    rpc: {
      reconnectMaxMs: RECONNECT_MAX_MS,
      firstResponseTimeoutMs: FIRST_RESPONSE_MS,
      ...rpc,
      connectTimeoutMs,
    },
    timeoutMs,
  });
  const saved = await writeBackup(file, options, (writer) =>
    saveRunning(writer, { client, addresses: endpoints, time: new TimeLimit(timeoutMs) }, options),
  );
  return { ...saved, ...(await recordBackup(client)) };
}

/** Atomically creates a file with the groups that `save` writes. Rejects with DT_SERVER_BACKUP_INCOMPLETE if one has failed. */
export async function writeBackup(
  path: string,
  options: BackupOptions,
  save: (writer: BackupWriter) => Promise<SavedCluster>,
): Promise<SavedBackup> {
  const unfinished = `${path}.part`;
  const handle = await openNew(path, unfinished).catch((cause: unknown) => {
    throw fileError(options.displayName ?? path, cause);
  });
  try {
    const writer = new BackupWriter(handle, options.progress ?? NO_PROGRESS);
    const { head, groups, leftOut, warnings, failed } = await save(writer);
    if (failed.length > 0) {
      throw new ServerError({ code: "DT_SERVER_BACKUP_INCOMPLETE", groups: failed });
    }
    await writer.end();
    await rename(unfinished, path);
    await nodeFileSystem.syncDirectory(dirname(path));
    const { clusterId: cluster, historyId: history, index, byteLength: bytes, nodeId: node } = head;
    const leftOutMessages = await findLeftOutMessages(path, groups, writer.leftOut, options);
    return { cluster, history, node, index, bytes, groups, leftOut, warnings, leftOutMessages };
  } catch (error) {
    await rm(unfinished, { force: true });
    // The errors of nodes and of data directories are coded already.
    const isOfFile = isError(error) && "syscall" in error;
    throw isOfFile ? fileError(options.displayName ?? path, error) : error;
  } finally {
    await handle.close();
  }
}

/** Overwrites the temporary file of an interrupted save. */
async function openNew(path: string, unfinished: string): Promise<FileHandle> {
  if (existsSync(path)) {
    throw new Error("the file already exists");
  }
  await rm(unfinished, { force: true });
  return open(unfinished, "ax", 0o600);
}

/**
 * Counts the omitted messages in the saved snapshots, so that the numbers match those that a restore reports.
 * For a snapshot of a later version, it uses the numbers that the node has reported.
 */
async function findLeftOutMessages(
  path: string,
  groups: readonly SavedGroupSummary[],
  reported: BackupWriter["leftOut"],
  options: BackupOptions,
): Promise<LeftOutMessages[]> {
  const topics = new Map(
    groups.map((each) => [each.groupId, each.hasMessages ? null : each.topic]),
  );
  await using file = await SnapshotFile.open(path);
  const partitions: LeftOutMessages[] = [];
  for (const { newest } of file.others) {
    const topic = topics.get(newest.head.groupId) ?? null;
    if (topic !== null) {
      await scanSnapshot(newest.content(), async (chunks) => {
        partitions.push({ topic, ...(await requireQueue(options).countMessages(chunks)) });
      }).catch((error: unknown) => {
        const counts = reported.get(newest.head.groupId);
        if (!(error instanceof LevelFault) || counts === undefined) {
          throw error;
        }
        partitions.push({ topic, ...counts });
      });
    }
  }
  return byTopic(partitions);
}
