import { glob, open, readFile, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { GroupEntry, LeftOut } from "@dt/cluster";
import { nameGroup, watched, writeSnapshotFile } from "@dt/cluster/internal";
import { nodeFileSystem, SnapshotError } from "@dt/raft-log-file";
import { inspectSnapshots, readIdentity, readStoredSnapshot } from "@dt/raft-log-file/internal";
import { describeOmissions } from "../backup/omission-text.ts";
import type { CliContext } from "../cli-context.ts";
import { fileError } from "../cli-error.ts";
import { findDataDirectory } from "../log/data-directory.ts";
import { formatJson } from "../output.ts";
import { startProgress } from "../progress.ts";
import { print } from "../terminal.ts";

const ADVICE =
  "a snapshot holds no messages and no jobs; to save all groups of a stopped cluster: dt backup save FILE --data DIR\n";

interface SaveOptions {
  readonly group: number;
  readonly id?: string;
  readonly output: "table" | "json";
}

/** Copies a snapshot to a file and verifies each block. Removes the file on failure. */
export async function saveSnapshot(
  { terminal }: CliContext,
  name: string,
  file: string,
  { group, id, output }: SaveOptions,
): Promise<void> {
  const directory = findDataDirectory(terminal.cwd, name);
  const { snapshots } = await inspectSnapshots(directory);
  const found = snapshots.find(
    ({ groupId, meta }) => groupId === group && (id === undefined || meta.id === id),
  );
  if (found === undefined) {
    throw new SnapshotError({ code: "DT_SNAPSHOT_NOT_FOUND", id: id ?? `of group ${group}` });
  }
  const leftOut = await otherGroups(directory, group, snapshots);
  const { meta } = found;
  const warning = `writes after index ${meta.index} are missing: this is a copy of a stored snapshot`;
  const path = resolve(terminal.cwd, file);
  const handle = await open(path, "wx", 0o600).catch((cause: Error) => {
    throw fileError(file, cause);
  });
  const progress = startProgress(terminal.stderr, "save", found.meta.byteLength);
  try {
    const content = readStoredSnapshot(directory, group, found.meta.id);
    const identity = await readIdentity(nodeFileSystem, directory);
    const origin =
      identity === null
        ? undefined
        : { clusterId: identity.clusterId, historyId: identity.historyId?.toString("hex") ?? "" };
    await writeSnapshotFile(
      handle,
      { groupId: group, meta, origin, warning },
      watched(content, progress),
    );
    await handle.sync();
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  } finally {
    await handle.close();
    progress.stop();
  }
  const { index, byteLength: bytes } = meta;
  const omissions = {
    leftOut,
    leftOutMessages: [],
    warnings: [{ groupId: group, message: warning }],
  };
  await print(
    terminal.stdout,
    output === "json"
      ? formatJson({ groupId: group, id: meta.id, index, bytes, ...omissions })
      : `saved snapshot ${meta.id} of group ${group}, index ${index}, ${bytes} bytes\n`,
  );
  await print(terminal.stderr, `${describeOmissions("not in the file", omissions)}${ADVICE}`);
}

/** Reads no log and no snapshot: the node may be running. */
async function otherGroups(
  directory: string,
  savedId: number,
  snapshots: readonly { readonly groupId: number }[],
): Promise<LeftOut[]> {
  const entries = await storedEntries(directory);
  const ids = new Set([...snapshots.map(({ groupId }) => groupId), ...entries.keys()]);
  ids.delete(savedId);
  const reason = "a snapshot holds one group";
  return [...ids]
    .toSorted((a, b) => a - b)
    .map((groupId) => ({ ...nameGroup(groupId, entries.get(groupId)), reason }));
}

/**
 * Reads the group records in a server's data directory. A group with an unreadable record is listed without its entry.
 */
async function storedEntries(directory: string): Promise<Map<number, GroupEntry | undefined>> {
  const entries = new Map<number, GroupEntry | undefined>();
  for await (const path of glob("[1-9]*/group.json", { cwd: directory })) {
    const entry = await readFile(join(directory, path), "utf8")
      .then((text) => (JSON.parse(text) as { entry?: GroupEntry }).entry)
      .catch(() => undefined);
    entries.set(Number.parseInt(path, 10), entry);
  }
  return entries;
}
