import { join } from "node:path";
import { KvStateMachine, surveyTree } from "@dt/kv";
import { EntryType, replayLog } from "@dt/raft";
import {
  inspectLog,
  inspectSnapshots,
  readStoredSnapshot,
  type ReadOnlyView,
} from "@dt/raft-log-file";
import { groupEntriesIn, type GroupEntry, isMetadataEntry, KV_GROUP_ID } from "@dt/server";
import { scanSnapshot } from "../backup/scan.ts";

/** What the config group of a stopped node says about the other groups. */
export interface ClusterMetadata {
  readonly revision: number;
  readonly entries: ReadonlyMap<number, GroupEntry>;
}

/**
 * Replays the config group, whose log must have no damage. Null if the group has no cluster metadata, as when another program
 * keeps its own state machine there.
 */
export async function readMetadata(view: ReadOnlyView): Promise<ClusterMetadata | null> {
  if (!(await hasMetadata(view))) {
    return null;
  }
  const groupId = KV_GROUP_ID;
  const [log, snapshots] = [view.data.log(groupId), view.data.snapshots(groupId)];
  const stateMachine = new KvStateMachine();
  await replayLog({ groupId, log, state: await log.open(), snapshots, stateMachine });
  const { directory } = stateMachine;
  const { revision } = directory;
  return revision === 0 ? null : { revision, entries: groupEntriesIn(directory) };
}

async function hasMetadata({ data, fileSystem }: ReadOnlyView): Promise<boolean> {
  const { snapshots } = await inspectSnapshots(data.path, fileSystem);
  for (const { meta } of snapshots.filter(({ groupId }) => groupId === KV_GROUP_ID)) {
    if (await hasDirectory(readStoredSnapshot(data.path, KV_GROUP_ID, meta.id, fileSystem))) {
      return true;
    }
  }
  for await (const entry of inspectLog(join(data.path, String(KV_GROUP_ID)), fileSystem)) {
    if (entry.type === EntryType.normal && isMetadataEntry(entry.bizType, entry.payload)) {
      return true;
    }
  }
  return false;
}

/** Whether a snapshot is of a tree with something in its directory. */
async function hasDirectory(content: AsyncGenerator<Buffer>): Promise<boolean> {
  let revision = 0;
  try {
    await scanSnapshot(content, async (chunks, level) => {
      revision = (await surveyTree(chunks, level)).directory.revision;
    });
  } catch {
    // It is of another state machine, or it is damaged and the node starts from another one.
    return false;
  } finally {
    await content.return(undefined);
  }
  return revision > 0;
}
