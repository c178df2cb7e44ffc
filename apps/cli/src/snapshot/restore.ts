import { resolve } from "node:path";
import { nameGroup, SnapshotFile, storeSnapshot, watched } from "@dt/cluster/internal";
import { DataDirectory, nodeFileSystem } from "@dt/raft-log-file";
import { readIdentity } from "@dt/raft-log-file/internal";
import { describeOmissions } from "../backup/omission-text.ts";
import type { CliContext } from "../cli-context.ts";
import { CliError } from "../cli-error.ts";
import { CliExit } from "../exit-code.ts";
import { findDataDirectory } from "../log/data-directory.ts";
import { formatJson } from "../output.ts";
import { startProgress } from "../progress.ts";
import { print } from "../terminal.ts";
import { checkHistory } from "./check-history.ts";

interface RestoreOptions {
  readonly yes: boolean;
  readonly output: "table" | "json";
}

/**
 * Adds a saved snapshot to a stopped node. Rejects with DT_LOG_IN_USE if the node is running, and with
 * DT_CLI_OTHER_HISTORY if the snapshot is from another history. Without `--yes`, only checks the file.
 */
export async function restoreSnapshot(
  context: CliContext,
  name: string,
  file: string,
  { yes, output }: RestoreOptions,
): Promise<void> {
  const { cwd, stdout, stderr } = context.terminal;
  const directory = findDataDirectory(cwd, name);
  const saved = await SnapshotFile.open(resolve(cwd, file));
  const { groupId, meta } = saved.head;
  const progress = startProgress(stderr, "restore", meta.byteLength);
  try {
    if (yes) {
      await store(directory, file, saved, watched(saved.content(), progress));
    } else {
      for await (const chunk of saved.content()) {
        progress.advance(chunk.length);
      }
      context.exitCode = CliExit.failed;
    }
  } finally {
    progress.stop();
    await saved.close();
  }
  const { id, index, byteLength: bytes } = meta;
  const leftOut = saved.others.map(({ newest }) => ({
    ...nameGroup(newest.head.groupId, undefined),
    reason: "only dt backup restore restores the other groups of a file",
  }));
  const omissions = { leftOut, leftOutMessages: [], warnings: [] };
  const what = `snapshot ${id} of group ${groupId}, index ${index}, ${bytes} bytes`;
  const done = yes
    ? `restored ${what}\n`
    : `${what} is intact; nothing was changed. Pass --yes to restore it\n`;
  await print(
    stdout,
    output === "json"
      ? formatJson({ groupId, id, index, bytes, isRestored: yes, ...omissions })
      : `${done}${describeOmissions("not restored", omissions)}`,
  );
}

async function store(
  directory: string,
  file: string,
  saved: SnapshotFile,
  content: AsyncIterable<Buffer>,
): Promise<void> {
  const identity = await readIdentity(nodeFileSystem, directory);
  if (identity === null) {
    throw new CliError({ code: "DT_CLI_NO_DATA", directory });
  }
  const { clusterId, nodeId } = identity;
  const data = await DataDirectory.open({ path: directory, clusterId, nodeId });
  try {
    // A snapshot without a log is rejected, so create the log first if there is none.
    const log = data.log(saved.head.groupId);
    const state = await log.open();
    await checkHistory(file, saved.head, { identity, log, state });
    const snapshots = data.snapshots(saved.head.groupId);
    await snapshots.open();
    await storeSnapshot(snapshots, saved.head.meta, content);
  } finally {
    await data.close();
  }
}
