import { createHash } from "node:crypto";
import { LOG_START_ID, renewSnapshot } from "@dt/raft/internal";
import { surveyTree, type TreeSurvey } from "@dt/kv/internal";
import { fileError, ServerError } from "../errors.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { CONFIG_GROUP_ID, FLAT_KIND, PARTITION_KIND, TREE_KIND } from "../metadata/names.ts";
import {
  requireQueue,
  type OfflineOptions,
  type LeftOutMessages,
} from "../offline/offline-kinds.ts";
import { byTopic, nameGroup, UNKNOWN_GROUP, type NamedGroup, type Omissions } from "./omissions.ts";
import { NO_PROGRESS, watched, type StartProgress } from "./progress.ts";
import { groupsIn } from "./restored-groups.ts";
import { joined, SavedLog } from "./saved-log.ts";
import type { SavedGroup, SavedPart, SnapshotFile } from "./snapshot-file.ts";

/** Options of every function that writes or reads a backup. */
export interface BackupOptions extends Pick<OfflineOptions, "queue"> {
  /** Creates a progress indicator for each long step. Default: none. */
  readonly progress?: StartProgress | undefined;
  /** The name of the file in errors. Default: its path. @internal */
  readonly displayName?: string;
}

/** The contents of one group in a backup. */
export interface ScannedGroup {
  readonly saved: SavedGroup;
  /** Feature level of the source group. */
  readonly level: number;
  /** Term of the last entry. */
  readonly term: number;
  /** Null unless the group is a key-value store. */
  readonly tree: TreeSurvey | null;
  /** Null unless the group is a partition. */
  readonly partition: PartitionScan | null;
}

interface PartitionScan {
  /** 0 if only the offsets were saved. */
  readonly messages: number;
  /** Null if its messages were saved. */
  readonly leftOut: LeftOutMessages | null;
}

/** The contents of a backup. */
export interface BackupScan {
  /** The config group, which holds the cluster metadata. */
  readonly first: ScannedGroup & { readonly tree: TreeSurvey };
  readonly others: readonly ScannedGroup[];
  /** SHA-256 of all snapshots. */
  readonly digest: Buffer;
  readonly omissions: Omissions;
}

/** Reads a whole backup and validates it as a restored node would. Rejects with DT_SERVER_BACKUP_FILE. */
export async function scanBackup(
  path: string,
  { first, others }: Pick<SnapshotFile, "first" | "others">,
  options: BackupOptions,
): Promise<BackupScan> {
  const { displayName: file = path, progress: startProgress = NO_PROGRESS } = options;
  if (first.head.groupId !== CONFIG_GROUP_ID) {
    const reason = `the file contains group ${first.head.groupId}, not the config group: add it to the restore of a backup with --snapshot`;
    throw fileError(file, reason);
  }
  const hash = createHash("sha256");
  const parts = [first, ...others.flatMap((group) => group.parts)];
  const bytes = parts.reduce((sum, { byteLength }) => sum + byteLength, 0);
  const progress = startProgress("verify", bytes);
  async function* read(part: SavedPart): AsyncGenerator<Buffer> {
    for await (const chunk of watched(part.content(), progress)) {
      hash.update(chunk);
      yield chunk;
    }
  }
  try {
    const saved = { newest: first, parts: [first], lastIndex: first.head.meta.index };
    const { tree, ...rest } = await scanGroup(
      saved,
      { kind: TREE_KIND, topic: null },
      read,
      options,
    );
    if (tree === null) {
      throw fileError(file, "the file contains no tree");
    }
    const entries = groupsIn(tree.directory);
    const groups: ScannedGroup[] = [];
    for (const group of others) {
      const { groupId } = group.newest.head;
      groups.push(await scanGroup(group, nameGroup(groupId, entries.get(groupId)), read, options));
    }
    const omissions = findOmissions(entries, rest.saved, groups);
    return { first: { ...rest, tree }, others: groups, digest: hash.digest(), omissions };
  } catch (error) {
    throw error instanceof ServerError ? error : fileError(file, String(error), error);
  } finally {
    progress.stop();
  }
}

/** Compares the groups of a file with those that its cluster metadata names. */
function findOmissions(
  entries: ReadonlyMap<number, GroupEntry>,
  first: SavedGroup,
  others: readonly ScannedGroup[],
): Omissions {
  const heads = others.map(({ saved }) => saved.newest.head);
  const ids = new Set(heads.map(({ groupId }) => groupId));
  const missing = [...entries]
    .filter(([groupId]) => !ids.has(groupId))
    .map(([groupId, entry]) => ({ ...nameGroup(groupId, entry), reason: "it was not saved" }));
  const unknown = [...ids]
    .filter((groupId) => !entries.has(groupId))
    .map((groupId) => ({ ...nameGroup(groupId, undefined), reason: UNKNOWN_GROUP }));
  return {
    leftOut: [...missing, ...unknown].toSorted((a, b) => a.groupId - b.groupId),
    leftOutMessages: byTopic(others.flatMap(({ partition }) => partition?.leftOut ?? [])),
    warnings: [first.newest.head, ...heads].flatMap(({ groupId, warning }) =>
      warning === undefined ? [] : [{ groupId, message: warning }],
    ),
  };
}

type Read = (part: SavedPart) => AsyncGenerator<Buffer>;

async function scanGroup(
  saved: SavedGroup,
  { kind, topic }: Omit<NamedGroup, "groupId">,
  read: Read,
  options: BackupOptions,
): Promise<ScannedGroup> {
  const { newest, parts } = saved;
  const log = new SavedLog();
  let tree: TreeSurvey | null = null;
  let partition: PartitionScan | null = null;
  let level = 0;
  const inspect = async (chunks: AsyncIterable<Buffer>, itsLevel: number): Promise<void> => {
    if (kind === PARTITION_KIND) {
      const counts = await requireQueue(options).countMessages(chunks);
      const leftOut = parts.length === 1 ? { topic: topic ?? "?", ...counts } : null;
      partition = { messages: leftOut === null ? counts.messages : 0, leftOut };
    } else if (kind === TREE_KIND || kind === FLAT_KIND) {
      tree = await surveyTree(chunks, itsLevel, kind === FLAT_KIND);
    } else {
      await drain(chunks);
    }
  };
  for (const part of parts) {
    if (!part.isSnapshot()) {
      log.add(await joined(read(part)));
    } else if (part.head.meta.id === LOG_START_ID && part !== newest) {
      log.meet(part.head.meta);
    } else if (part.head.meta.index > 0) {
      log.meet(part.head.meta);
      level = await scanSnapshot(read(part), part === newest ? inspect : drain);
    }
  }
  return { saved, level, term: log.term, tree, partition };
}

/** Resolves with the snapshot's feature level. The callback must read the state to its end. */
export async function scanSnapshot(
  content: AsyncGenerator<Buffer>,
  inspect: (chunks: AsyncIterable<Buffer>, level: number) => Promise<void>,
): Promise<number> {
  let level = 0;
  const renewed = renewSnapshot(content, async function* (chunks, itsLevel) {
    level = itsLevel;
    await inspect(chunks, level);
    yield* []; // Read only.
  });
  await drain(renewed);
  // The snapshot's checksum follows its content.
  await drain(content);
  return level;
}

async function drain(chunks: AsyncIterable<Buffer>): Promise<void> {
  const iterator = chunks[Symbol.asyncIterator]();
  let next = await iterator.next();
  while (next.done !== true) {
    next = await iterator.next();
  }
}
