import { createHash, type Hash } from "node:crypto";
import { CONFIG_GROUP_ID, type GroupEntry } from "@dt/cluster";
import { groupsIn, PARTITION_KIND } from "@dt/cluster/internal";
import { surveyTree, type TreeSurvey } from "@dt/kv";
import { PartitionState } from "@dt/mq";
import { renewSnapshot } from "@dt/raft";
import { CliError } from "../cli-error.ts";
import { startProgress } from "../progress.ts";
import { watched } from "../snapshot/save.ts";
import type { SavedGroup, SavedPart, SnapshotFile } from "../snapshot/snapshot-file.ts";
import type { Terminal } from "../terminal.ts";
import {
  byTopic,
  messagesOf,
  nameGroup,
  UNKNOWN_GROUP,
  type LeftOutMessages,
  type NamedGroup,
  type Omissions,
} from "./omissions.ts";
import { joined, SavedLog } from "./saved-log.ts";

/** The contents of one group in a backup. */
export interface ScannedGroup {
  readonly saved: SavedGroup;
  /** Feature level of the source group. */
  readonly level: number;
  /** Null unless the group is a key-value store. */
  readonly tree: TreeSurvey | null;
  /** Null unless the group is a partition. */
  readonly partition: PartitionScan | null;
}

interface PartitionScan {
  /** 0 if only the offsets were saved. */
  readonly messages: number;
  readonly nextOffset: number;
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

/** Reads a whole backup and validates it as a restored node would. Rejects with DT_CLI_FILE. */
export async function scanBackup(
  file: string,
  { first, others }: SnapshotFile,
  { stderr }: Terminal,
): Promise<BackupScan> {
  if (first.head.groupId !== CONFIG_GROUP_ID) {
    throw invalidFile(file, `the file contains group ${first.head.groupId}, not the config group`);
  }
  const hash = createHash("sha256");
  const parts = [first, ...others.flatMap((group) => group.parts)];
  const bytes = parts.reduce((sum, { byteLength }) => sum + byteLength, 0);
  const progress = startProgress(stderr, "verify", bytes);
  const read = (part: SavedPart): AsyncGenerator<Buffer> =>
    hashed(watched(part.content(), progress), hash);
  try {
    const saved = { newest: first, parts: [first] };
    const { tree, ...rest } = await scanGroup(saved, { kind: "tree", topic: null }, read);
    if (tree === null) {
      throw invalidFile(file, "the file contains no tree");
    }
    const entries = groupsIn(tree.directory);
    const groups: ScannedGroup[] = [];
    for (const group of others) {
      const { groupId } = group.newest.head;
      groups.push(await scanGroup(group, nameGroup(groupId, entries.get(groupId)), read));
    }
    const omissions = findOmissions(entries, rest.saved, groups);
    return { first: { ...rest, tree }, others: groups, digest: hash.digest(), omissions };
  } catch (error) {
    throw error instanceof CliError ? error : invalidFile(file, String(error), error);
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
): Promise<ScannedGroup> {
  const { newest, parts } = saved;
  const log = new SavedLog();
  for (const part of parts.slice(0, -1)) {
    if (part.isSnapshot()) {
      log.meet(part.head.meta);
      await scanSnapshot(read(part), drain);
    } else {
      log.add(await joined(read(part)));
    }
  }
  log.meet(newest.head.meta);
  if (kind === PARTITION_KIND) {
    const { state, level } = await readPartition(read(newest));
    const { nextOffset, messageCount } = state;
    const partition =
      parts.length === 1
        ? { messages: 0, nextOffset, leftOut: messagesOf(topic ?? "?", state) }
        : { messages: messageCount, nextOffset, leftOut: null };
    return { saved, level, tree: null, partition };
  }
  let tree: TreeSurvey | null = null;
  const level = await scanSnapshot(read(newest), async (chunks, itsLevel) => {
    if (kind === "tree" || kind === "flat") {
      tree = await surveyTree(chunks, itsLevel, kind === "flat");
    } else {
      await drain(chunks);
    }
  });
  return { saved, level, tree, partition: null };
}

/** Reads the state and the feature level from a partition's snapshot. */
export async function readPartition(
  content: AsyncGenerator<Buffer>,
): Promise<{ readonly state: PartitionState; readonly level: number }> {
  const state = new PartitionState();
  const level = await scanSnapshot(content, (chunks) => state.restoreSnapshot(chunks));
  return { state, level };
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

async function* hashed(chunks: AsyncIterable<Buffer>, hash: Hash): AsyncGenerator<Buffer> {
  const iterator = chunks[Symbol.asyncIterator]();
  for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) {
    hash.update(next.value);
    yield next.value;
  }
}

async function drain(chunks: AsyncIterable<Buffer>): Promise<void> {
  const iterator = chunks[Symbol.asyncIterator]();
  let next = await iterator.next();
  while (next.done !== true) {
    next = await iterator.next();
  }
}

function invalidFile(file: string, reason: string, cause?: unknown): CliError {
  return new CliError({ code: "DT_CLI_FILE", file, reason }, { cause });
}
