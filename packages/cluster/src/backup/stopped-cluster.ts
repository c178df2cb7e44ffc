import { messageOf } from "@dt/codec/internal";
import type { KvStateMachine } from "@dt/kv";
import { decodeConfigPayload } from "@dt/raft/internal";
import { LogError, SnapshotError, type DataDirectory } from "@dt/raft-log-file";
import { openReadOnly, type ReadOnlyView } from "@dt/raft-log-file/internal";
import { argumentError, fileError } from "../errors.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";
import { CONFIG_GROUP_ID, TREE_KIND } from "../metadata/names.ts";
import {
  compare,
  OfflineReplica,
  type Position,
  type ReplicaBackup,
} from "../offline/offline-replica.ts";
import {
  reportGroup,
  type BackupWriter,
  type SavedCluster,
  type SavedGroupSummary,
  type WrittenGroup,
} from "./backup-writer.ts";
import { nameGroup, UNKNOWN_GROUP, type GroupWarning, type LeftOut } from "./omissions.ts";
import { groupsIn } from "./restored-groups.ts";
import { partsOf } from "./source-node.ts";
import { chooseGroups, type ChosenGroups, type WantedGroups } from "./wanted-groups.ts";

/** The reason reported for a selected group that could not be saved. */
const UNREADABLE_GROUP = "none of the directories has a replica that dt can read";

interface StoppedNode {
  readonly data: DataDirectory;
  readonly groupIds: ReadonlySet<number>;
}

interface StoppedGroup {
  readonly groupId: number;
  readonly entry: GroupEntry;
  readonly withLog: boolean;
}

interface Candidate {
  readonly replica: OfflineReplica;
  readonly backup: ReplicaBackup;
}

interface StoppedOptions extends WantedGroups {
  readonly allowIncomplete?: boolean | undefined;
}

/**
 * Saves each selected group from the directory with the most up-to-date log, without modifying any
 * directory. Rejects with DT_LOG_IN_USE if a node is running, DT_SERVER_ARGUMENT if the directories do
 * not belong together, or DT_MQ_TOPIC_UNKNOWN. Without `allowIncomplete`, a group that may lack acknowledged writes counts as failed.
 */
export async function saveStopped(
  writer: BackupWriter,
  paths: readonly string[],
  wanted: StoppedOptions,
): Promise<SavedCluster> {
  const views: ReadOnlyView[] = [];
  const nodes: StoppedNode[] = [];
  try {
    for (const path of paths) {
      const view = await openReadOnly(path);
      views.push(view);
      nodes.forEach((other) => checkSameCluster(other.data, view.data));
      nodes.push({ data: view.data, groupIds: new Set(await view.data.groups()) });
    }
    return await new StoppedCluster(writer, nodes, wanted).save();
  } finally {
    await Promise.all(views.map((view) => view.close()));
  }
}

function checkSameCluster(one: DataDirectory, other: DataDirectory): void {
  const [a, b] = [one.identity, other.identity];
  let problem: string | null = null;
  if (a.clusterId !== b.clusterId) {
    problem = `belong to different clusters, ${a.clusterId} and ${b.clusterId}`;
  } else if (a.historyId?.toString("hex") !== b.historyId?.toString("hex")) {
    problem = "belong to different histories: a backup was restored in between";
  } else if (a.nodeId === b.nodeId) {
    problem = `both belong to node ${a.nodeId}`;
  }
  if (problem !== null) {
    throw argumentError(`${one.path} and ${other.path} ${problem}`);
  }
}

class StoppedCluster {
  readonly #writer: BackupWriter;
  readonly #nodes: readonly StoppedNode[];
  readonly #wanted: StoppedOptions;
  readonly #warnings: GroupWarning[] = [];
  /** The groups whose latest state is missing, although a replica may have it. */
  readonly #failed = new Set<number>();

  constructor(writer: BackupWriter, nodes: readonly StoppedNode[], wanted: StoppedOptions) {
    this.#writer = writer;
    this.#nodes = nodes;
    this.#wanted = wanted;
  }

  async save(): Promise<SavedCluster> {
    const stored = new Set(this.#nodes.flatMap(({ groupIds }) => [...groupIds]));
    let strayIds: number[] = [];
    let others: ChosenGroups<ReturnType<typeof toGroup>> = { groups: [], leftOut: [] };
    const first = await this.#saveGroup(this.#configGroup(), ({ stateMachine }) => {
      const entries = groupsIn((stateMachine as KvStateMachine).directory);
      strayIds = [...stored].filter((id) => id !== CONFIG_GROUP_ID && !entries.has(id));
      const all = Array.from(entries, toGroup).toSorted((a, b) => a.groupId - b.groupId);
      const topics = all.map(({ topic }) => topic);
      others = chooseGroups(all, topics, this.#wanted, strayIds);
      return others.groups.length > 0;
    });
    if (first === null) {
      const file = this.#nodes.map(({ data }) => data.path).join(", ");
      const reasons = this.#warningsOf(CONFIG_GROUP_ID);
      throw fileError(
        file,
        [`group ${CONFIG_GROUP_ID}: ${UNREADABLE_GROUP}`, ...reasons].join("; "),
      );
    }
    const groups: SavedGroupSummary[] = [];
    const leftOut: LeftOut[] = [...others.leftOut];
    for (const group of others.groups) {
      const written = await this.#saveGroup(group);
      if (written === null) {
        this.#failed.add(group.groupId);
      } else {
        groups.push(reportGroup(group, group.withLog, written));
      }
    }
    for (const groupId of strayIds) {
      leftOut.push({ ...nameGroup(groupId, undefined), reason: UNKNOWN_GROUP });
    }
    const failed = Array.from(this.#failed, (groupId) => ({
      groupId,
      reason: this.#warningsOf(groupId).join("; ") || UNREADABLE_GROUP,
    }));
    return { head: first.head, groups, leftOut, warnings: this.#warnings, failed };
  }

  #warningsOf(id: number): string[] {
    return this.#warnings.filter(({ groupId }) => groupId === id).map(({ message }) => message);
  }

  /**
   * The initial members are only in the nodes' configuration files, so this uses the nodes that the directories know.
   */
  #configGroup(): StoppedGroup {
    const known = this.#nodes.flatMap(({ data }) => [
      data.identity.nodeId,
      ...data.peers.knownNodes,
    ]);
    const entry: GroupEntry = {
      kind: TREE_KIND,
      state: "wanted",
      incarnation: 1,
      options: {},
      members: [...new Set(known)],
    };
    return { groupId: CONFIG_GROUP_ID, entry, withLog: false };
  }

  /** Returns null if no replica is readable. `hasOthers` receives what is about to be written. */
  async #saveGroup(
    group: StoppedGroup,
    hasOthers: (backup: ReplicaBackup) => boolean = () => false,
  ): Promise<WrittenGroup | null> {
    const { groupId, entry } = group;
    const replicas: OfflineReplica[] = [];
    for (const { data } of this.#nodes.filter(({ groupIds }) => groupIds.has(groupId))) {
      try {
        replicas.push(await OfflineReplica.open(data, groupId, entry));
      } catch (error) {
        this.#skip(groupId, data.identity.nodeId, error);
      }
    }
    try {
      return await this.#saveNewest(group, replicas, hasOthers);
    } finally {
      await Promise.all(replicas.map((replica) => replica[Symbol.asyncDispose]()));
    }
  }

  async #saveNewest(
    group: StoppedGroup,
    replicas: readonly OfflineReplica[],
    hasOthers: (backup: ReplicaBackup) => boolean,
  ): Promise<WrittenGroup | null> {
    const { groupId, withLog } = group;
    const usable = new Set(replicas.toSorted((a, b) => compare(b.end, a.end)));
    for (let best; (best = await this.#newest(group, usable)) !== null;) {
      const { replica, backup } = best;
      const warning = possibleLoss(group, backup, replicas);
      const notes = {
        isReplayed: true,
        warning,
        commit: backup.stateMachine?.onUncommittedTail && lastCommit(replica, replicas),
        hasOthers: hasOthers(backup),
        ...(groupId === CONFIG_GROUP_ID && { hasAllSelected: true }),
      };
      try {
        const parts = partsOf(replica.parts(backup, withLog));
        const written = await this.#writer.write(groupId, parts, () => notes);
        if (warning !== undefined) {
          this.#warnings.push({ groupId, message: warning });
        }
        if (
          backup.hasGap === true ||
          (warning !== undefined && this.#wanted.allowIncomplete !== true)
        ) {
          this.#failed.add(groupId);
        }
        return written;
      } catch (error) {
        if (!(error instanceof LogError || error instanceof SnapshotError)) {
          throw error;
        }
        this.#skip(groupId, replica.nodeId, error);
        usable.delete(replica);
      }
    }
    return null;
  }

  /**
   * `usable` has the most up-to-date log first. Another replica is replayed only if corruption has shortened that log.
   */
  async #newest(
    { groupId, entry }: StoppedGroup,
    usable: Set<OfflineReplica>,
  ): Promise<Candidate | null> {
    let best: Candidate | null = null;
    for (const replica of usable) {
      if (best !== null && compare(replica.end, best.backup.end) <= 0) {
        break;
      }
      try {
        const backup = await replica.backup(entry, this.#wanted);
        if (backup !== null && (best === null || compare(backup.end, best.backup.end) > 0)) {
          best = { replica, backup };
        }
      } catch (error) {
        this.#skip(groupId, replica.nodeId, error);
        usable.delete(replica);
      }
    }
    return best;
  }

  #skip(groupId: number, nodeId: number, error: unknown): void {
    const reason = messageOf(error);
    this.#warnings.push({
      groupId,
      message: `the replica of node ${nodeId} was skipped: ${reason}`,
    });
  }
}

/** Returns the last entry of `saved` that any replica knew to be committed. The cluster may overwrite later ones when it restarts. */
function lastCommit(
  saved: OfflineReplica,
  replicas: readonly OfflineReplica[],
): Position | undefined {
  return replicas
    .flatMap(({ state }) => state.heardCommit?.own ?? [])
    .filter(
      ({ index, term }) => index > 0 && compare({ index, term }, saved.positionAt(index)) <= 0,
    )
    .toSorted(compare)
    .at(-1);
}

function toGroup([groupId, entry]: readonly [number, GroupEntry]) {
  return { ...nameGroup(groupId, entry), entry };
}

/**
 * Returns why a backup may lack acknowledged writes. It has all of them if it could win an election, that is, if a
 * majority of the voters has no more up-to-date log. A witness has no log, so a group with a witness needs both
 * replicas.
 */
function possibleLoss(
  { entry }: StoppedGroup,
  { end: saved, membership, hasGap }: ReplicaBackup,
  replicas: readonly OfflineReplica[],
): string | undefined {
  const { voters, nextVoters } =
    membership === undefined
      ? { voters: entry.founders ?? entry.members, nextVoters: [] }
      : decodeConfigPayload(membership);
  const covered = replicas
    .filter(({ end, isEndKnown }) => isEndKnown && compare(end, saved) <= 0)
    .map(({ nodeId }) => nodeId);
  const hasMajority = (ids: readonly number[]): boolean =>
    ids.length === 0 || 2 * ids.filter((id) => covered.includes(id)).length > ids.length;
  if (hasMajority(voters) && hasMajority(nextVoters)) {
    return undefined;
  }
  const cause =
    hasGap === true
      ? `dt cannot replay the log of kind ${entry.kind}`
      : `no majority of its replicas was read intact (intact: ${covered.map((id) => `node ${id}`).join(", ") || "none"})`;
  return `acknowledged writes after index ${saved.index} may be missing: ${cause}`;
}
