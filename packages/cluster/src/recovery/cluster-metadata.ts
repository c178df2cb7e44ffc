import { join } from "node:path";
import { KvStateMachine } from "@dt/kv";
import { EntryType, type Member } from "@dt/raft";
import { decodeConfigPayload } from "@dt/raft/internal";
import { inspectLog, type FileSystem } from "@dt/raft-log-file";
import { readStoredSnapshots, openReadOnly, type ReadOnlyView } from "@dt/raft-log-file/internal";
import { surveyTree, valuesIn } from "@dt/kv/internal";
import { scanSnapshot } from "../backup/scan.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { CONFIG_GROUP_ID, TOPICS } from "../metadata/names.ts";
import { groupEntriesIn, isMetadataEntry } from "../metadata/recovered-groups.ts";
import { OfflineReplica } from "../offline/offline-replica.ts";

/** The cluster metadata in a stopped node's config group. */
export interface ClusterMetadata {
  readonly revision: number;
  readonly entries: ReadonlyMap<number, GroupEntry>;
  /** The number of each partition in its topic, by group id. */
  readonly partitions: ReadonlyMap<number, number>;
}

/**
 * Replays the config group without its corrupt entries. Returns null if the group has no cluster
 * metadata, for example because an application uses its own state machine there.
 */
export async function readMetadata(view: ReadOnlyView): Promise<ClusterMetadata | null> {
  if (!(await hasMetadata(view))) {
    return null;
  }
  const { directory } = await OfflineReplica.replay(
    view,
    { groupId: CONFIG_GROUP_ID, entry: null },
    new KvStateMachine(),
  );
  const { revision } = directory;
  const partitions = new Map(
    [...valuesIn(directory, TOPICS)].flatMap((topic) =>
      groupsOfTopic(topic.copyValue()).map((groupId, partition) => [groupId, partition] as const),
    ),
  );
  return revision === 0 ? null : { revision, entries: groupEntriesIn(directory), partitions };
}

/** The nodes that a stopped node knows. Empty if they are still the initial members. Rejects with the errors of the log. */
export async function readMembers(
  dataDir: string,
  fileSystem: FileSystem,
): Promise<readonly Member[]> {
  await using view = await openReadOnly(dataDir, fileSystem);
  const group = { groupId: CONFIG_GROUP_ID, entry: null };
  return await OfflineReplica.use(view.data, group, null, ({ config }) =>
    config === null ? [] : decodeConfigPayload(config.payload).members,
  );
}

function groupsOfTopic(entry: Buffer): readonly number[] {
  try {
    return [...(JSON.parse(entry.toString()) as { groups: number[] }).groups];
  } catch {
    // No node serves a topic with an invalid entry.
    return [];
  }
}

async function hasMetadata({ data, fileSystem }: ReadOnlyView): Promise<boolean> {
  for await (const content of readStoredSnapshots(data.path, CONFIG_GROUP_ID, fileSystem)) {
    if (await hasDirectory(content)) {
      return true;
    }
  }
  for await (const entry of inspectLog(join(data.path, String(CONFIG_GROUP_ID)), fileSystem)) {
    if (entry.type === EntryType.normal && isMetadataEntry(entry.bizType, entry.payload)) {
      return true;
    }
  }
  return false;
}

/** Whether the snapshot is of a tree that has cluster metadata. */
async function hasDirectory(content: AsyncGenerator<Buffer>): Promise<boolean> {
  let revision = 0;
  try {
    await scanSnapshot(content, async (chunks, level) => {
      revision = (await surveyTree(chunks, level)).directory.revision;
    });
  } catch {
    // The snapshot belongs to another state machine, or it is corrupt and the node starts from another one.
    return false;
  } finally {
    await content.return(undefined);
  }
  return revision > 0;
}
