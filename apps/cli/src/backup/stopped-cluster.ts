import { CONFIG_GROUP_ID, type GroupEntry } from "@dt/cluster";
import { groupsIn } from "@dt/cluster/internal";
import type { KvStateMachine } from "@dt/kv";
import { decodeConfigPayload, type SnapshotMeta } from "@dt/raft";
import { LogError, SnapshotError, type DataDirectory } from "@dt/raft-log-file";
import { openReadOnly } from "@dt/raft-log-file/internal";
import { CliError, usageError, messageOf } from "../cli-error.ts";
import {
  reportGroup,
  type BackupWriter,
  type ReportedGroup,
  type SavedCluster,
  type WrittenGroup,
} from "./backup-writer.ts";
import { nameGroup, UNKNOWN_GROUP, type GroupWarning, type LeftOut } from "./omissions.ts";
import { compare, StoppedReplica } from "./stopped-replica.ts";
import { chooseGroups, type ChosenGroups, type WantedGroups } from "./wanted-groups.ts";

/** The reason reported for a selected group that could not be saved. */
export const UNREADABLE_GROUP = "none of the directories has a replica that dt can read";

interface StoppedNode {
  readonly data: DataDirectory;
  readonly groupIds: ReadonlySet<number>;
}

interface StoppedGroup {
  readonly groupId: number;
  readonly entry: Pick<GroupEntry, "kind" | "incarnation" | "members" | "founders">;
  readonly withLog: boolean;
}

interface Candidate {
  readonly replica: StoppedReplica;
  readonly snapshot: SnapshotMeta;
}

/**
 * Saves each selected group from the directory with the most up-to-date log, without modifying any
 * directory. Rejects with DT_LOG_IN_USE if a node is running, DT_CLI_USAGE if the directories do
 * not belong together, or DT_MQ_TOPIC_UNKNOWN.
 */
export async function saveStopped(
  writer: BackupWriter,
  paths: readonly string[],
  wanted: WantedGroups,
): Promise<SavedCluster> {
  await using views = new AsyncDisposableStack();
  const nodes: StoppedNode[] = [];
  for (const path of paths) {
    const { data } = views.use(await openReadOnly(path));
    nodes.forEach((other) => checkSameCluster(other.data, data));
    nodes.push({ data, groupIds: new Set(await data.groups()) });
  }
  return await new StoppedCluster(writer, nodes).save(wanted);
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
    throw usageError(`${one.path} and ${other.path} ${problem}`);
  }
}

class StoppedCluster {
  readonly #writer: BackupWriter;
  readonly #nodes: readonly StoppedNode[];
  readonly #warnings: GroupWarning[] = [];

  constructor(writer: BackupWriter, nodes: readonly StoppedNode[]) {
    this.#writer = writer;
    this.#nodes = nodes;
  }

  async save(wanted: WantedGroups): Promise<SavedCluster> {
    let entries: ReadonlyMap<number, GroupEntry> = new Map();
    let others: ChosenGroups<ReturnType<typeof toGroup>> = { groups: [], leftOut: [] };
    const first = await this.#saveGroup(this.#configGroup(), ({ stateMachine }) => {
      entries = groupsIn((stateMachine as KvStateMachine).directory);
      const all = Array.from(entries, toGroup).toSorted((a, b) => a.groupId - b.groupId);
      const topics = all.map(({ topic }) => topic);
      others = chooseGroups(all, topics, wanted);
      return others.groups.length > 0;
    });
    if (first === null) {
      const file = this.#nodes.map(({ data }) => data.path).join(", ");
      const reasons = this.#warnings.map(({ message }) => message);
      const reason = [`group ${CONFIG_GROUP_ID}: ${UNREADABLE_GROUP}`, ...reasons].join("; ");
      throw new CliError({ code: "DT_CLI_FILE", file, reason });
    }
    const groups: ReportedGroup[] = [];
    const leftOut: LeftOut[] = [...others.leftOut];
    for (const group of others.groups) {
      const written = await this.#saveGroup(group);
      if (written === null) {
        leftOut.push({ ...nameGroup(group.groupId, group.entry), reason: UNREADABLE_GROUP });
      } else {
        groups.push(reportGroup(group, group.withLog, written));
      }
    }
    for (const groupId of new Set(this.#nodes.flatMap(({ groupIds }) => [...groupIds]))) {
      if (groupId !== CONFIG_GROUP_ID && !entries.has(groupId)) {
        leftOut.push({ ...nameGroup(groupId, undefined), reason: UNKNOWN_GROUP });
      }
    }
    return { head: first.head, groups, leftOut, warnings: this.#warnings };
  }

  /**
   * The initial members are only in the nodes' configuration files, so this uses the nodes that the directories know.
   */
  #configGroup(): StoppedGroup {
    const known = this.#nodes.flatMap(({ data }) => [
      data.identity.nodeId,
      ...data.peers.knownNodes,
    ]);
    const entry = { kind: "tree", incarnation: 1, members: [...new Set(known)] };
    return { groupId: CONFIG_GROUP_ID, entry, withLog: false };
  }

  /** Returns null if no replica is readable. `hasOthers` receives the replica that is about to be written. */
  async #saveGroup(
    group: StoppedGroup,
    hasOthers: (replica: StoppedReplica) => boolean = () => false,
  ): Promise<WrittenGroup | null> {
    const { groupId, entry, withLog } = group;
    await using open = new AsyncDisposableStack();
    const replicas: StoppedReplica[] = [];
    for (const { data } of this.#nodes.filter(({ groupIds }) => groupIds.has(groupId))) {
      try {
        const replica = await StoppedReplica.open(data, groupId, entry);
        replicas.push(open.adopt(replica, () => replica.close()));
      } catch (error) {
        this.#skip(groupId, data.identity.nodeId, error);
      }
    }
    const usable = new Set(replicas.toSorted((a, b) => compare(b.end, a.end)));
    for (let best; (best = await this.#newest(groupId, usable)) !== null;) {
      const { replica, snapshot } = best;
      const warning = possibleLoss(group, best, replicas);
      const notes = { isReplayed: true, warning, hasOthers: hasOthers(replica) };
      try {
        const parts = replica.parts(snapshot, withLog);
        const written = await this.#writer.write(groupId, parts, () => notes);
        if (warning !== undefined) {
          this.#warnings.push({ groupId, message: warning });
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
  async #newest(groupId: number, usable: Set<StoppedReplica>): Promise<Candidate | null> {
    let best: Candidate | null = null;
    for (const replica of usable) {
      if (best !== null && compare(replica.end, best.snapshot) <= 0) {
        break;
      }
      try {
        const snapshot = await replica.snapshot();
        if (snapshot !== null && (best === null || compare(snapshot, best.snapshot) > 0)) {
          best = { replica, snapshot };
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

function toGroup([groupId, entry]: readonly [number, GroupEntry]) {
  return { ...nameGroup(groupId, entry), entry };
}

/**
 * Returns why a snapshot may lack acknowledged writes. It has all of them if it could win an election, that is, if a
 * majority of the voters has no more up-to-date log. A witness has no log, so a group with a witness needs both
 * replicas.
 */
function possibleLoss(
  { entry }: StoppedGroup,
  { replica, snapshot }: Candidate,
  replicas: readonly StoppedReplica[],
): string | undefined {
  const { voters, nextVoters } =
    snapshot.membershipIndex === 0
      ? { voters: entry.founders ?? entry.members, nextVoters: [] }
      : decodeConfigPayload(snapshot.membership);
  const covered = replicas
    .filter(({ end, isEndKnown }) => isEndKnown && compare(end, snapshot) <= 0)
    .map(({ nodeId }) => nodeId);
  const hasMajority = (ids: readonly number[]): boolean =>
    ids.length === 0 || 2 * ids.filter((id) => covered.includes(id)).length > ids.length;
  if (hasMajority(voters) && hasMajority(nextVoters)) {
    return undefined;
  }
  const cause =
    replica.stateMachine === null
      ? `dt cannot replay the log of kind ${entry.kind}`
      : `no majority of its replicas was read intact (intact: ${covered.map((id) => `node ${id}`).join(", ") || "none"})`;
  return `acknowledged writes after index ${snapshot.index} may be missing: ${cause}`;
}
