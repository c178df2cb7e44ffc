import { resolve } from "node:path";
import type { BackupOptions, SavedBackup } from "@dt/cluster";
import {
  isTransient,
  recordBackup,
  saveRunning,
  saveStopped,
  writeBackup,
  type SavedCluster,
  type WantedGroups,
} from "@dt/cluster/internal";
import { offlineStore } from "@dt/service/internal";
import type { CliContext } from "../cli-context.ts";
import { CallFailure } from "../client/call-failure.ts";
import { type ConnectOptions, withCluster } from "../client/connect.ts";
import { adviceOn, nameCall } from "../failure.ts";
import { findDataDirectory } from "../log/data-directory.ts";
import { printOutput } from "../output.ts";
import { print } from "../terminal.ts";
import { backupOptions } from "./backup-options.ts";
import { describeOmissions } from "./omission-text.ts";

export interface SaveOptions extends ConnectOptions, WantedGroups {
  /** Data directories of stopped nodes. Empty for a running cluster. */
  readonly data: readonly string[];
  readonly allowIncomplete: boolean;
  readonly output: "table" | "json";
}

const ADVICE =
  "check the cluster with dt cluster status. If it has lost its majority, stop the nodes and save their data directories: dt backup save FILE --data DIR";

/** Atomically saves all groups of a cluster to a file. Leaves no file if a selected group cannot be saved. */
export async function saveCommand(
  context: CliContext,
  file: string,
  options: SaveOptions,
): Promise<void> {
  const { terminal } = context;
  const path = resolve(terminal.cwd, file);
  const all = { ...options, ...backupOptions(terminal, file) };
  try {
    const saved = await save(context, path, all);
    await printOutput(context, options, saved, () => describe(saved));
    await print(terminal.stderr, describeMissing(saved));
    if (saved.notRecorded !== undefined) {
      await print(
        terminal.stderr,
        `dt: the backup is valid, but the cluster's metrics may not show it: ${saved.notRecorded}\n`,
      );
    }
  } catch (error) {
    if (error instanceof CallFailure && nameCall(error.cause).code === "DT_RAFT_INCOMPLETE") {
      context.advice =
        "no file was written. To save the rest, list the other topics in --messages, or pass --messages none";
    } else if (
      error instanceof CallFailure &&
      adviceOn(error.cause) === null &&
      isTransient(error.cause)
    ) {
      context.advice ??= ADVICE;
    } else if (error instanceof CallFailure && nameCall(error.cause).code === "DT_RPC_DENIED") {
      context.advice ??= "log in as one of the users in auth.admins";
    }
    throw error;
  }
}

async function save(
  context: CliContext,
  path: string,
  options: SaveOptions & BackupOptions,
): Promise<SavedBackup> {
  if (options.data.length > 0) {
    const paths = options.data.map((name) => findDataDirectory(context.terminal.cwd, name));
    return writeBackup(path, options, (writer) =>
      saveStopped(writer, paths, { ...options, offlineStore }),
    );
  }
  // The client stays open until the file is complete. A second one could not read a password from a pipe.
  let recorded: ReturnType<typeof recordBackup> | undefined;
  const written: Promise<SavedBackup> = writeBackup(path, options, (writer) => {
    const copied = Promise.withResolvers<SavedCluster>();
    recorded = withCluster(context, options, true, async (client, { addresses }, time) => {
      copied.resolve(await saveRunning(writer, { client, addresses, time }, options));
      await written;
      return recordBackup(client);
    });
    recorded.catch(copied.reject);
    return copied.promise;
  });
  return { ...(await written), ...(await recorded) };
}

function describe({ cluster, index, bytes: size, node, groups }: SavedBackup): string {
  const others = groups.map(({ groupId, topic, hasMessages, bytes }) => {
    const messages = hasMessages ? `, messages of topic ${topic}` : "";
    return `with group ${groupId}, ${bytes} bytes${messages}\n`;
  });
  return `saved cluster ${cluster} as of index ${index}, ${size} bytes, from node ${node}\n${others.join("")}`;
}

function describeMissing(saved: SavedBackup): string {
  const topics = new Set(
    saved.groups.flatMap(({ topic, hasMessages }) =>
      topic === null || hasMessages ? [] : [topic],
    ),
  );
  const line = `the messages of ${topics.size === 1 ? "topic" : "topics"} ${[...topics].join(", ")}`;
  return describeOmissions("not in the backup", saved, topics.size === 0 ? [] : [line]);
}
