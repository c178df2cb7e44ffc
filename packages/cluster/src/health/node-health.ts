import type { KvStateMachine } from "@dt/kv";
import { localNamespaces } from "@dt/kv/internal";
import { type RaftGroup, KNOWN_FEATURE_LEVEL } from "@dt/raft";
import type { NodeClient } from "../config-group/node-client.ts";
import type { NodeReport, ReportedHealth } from "../gen/groups.ts";
import type { LocalMetadata } from "../groups/local-metadata.ts";
import { buildClusterStatus, type ClusterStatus } from "../status/cluster-status.ts";
import { askNodes, WRONG_STORE } from "../status/node-reports.ts";
import { lastBackupMs } from "./last-backup.ts";
import type { MemberWatch } from "./member-watch.ts";
import type { Scrubber } from "./scrubber.ts";

const RESPONSE_MS = 1000;

interface HealthParts {
  readonly group: RaftGroup;
  readonly stateMachine: KvStateMachine;
  readonly metadata: LocalMetadata;
  readonly members: MemberWatch;
  readonly client: NodeClient;
  readonly scrubber: Scrubber;
  /** Whether the node requires logins, but permissions are not enforced. */
  readonly ignoresRoles: () => boolean;
  /** The members that this node has no connection to, because one side rejects the other. */
  readonly rejections: () => readonly { readonly nodeId: number; readonly code: string }[];
  readonly reconciler: { readonly incompleteCount: number };
}

/** The health of the cluster as one node sees it. Nothing here needs a quorum. */
export class NodeHealth {
  readonly members: Pick<MemberWatch, "peers" | "aheadMs">;
  readonly #parts: HealthParts;

  constructor(parts: HealthParts) {
    this.members = parts.members;
    this.#parts = parts;
  }

  get hasLeader(): boolean {
    return this.#parts.group.leader() !== null;
  }

  get lastBackupMs(): number {
    return lastBackupMs(this.#parts.stateMachine);
  }

  get incompleteReplicas(): number {
    return this.#parts.reconciler.incompleteCount;
  }

  get lastScrubMs(): number {
    return this.#parts.scrubber.completedMs;
  }

  report(): ReportedHealth {
    const { group, stateMachine, members } = this.#parts;
    const namespaces = group.isLeader ? [...localNamespaces(stateMachine.tree)] : [];
    return {
      unreachable: members.peers.flatMap(({ nodeId, isReachable }) => (isReachable ? [] : nodeId)),
      ...(this.lastScrubMs > 0 && { scrubAgeMs: Math.max(0, Date.now() - this.lastScrubMs) }),
      ...(group.isLeader && this.#parts.ignoresRoles() && { ignoresRoles: true }),
      knownLevel: KNOWN_FEATURE_LEVEL,
      maxLevel: group.options.maxLevel ?? KNOWN_FEATURE_LEVEL,
      clockAheadMs: members.aheadMs,
      leaderlessMs: group.status().leaderlessMs,
      failedRollouts: namespaces.flatMap(({ namespace, hasFailed }) =>
        hasFailed ? namespace : [],
      ),
    };
  }

  /** A rejection does not say which side is wrong, so only the leader reports them. */
  wrongStores(): Pick<NodeReport, "wrongStores"> {
    const { group, rejections } = this.#parts;
    const nodeIds = (group.isLeader ? rejections() : []).flatMap(({ nodeId, code }) =>
      code === WRONG_STORE ? nodeId : [],
    );
    return nodeIds.length === 0 ? {} : { wrongStores: { nodeIds } };
  }

  /** Builds the status from this node's copy of the cluster metadata. Null if it knows a leader, or reaches enough voters to elect one. */
  async statusWithoutQuorum(): Promise<ClusterStatus | null> {
    const { group, metadata, client } = this.#parts;
    const status = group.status();
    if (status.leaderId !== 0) {
      return null;
    }
    const { members, voters } = status.configuration;
    const responses = await askNodes(client.raft, members, RESPONSE_MS);
    const up = responses.filter(({ nodeId, report }) => report !== null && voters.includes(nodeId));
    return 2 * up.length > voters.length
      ? null
      : buildClusterStatus(status, metadata.listed(), responses);
  }
}
