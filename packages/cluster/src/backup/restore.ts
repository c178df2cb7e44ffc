import { resolve } from "node:path";
import { ANY, FLAG, type OptionRules } from "@dt/codec/internal";
import { hasShortRevisions, moveRevisions, type TreeSurvey } from "@dt/kv/internal";
import type { Member } from "@dt/raft";
import {
  encodeConfigPayload,
  historyTerm,
  LOG_START_ID,
  NEW_HISTORY_LEVEL,
  renewSnapshot,
  type RenewState,
} from "@dt/raft/internal";
import { discardBlank } from "@dt/raft-log-file/internal";
import { argumentError, checker } from "../errors.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { FLAT_KIND } from "../metadata/names.ts";
import { hasDefaultReplicas, systemReplicas } from "../metadata/system-groups.ts";
import { requireQueue } from "../offline/offline-kinds.ts";
import { firstRevision, newHistory, readHistory, startOf } from "./history.ts";
import { checkNew, makeDataDirectory, type NewGroupData, type NewPart } from "./new-directory.ts";
import type { Omissions } from "./omissions.ts";
import { groupsIn, placeRestored, restoredValue } from "./restored-groups.ts";
import { joined, RenewedLog } from "./saved-log.ts";
import { scanBackup, type BackupOptions, type BackupScan, type ScannedGroup } from "./scan.ts";
import { SnapshotFile, type SavedGroup } from "./snapshot-file.ts";

const RESTORE_RULES: OptionRules<RestoreOptions> = {
  clusterId: ANY,
  nodeId: ANY,
  members: ANY,
  dataDir: ANY,
  history: ANY,
  longRevisions: FLAG,
  snapshots: ANY,
  progress: ANY,
  displayName: ANY,
  queue: ANY,
};

/** Options of `restoreBackup`. Start the node with the same `clusterId`, `nodeId`, `members` and `dataDir`. */
export interface RestoreOptions extends BackupOptions {
  /** May be the id of the old cluster. */
  readonly clusterId: string;
  /** The member whose data directory is created. */
  readonly nodeId: number;
  /** Every node of the new cluster. */
  readonly members: readonly Member[];
  /** Must be empty or absent. */
  readonly dataDir: string;
  /** The `history` that the restore of the node with the lowest id returned. Required for the other nodes. */
  readonly history?: string | undefined;
  /** Gives the etcd store revisions of 16 digits. Set it on every node if clients have seen such revisions since the backup. */
  readonly longRevisions?: boolean | undefined;
  /** Files from `dt snapshot save --group` of 0.6.0 or earlier. Each supplies a group that the backup lists but has no data for. */
  readonly snapshots?: readonly string[] | undefined;
}

/** The result of `restoreBackup`. `keys` and `revision` describe the config group. */
export interface RestoredNode extends Omissions {
  readonly cluster: string;
  readonly node: number;
  readonly history: string;
  readonly keys: number;
  readonly revision: number;
  /** The groups on this node. */
  readonly groups: readonly number[];
  /** The groups for which the new cluster has too few nodes. */
  readonly underReplicated: readonly {
    readonly groupId: number;
    readonly replicas: number;
    readonly wantedReplicas: number;
  }[];
}

/**
 * Creates the data directory for one node of a new cluster. Restore every node before you start any, and empty any state
 * store outside the data directory. Rejects with DT_SERVER_BACKUP_FILE or DT_SERVER_ARGUMENT. No node can start on a partial result.
 */
export async function restoreBackup(file: string, options: RestoreOptions): Promise<RestoredNode> {
  checker.checkOptions(options, RESTORE_RULES);
  const { clusterId, nodeId } = options;
  const members = options.members.toSorted((a, b) => a.nodeId - b.nodeId);
  const path = resolve(options.dataDir);
  checkNode({ ...options, members });
  // The node may have been started before its restore.
  await discardBlank(path);
  await checkNew(path);
  await using saved = await SnapshotFile.open(file);
  await using files = new AsyncDisposableStack();
  const added = new Map<number, SavedGroup>();
  for (const name of options.snapshots ?? []) {
    const group = addedGroup(saved, name, files.use(await SnapshotFile.open(name)), added);
    added.set(group.newest.head.groupId, group);
  }
  const others = [...saved.others, ...added.values()];
  const scan = await scanBackup(file, { first: saved.first, others }, options);
  const { tree } = scan.first;
  const unlisted = added.keys().find((groupId) => !groupsIn(tree.directory).has(groupId));
  if (unlisted !== undefined) {
    throw argumentError(`the cluster of the backup has no group ${unlisted}`);
  }
  const placed = placeRestored(
    tree.directory,
    members.map((member) => member.nodeId),
    new Set(scan.others.map((group) => group.saved.newest.head.groupId)),
  );
  // Nodes that restore the same backup must derive the same history id, also with 0.6.0.
  const flat = [...placed.values()].filter(({ kind }) => kind === FLAT_KIND);
  const restored = {
    digest: scan.digest,
    cluster: clusterId,
    members,
    groups: [...placed, ...flat, ...(options.longRevisions === true ? ["longRevisions"] : [])],
  };
  const historyId =
    options.history === undefined
      ? newHistory(restored, Date.now())
      : readHistory(options.history, restored);
  const groups = groupsOf(scan, withFirstTerms(scan, placed, historyId), historyId, {
    ...options,
    members,
  });
  await makeDataDirectory({ path, clusterId, nodeId, historyId }, groups);
  return {
    cluster: clusterId,
    node: nodeId,
    history: historyId.toString("hex"),
    keys: tree.nodes,
    revision: tree.revision + distanceOf(tree, historyId),
    groups: groups.map(({ groupId }) => groupId),
    underReplicated: underReplicated(placed),
    ...scan.omissions,
  };
}

/** Throws DT_SERVER_ARGUMENT unless the snapshot file can add its group to the backup. */
function addedGroup(
  backup: SnapshotFile,
  name: string,
  { first }: SnapshotFile,
  added: ReadonlyMap<number, SavedGroup>,
): SavedGroup {
  const { groupId, meta, origin } = first.head;
  const ids = [backup.head.groupId, ...backup.others.map(({ newest }) => newest.head.groupId)];
  if (ids.includes(groupId) || added.has(groupId)) {
    throw argumentError(
      `${name} contains group ${groupId}, which another file already contains; a snapshot adds only a group that the backup was saved without`,
    );
  }
  const { clusterId } = backup.head.origin ?? {};
  if (origin !== undefined && clusterId !== undefined && origin.clusterId !== clusterId) {
    throw argumentError(`${name} is from cluster ${origin.clusterId}, not from ${clusterId}`);
  }
  return { newest: first, parts: [first], lastIndex: meta.index };
}

/** Every group starts a new history, also one that the backup lacks. A saved tree does so by moving its revisions instead. */
function withFirstTerms(
  { others }: BackupScan,
  placed: ReadonlyMap<number, GroupEntry>,
  historyId: Buffer,
): ReadonlyMap<number, GroupEntry> {
  const scanned = new Map(others.map((group) => [group.saved.newest.head.groupId, group]));
  return new Map(
    Array.from(placed, ([groupId, entry]) => {
      const { tree = null, term = 0 } = scanned.get(groupId) ?? {};
      const firstTerm = historyTerm(Math.max(term, entry.firstTerm ?? 0), startOf(historyId));
      const lost = scanned.has(groupId) ? {} : { emptiedMs: startOf(historyId) };
      return [groupId, tree === null ? { ...entry, firstTerm, ...lost } : entry];
    }),
  );
}

/** Returns this node's groups. The placement is the same whichever node is restored. */
function groupsOf(
  { first, others }: BackupScan,
  placed: ReadonlyMap<number, GroupEntry>,
  historyId: Buffer,
  options: RestoreOptions,
): NewGroupData[] {
  const newGroup = (group: ScannedGroup, entry: GroupEntry | null): NewGroupData => {
    const { saved, level, tree, partition } = group;
    const isFlat = tree !== null && entry?.kind === FLAT_KIND;
    const firstTerm = isFlat ? flatTerm(group.term, historyId) : (entry?.firstTerm ?? 0);
    const term = Math.max(group.term, firstTerm);
    const { groupId, meta, commit } = saved.newest.head;
    const edit = entry === null ? (key: string) => restoredValue(placed, key) : undefined;
    const renew = (chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> => {
      if (tree !== null) {
        const isShort =
          options.longRevisions !== true && hasShortRevisions(isFlat, level, tree.highestRevision);
        return moveRevisions(chunks, distanceOf(tree, historyId, isShort), level, edit);
      }
      const isEmptied = partition !== null && saved.parts.length === 1;
      return isEmptied ? requireQueue(options).withoutMessages(chunks, meta.index) : chunks;
    };
    const voters = options.members.filter(({ nodeId }) => entry?.members.includes(nodeId) ?? true);
    // A group that applies saved entries needs its sessions.
    const appliesLog = saved.lastIndex > meta.index;
    // Only a snapshot can take the configuration. The first entry of a log may set the feature level.
    const [start] = saved.parts;
    const hasConfiguration =
      !appliesLog && start?.isSnapshot() === true && start.head.meta.index > 0;
    // The history id keeps the old nodes out, so no term has to.
    const history =
      entry === null && level >= NEW_HISTORY_LEVEL
        ? { term: 0, startMs: startOf(historyId) }
        : undefined;
    const log = new RenewedLog(
      historyId,
      hasConfiguration ? firstConfiguration(voters, history) : null,
      // A gap between the terms of the snapshot and the next entry would move the revisions again.
      isFlat && hasConfiguration ? term : 0,
    );
    const parts = renewParts(saved, log, appliesLog ? null : renew);
    return { groupId, entry, level, term, parts, commit, began: hasConfiguration ? [] : voters };
  };
  const own = others.flatMap((group) => {
    const entry = placed.get(group.saved.newest.head.groupId);
    return entry?.members.includes(options.nodeId) ? [newGroup(group, entry)] : [];
  });
  return [newGroup(first, null), ...own];
}

/** Clients of etcd reject a term that has fallen. This one stays with the clock if it can, so that a later restore exceeds it. */
function flatTerm(term: number, historyId: Buffer): number {
  const fromClock = historyTerm(0, startOf(historyId));
  return fromClock > term ? fromClock : historyTerm(term, 0);
}

function underReplicated(placed: ReadonlyMap<number, GroupEntry>): RestoredNode["underReplicated"] {
  return Array.from(placed, ([groupId, entry]) => ({
    groupId,
    replicas: entry.members.length,
    wantedReplicas: hasDefaultReplicas(entry)
      ? systemReplicas(entry.members.length)
      : (entry.replicas ?? 0),
  })).filter(({ replicas, wantedReplicas }) => replicas < wantedReplicas);
}

async function* renewParts(
  { parts }: SavedGroup,
  log: RenewedLog,
  renew: RenewState | null,
): AsyncGenerator<NewPart> {
  for (const part of parts) {
    if (!part.isSnapshot()) {
      yield { batches: log.add(await joined(part.content())) };
    } else if (part.head.meta.id === LOG_START_ID) {
      yield { meta: log.renewMeta(part.head.meta) };
    } else if (part.head.meta.index > 0) {
      const content = renew === null ? part.content() : renewSnapshot(part.content(), renew);
      yield { meta: log.renewMeta(part.head.meta), content };
    }
  }
}

/** Keys from before a recovery are further behind than this. Moving them past all revisions would put the tree ahead of the clock. */
const MAX_REVISION_SPAN = 1e6;

function distanceOf(tree: TreeSurvey, historyId: Buffer, isShort: boolean = false): number {
  const { revision, directory, highestRevision, lowestRevision } = tree;
  const isWide = highestRevision - lowestRevision > MAX_REVISION_SPAN;
  const lowest = isWide ? Math.min(revision, directory.revision) : lowestRevision;
  return firstRevision(historyId, highestRevision, isShort) - (isShort ? revision : lowest);
}

/** The first node creates the history id and the others must pass it, so that two restores cannot be mixed. */
function checkNode({ clusterId, history, members, nodeId }: RestoreOptions): void {
  const ids = members.map((member) => member.nodeId);
  if (clusterId === "") {
    throw argumentError("`clusterId` is empty");
  } else if (!ids.includes(nodeId)) {
    throw argumentError(`node ${nodeId} is not in \`members\``);
  } else if (new Set(ids).size < ids.length) {
    throw argumentError("an id appears twice in `members`");
  } else if (history === undefined && nodeId !== ids[0]) {
    throw argumentError(`restore node ${ids[0]} first: it returns the required \`history\``);
  }
}

/** Returns the initial configuration of a restored group: all members vote, and no old member remains. */
function firstConfiguration(
  members: readonly Member[],
  history: Parameters<typeof encodeConfigPayload>[0]["history"],
): Buffer {
  return encodeConfigPayload({
    members,
    voters: members.map(({ nodeId }) => nodeId),
    observers: [],
    nextVoters: [],
    nextObservers: [],
    prepareIndex: 0,
    leavesByItself: false,
    removed: [],
    isAbort: false,
    history,
  });
}
