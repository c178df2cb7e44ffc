import type { Configuration, Member, RaftClient, RaftGroup, RaftServer } from "@dt/raft";
import type { DataDirectory } from "@dt/raft-log-file";
import { asyncHandler, ServiceError, Status, type RpcClient } from "@dt/rpc";
import { connectWithin } from "../admin/node-reports.ts";
import { callerOf } from "../audit/audit-trail.ts";
import { RECOVER_COMMAND } from "../commands.ts";
import { ServerError } from "../errors.ts";
import type { GroupReconciler, GroupReport } from "../groups/group-reconciler.ts";
import type { MetadataSource } from "../metadata/local-metadata.ts";
import type { ClusterSecurity } from "../node/node-options.ts";
import { parsePart, stageRecovery, type RecoveryPart } from "./staged-recovery.ts";

/** A running replica. `term`, `index` and `timestampMs` describe its last entry. */
export interface SurvivingReplica {
  readonly nodeId: number;
  readonly groupId: number;
  readonly incarnation: number;
  readonly term: number;
  readonly index: number;
  readonly timestampMs: number;
  readonly heardCommitIndex: number;
  readonly leaderId: number;
  readonly level: number;
  readonly configuration: Configuration;
}

/** What a running node can contribute to a recovery. */
export interface Survivor {
  readonly nodeId: number;
  /** Changes with each start of the node. */
  readonly runId: string;
  /** Why the node dropped its part of a recovery at this start, or an empty string. */
  readonly problem: string;
  readonly replicas: readonly SurvivingReplica[];
  /** The groups that the node has or should have a replica of. */
  readonly hosted: readonly (KnownGroup & Pick<GroupReport, "phase">)[];
  /** The groups in the node's copy of the cluster metadata. It lacks the entries that the node has not applied. */
  readonly groups: readonly KnownGroup[];
}

export type KnownGroup = Pick<GroupReport, "groupId" | "incarnation" | "kind">;

interface SurvivorParts {
  readonly raft: RaftServer;
  readonly configGroup: RaftGroup;
  readonly reconciler: GroupReconciler;
  readonly source: MetadataSource;
  readonly security: ClusterSecurity;
  readonly isAudited: boolean;
  readonly directory: DataDirectory;
  readonly problem: string;
  readonly restart: () => void;
}

/** Lets administrators query this node without a quorum, and give it a part of a recovery. Both messages are JSON. */
export function addSurvivorService(parts: SurvivorParts): void {
  const { raft, configGroup, security, problem } = parts;
  const runId = crypto.randomUUID();
  let isStaging = false;
  const handler = asyncHandler(async ({ connection: { peer } }, body) => {
    if (!security.isAdmin(peer.identity)) {
      throw new ServiceError(
        Status.denied,
        "DT_RPC_DENIED",
        "only a cluster administrator may recover the cluster",
      );
    }
    if (body.length > 0) {
      const part = parsePart(JSON.parse(body.toString()));
      if (part === null || isStaging || configGroup.leader() !== null) {
        const conflict = isStaging
          ? "is not the first"
          : "is outdated, because the config group has a leader";
        const reason = part === null ? "is malformed" : conflict;
        throw new ServiceError(
          Status.invalid,
          "DT_SERVER_ARGUMENT",
          `the recovery plan for node ${raft.nodeId} ${reason}`,
        );
      }
      isStaging = true;
      const caller = parts.isAudited ? callerOf(peer, () => false) : null;
      // A write that fails may still have staged the part, which must not wait for a later start.
      await stageRecovery(parts.directory, { ...part, caller }).finally(() =>
        setImmediate(parts.restart),
      );
    }
    const survivor: Survivor = { nodeId: raft.nodeId, runId, problem, ...describeGroups(parts) };
    return Buffer.from(JSON.stringify(survivor));
  });
  raft.rpc.commands.on(RECOVER_COMMAND, handler, "dt.Cluster/Recover");
}

/** Queries a node. With `part`, the node then restarts and applies it. */
export async function askSurvivor(
  raft: RaftClient,
  node: Pick<Member, "host" | "port">,
  timeoutMs: number,
  part?: RecoveryPart,
): Promise<Survivor> {
  const channel = (await connectWithin(raft, node, timeoutMs)) as RpcClient;
  return channel.call(
    RECOVER_COMMAND,
    0,
    timeoutMs,
    (writer, text) => writer.utf8(text),
    part === undefined ? "" : JSON.stringify(part),
    (body, start, end) => JSON.parse(body.toString("utf8", start, end)) as Survivor,
  );
}

function describeGroups({
  raft,
  reconciler,
  source,
}: SurvivorParts): Pick<Survivor, "replicas" | "hosted" | "groups"> {
  return {
    replicas: raft
      .groups()
      .filter(({ stopped }) => stopped === null)
      .map((group) => {
        const {
          nodeId,
          groupId,
          incarnation,
          configuration,
          lastTerm: term,
          logLevel: level,
        } = group;
        const {
          lastIndex: index,
          lastTimestampMs: timestampMs,
          heardCommitIndex,
          leaderId,
        } = group.status();
        return {
          nodeId,
          groupId,
          incarnation,
          term,
          index,
          timestampMs,
          heardCommitIndex,
          leaderId,
          level,
          configuration,
        };
      }),
    hosted: reconciler
      .reports()
      .filter(({ phase }) => phase !== "left" && phase !== "removing")
      .map(({ groupId, incarnation, kind, phase }) => ({ groupId, incarnation, kind, phase })),
    groups: [...source.entries()].flatMap(([groupId, { entry }]) => {
      if (entry instanceof ServerError || entry.state === "removed") {
        return [];
      }
      const { incarnation, kind, topic } = entry;
      return {
        groupId,
        incarnation,
        kind: typeof topic === "string" ? `${kind} of ${topic}` : kind,
      };
    }),
  };
}
