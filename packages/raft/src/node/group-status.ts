import type { Configuration } from "../core/membership/membership.ts";
import type { NodeId } from "../core/message.ts";
import { Role } from "../core/output.ts";
import type { RaftCore } from "../core/raft-core.ts";
import type { RaftError } from "../errors.ts";

/**
 * `behind`: another replica may have acknowledged entries that this one lacks. `absent`: there is no record. `silent`: the store
 * of the record does not answer.
 */
export type WitnessFault = "" | "behind" | "absent" | "silent";

export type RoleName = "follower" | "preCandidate" | "candidate" | "leader";

/** One group as this node sees it at one moment. */
export interface GroupStatus {
  readonly groupId: number;
  readonly nodeId: NodeId;
  readonly role: RoleName;
  readonly term: number;
  /** 0 = not known. */
  readonly leaderId: NodeId;
  readonly commitIndex: number;
  /** The highest commit index that a leader has named to this node: above its own while it lags. */
  readonly heardCommitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** Last index that is synced on this node's disk. */
  readonly durableIndex: number;
  readonly pendingProposals: number;
  /** Linearizable reads that wait. */
  readonly pendingReads: number;
  /** The newest snapshot on this node: its last entry, and the time timestamp of that; null for none. */
  readonly snapshot: { readonly index: number; readonly timestampMs: number } | null;
  /** The members as this node's log has them; not decided as long as `index` is above the commit index. */
  readonly configuration: Configuration;
  /** On the leader: up to where the others have its log durably. */
  readonly progress: readonly { readonly nodeId: NodeId; readonly matchIndex: number }[];
  /** On the leader of a group with a witness: for how long it has had the only copy of what is new; 0 = others have it, too. */
  readonly aloneMs: number;
  /** For how long this node has known no leader; 0 = it knows one. */
  readonly leaderlessMs: number;
  /** Why the witness gives no vote to this node while nobody leads; empty where it does, or nobody has asked it. */
  readonly witnessFault: WitnessFault;
  /** When the last entry was written, in milliseconds since 1970, by the clock of its leader; 0 = not known. */
  readonly lastStampMs: number;
  /** A voter has told this node that it is no member any more. */
  readonly isRemoved: boolean;
  /** What all replicas do alike at the applied index, see the README. */
  readonly level: number;
  /** Calls of `onLeading` and `onApplied` that failed: mistakes of the program. */
  readonly hookFailures: number;
  /** Code of the error that stopped the group; empty while it runs. */
  readonly stoppedCode: string;
}

function roleName(role: Role): RoleName {
  switch (role) {
    case Role.follower:
      return "follower";
    case Role.preCandidate:
      return "preCandidate";
    case Role.candidate:
      return "candidate";
    case Role.leader:
      return "leader";
  }
}

const LED = { leaderlessMs: 0, witnessFault: "" } as const;

export function describeStatus(
  groupId: number,
  core: RaftCore,
  appliedIndex: number,
  pendingProposals: number,
  stopped: RaftError | null,
  level = 0,
  hookFailures = 0,
  pendingReads = 0,
  snapshot: GroupStatus["snapshot"] = null,
  standstill: Pick<GroupStatus, "leaderlessMs" | "witnessFault"> = LED,
): GroupStatus {
  return {
    groupId,
    nodeId: core.id,
    role: roleName(core.role),
    term: core.term,
    leaderId: core.leaderId,
    commitIndex: core.commitIndex,
    heardCommitIndex: core.heardCommit.index,
    appliedIndex,
    lastIndex: core.lastIndex,
    durableIndex: core.durableIndex,
    pendingProposals,
    pendingReads,
    snapshot,
    configuration: core.configuration,
    progress: core.progress().map(({ id, matchIndex }) => ({ nodeId: id, matchIndex })),
    aloneMs: core.aloneMs,
    ...standstill,
    lastStampMs: core.lastStampMs,
    isRemoved: core.isRemoved,
    level,
    hookFailures,
    stoppedCode: stopped?.code ?? "",
  };
}
