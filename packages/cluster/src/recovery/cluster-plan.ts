import type { Configuration, Member, RaftClient } from "@dt/raft";
import { NEW_HISTORY_LEVEL } from "@dt/raft/internal";
import { RpcError } from "@dt/rpc";
import { formatAddress, type HostPort } from "../address.ts";
import { argumentError } from "../errors.ts";
import { CONFIG_GROUP_ID } from "../metadata/names.ts";
import { retryUntil } from "../retry-until.ts";
import { compare } from "./offline-replica.ts";
import {
  askSurvivor,
  type KnownGroup,
  type SurvivingReplica,
  type Survivor,
} from "./survivor-service.ts";

/** Any other failure shows that the node runs, so it must not be abandoned. */
const UNREACHABLE: ReadonlySet<string> = new Set([
  "DT_RPC_CONNECT",
  "DT_RPC_CONNECT_TIMEOUT",
  "DT_RPC_HANDSHAKE_TIMEOUT",
  "DT_RPC_TIMEOUT",
]);

/** What a cluster recovery does with one group. */
export type GroupChoice = { readonly groupId: number; readonly kind: string } &
  /** `keep`: its majority has survived. `empty`: no survivor has a replica. `skip`: the surviving replicas do not run. */
  (
    | { readonly action: "keep" | "empty" | "skip" }
    /** It continues from the newest surviving log. At least `missing` committed entries are lost. */
    | {
        readonly action: "force";
        readonly from: SurvivingReplica;
        readonly missing: number;
        /** The survivors whose replica does not run. Their logs may be newer. */
        readonly uncompared: readonly number[];
      }
  );

/** The recovery of a cluster on the nodes that respond. */
export interface ClusterPlan {
  readonly keep: readonly Member[];
  readonly gone: readonly number[];
  /** False if a group's feature level is too low for a new history. */
  readonly isFenced: boolean;
  /** The config group is the first. */
  readonly groups: readonly GroupChoice[];
}

/** Changes nothing. Resolves with null if a majority is reachable. Rejects with DT_SERVER_ARGUMENT or the error of a node. */
export async function planClusterRecovery(
  raft: RaftClient,
  timeoutMs: number,
): Promise<ClusterPlan | null> {
  // The survivors need an election timeout to notice the loss of their leader. A log that is still opening may be the newest.
  const found = await retryUntil(() => findSurvivors(raft, timeoutMs), {
    timeoutMs,
    isDone: (nodes) => followerOfLost(nodes) === undefined && !nodes.some(isOpening),
  });
  const configs = found.flatMap(({ replicas }) => replicas.filter(isConfig)).toSorted(newestFirst);
  const [config] = configs;
  if (config === undefined) {
    throw argumentError("no node responds; start the survivors, and pass their addresses");
  }
  const { members } = config.configuration;
  const keep = members.filter((member) => found.some(({ nodeId }) => nodeId === member.nodeId));
  const ids = keep.map(({ nodeId }) => nodeId);
  if (hasQuorum(config.configuration, ids)) {
    return null;
  }
  const follower = followerOfLost(found);
  if (follower !== undefined) {
    throw argumentError(
      `node ${follower.nodeId} still has node ${follower.leaderId} as its leader, so the majority is only unreachable from this machine`,
    );
  }
  const survivors = found.filter(({ nodeId }) => ids.includes(nodeId));
  const owner = survivors.find(({ nodeId }) => nodeId === config.nodeId);
  if (owner === undefined) {
    throw argumentError(`node ${config.nodeId} is not a member of the cluster; stop it`);
  }
  const replicas = Map.groupBy(
    survivors.flatMap((each) => each.replicas),
    ({ groupId }) => groupId,
  );
  const stopped = Map.groupBy(
    survivors.flatMap(({ nodeId, hosted }) =>
      hosted.flatMap(({ groupId, phase }) => (phase === "running" ? [] : { groupId, nodeId })),
    ),
    ({ groupId }) => groupId,
  );
  const others = knownGroups(owner, survivors).map(
    ({ groupId, incarnation, kind }): GroupChoice => {
      const all = (replicas.get(groupId) ?? []).filter((each) => each.incarnation === incarnation);
      const [from] = all.filter(isVoter).toSorted(newestFirst);
      if (from === undefined) {
        return { groupId, kind, action: stopped.has(groupId) || all.length > 0 ? "skip" : "empty" };
      }
      return hasQuorum(from.configuration, ids)
        ? { groupId, kind, action: "keep" }
        : forced(
            kind,
            from,
            all,
            stopped.get(groupId)?.map(({ nodeId }) => nodeId),
          );
    },
  );
  const groups = [forced("config", config, configs), ...others];
  return {
    keep,
    gone: members
      .map(({ nodeId }) => nodeId)
      .filter((id) => !ids.includes(id))
      .toSorted((a, b) => a - b),
    isFenced: groups.every(
      (each) => each.action !== "force" || each.from.level >= NEW_HISTORY_LEVEL,
    ),
    groups,
  };
}

/** The latest incarnation of each group, by id. A survivor can run a group whose entry `owner` has stored but not applied. */
function knownGroups(owner: Survivor, survivors: readonly Survivor[]): KnownGroup[] {
  const all = [...survivors.flatMap(({ hosted }) => hosted), ...owner.groups].toSorted(
    (a, b) => a.groupId - b.groupId || a.incarnation - b.incarnation,
  );
  return [...new Map(all.map((group) => [group.groupId, group])).values()];
}

function isOpening({ hosted }: Survivor): boolean {
  return hosted.some(({ phase }) => phase === "starting");
}

/** Asks the client's endpoints, and every member that any node names. */
async function findSurvivors(raft: RaftClient, timeoutMs: number): Promise<Survivor[]> {
  const asked = new Set<string>();
  const found = new Map<number, Survivor>();
  const ask = async (address: HostPort): Promise<void> => {
    const name = formatAddress(address);
    if (asked.has(name)) {
      return;
    }
    asked.add(name);
    const survivor = await askSurvivor(raft, address, timeoutMs).catch((cause: unknown) => {
      if (cause instanceof RpcError && cause.remoteCode === "DT_RPC_UNKNOWN_COMMAND") {
        throw argumentError(
          `the node at ${name} cannot recover while it runs; use dt log recover`,
          { cause },
        );
      }
      return cause instanceof RpcError && UNREACHABLE.has(cause.code)
        ? null
        : Promise.reject(cause);
    });
    if (survivor !== null) {
      const config = survivor.replicas.find(isConfig);
      found.set(survivor.nodeId, survivor);
      await Promise.all((config?.configuration.members ?? []).map(ask));
    }
  };
  await Promise.all(raft.endpoints().map(ask));
  return [...found.values()];
}

/** A replica of the config group that has a leader, although too few voters have responded. */
function followerOfLost(nodes: readonly Survivor[]): SurvivingReplica | undefined {
  const ids = nodes.map(({ nodeId }) => nodeId);
  return nodes
    .flatMap(({ replicas }) => replicas.filter(isConfig))
    .find(({ leaderId, configuration }) => leaderId !== 0 && !hasQuorum(configuration, ids));
}

function forced(
  kind: string,
  from: SurvivingReplica,
  all: readonly SurvivingReplica[],
  uncompared: readonly number[] = [],
): GroupChoice {
  const missing = Math.max(0, ...all.map(({ heardCommitIndex }) => heardCommitIndex - from.index));
  return { groupId: from.groupId, kind, action: "force", from, missing, uncompared };
}

/** Witnesses do not count: the recovery deletes their records. */
function hasQuorum({ voters, nextVoters }: Configuration, ids: readonly number[]): boolean {
  return [voters, nextVoters].every(
    (half) => half.length === 0 || 2 * half.filter((id) => ids.includes(id)).length > half.length,
  );
}

function isConfig({ groupId }: SurvivingReplica): boolean {
  return groupId === CONFIG_GROUP_ID;
}

function isVoter({ nodeId, configuration: { voters, nextVoters } }: SurvivingReplica): boolean {
  return voters.includes(nodeId) || nextVoters.includes(nodeId);
}

function newestFirst(a: SurvivingReplica, b: SurvivingReplica): number {
  return compare(b, a) || a.nodeId - b.nodeId;
}
