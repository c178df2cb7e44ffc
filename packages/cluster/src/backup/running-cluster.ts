import type { RaftClient } from "@dt/raft";
import { asGroupRejection } from "@dt/raft/internal";
import { RpcError } from "@dt/rpc";
import type { HostPort } from "../address.ts";
import { ClusterAdmin } from "../admin/cluster-admin.ts";
import { ServerError } from "../errors.ts";
import { CONFIG_GROUP_ID, PARTITION_KIND } from "../metadata/names.ts";
import { TimeLimit } from "../time-limit.ts";
import {
  reportGroup,
  type BackupWriter,
  type HeadNotes,
  type SavedCluster,
  type SavedGroupSummary,
} from "./backup-writer.ts";
import { UNKNOWN_GROUP, type LeftOut, type NamedGroup } from "./omissions.ts";
import { firstToSend, type Sending, type Wanted } from "./source-node.ts";
import { chooseGroups, type ChosenGroups, type WantedGroups } from "./wanted-groups.ts";

const REQUESTED_PARTITIONS = 16;

export interface RunningCluster {
  readonly client: RaftClient;
  readonly addresses: readonly HostPort[];
  readonly time: TimeLimit;
}

interface RunningGroup extends NamedGroup {
  /** The nodes that host the group. */
  readonly nodes: readonly HostPort[];
}

/** Fetches every selected group from the nodes. Rejects with DT_MQ_TOPIC_UNKNOWN or the error of a call. */
export async function saveRunning(
  writer: BackupWriter,
  { client, addresses, time }: RunningCluster,
  wanted: WantedGroups,
): Promise<SavedCluster> {
  const copy = async (groupId: number, sending: Sending, notes?: () => Promise<HeadNotes>) => {
    try {
      return await writer.write(groupId, sending.parts, notes);
    } finally {
      sending.close();
    }
  };
  let others: ChosenGroups<RunningGroup> = { groups: [], leftOut: [] };
  const config = await firstToSend(
    addresses,
    { groupId: CONFIG_GROUP_ID, withLog: false },
    client,
    time,
  );
  const { head } = await copy(CONFIG_GROUP_ID, config, async () => {
    // The snapshot has been taken, so this list has every group that its metadata names.
    others = await findGroups(client, time.leftMs(), wanted);
    return { hasAllSelected: true, ...(others.groups.length > 0 && { hasOthers: true }) };
  });
  const groups: SavedGroupSummary[] = [];
  const failed: Pick<LeftOut, "groupId" | "reason">[] = [];
  const request = (group: RunningGroup & Wanted): Promise<Sending> =>
    firstToSend(group.nodes, group, client, new TimeLimit(time.timeoutMs));
  for (const [group, sending] of requestAhead(others.groups, request)) {
    try {
      groups.push(reportGroup(group, group.withLog, await copy(group.groupId, await sending)));
    } catch (error) {
      if (error instanceof RpcError && error.remoteCode === "DT_RAFT_INCOMPLETE") {
        throw asGroupRejection(error);
      }
      if (
        error instanceof RpcError &&
        (error.remoteCode === "DT_RAFT_NOT_LEADER" || error.code === "DT_RPC_CONNECT")
      ) {
        const leaderless = [
          {
            groupId: group.groupId,
            reason: "no leader of it can be reached; see dt cluster groups",
          },
        ];
        throw new ServerError(
          { code: "DT_SERVER_BACKUP_INCOMPLETE", groups: leaderless },
          { cause: error },
        );
      }
      if (!(error instanceof RpcError) || error.remoteCode !== "DT_RAFT_NO_SNAPSHOTS") {
        throw error;
      }
      const reason =
        "it takes no snapshots, and its node cannot send its whole log; stop the nodes and save their data directories";
      failed.push({ groupId: group.groupId, reason });
    }
  }
  return { head, groups, leftOut: others.leftOut, warnings: [], failed };
}

/**
 * Yields each group with its stream. Partitions are requested ahead, so that the nodes take their small snapshots concurrently.
 * Other groups are not: their snapshots can be large, and the offsets must be saved before the messages.
 */
function* requestAhead<G extends NamedGroup>(
  groups: readonly G[],
  request: (group: G) => Promise<Sending>,
): Generator<[G, Promise<Sending>]> {
  const requested = new Map<G, Promise<Sending>>();
  try {
    for (const [at, group] of groups.entries()) {
      for (const next of groups.slice(
        at,
        at + (group.kind === PARTITION_KIND ? REQUESTED_PARTITIONS : 1),
      )) {
        // The caller gets the error in its turn.
        requested.getOrInsertComputed(next, request).catch(() => {});
      }
      yield [group, requested.getOrInsertComputed(group, request)];
      requested.delete(group);
    }
  } finally {
    for (const sending of requested.values()) {
      sending.then(
        (each) => each.close(),
        () => {},
      );
    }
  }
}

async function findGroups(
  client: RaftClient,
  timeoutMs: number,
  wanted: WantedGroups,
): Promise<ChosenGroups<RunningGroup>> {
  const topics = [...((await wanted.queue?.topics(client, timeoutMs)) ?? [])];
  const topicOf = new Map(topics.flatMap(([name, ids]) => ids.map((id) => [id, name] as const)));
  const { nodes, groups } = await new ClusterAdmin(client, { timeoutMs }).status();
  const reachableFirst = nodes.toSorted((a, b) => a.reason.length - b.reason.length);
  const others = groups
    .filter(({ groupId, state }) => groupId !== CONFIG_GROUP_ID && state !== "removed")
    .map(({ groupId, kind, state, voters, members }) => {
      const ids = voters.length > 0 ? voters : members;
      return {
        groupId,
        kind,
        topic: topicOf.get(groupId) ?? null,
        isKnown: state !== "unknown",
        nodes: reachableFirst.filter(({ nodeId }) => ids.includes(nodeId)),
      };
    });
  const known = others.filter(({ isKnown }) => isKnown);
  const names = topics.map(([name]) => name);
  const unknown = others
    .filter(({ isKnown }) => !isKnown)
    .map(({ groupId, kind, topic }) => ({ groupId, kind, topic, reason: UNKNOWN_GROUP }));
  const chosen = chooseGroups(
    known,
    names,
    wanted,
    unknown.map(({ groupId }) => groupId),
  );
  return { groups: chosen.groups, leftOut: [...chosen.leftOut, ...unknown] };
}
