import { CodedError, OptionChecker } from "@dt/codec/internal";
import { addressText } from "./core/membership/address-text.ts";
import type { NodeId } from "./core/message.ts";
import { nameOfCommand } from "./transport/wire/command-names.ts";

/** The id and address of the leader, to which the client should send its request. */
export interface LeaderHint {
  readonly nodeId: NodeId;
  readonly host: string;
  readonly port: number;
}

/**
 * The code and details of a `RaftError`. The error reference lists every code and how to handle it.
 *
 * A node also sends these codes to a peer whose connection or request it rejects. No write has happened.
 *
 * - `DT_RAFT_WRONG_CLUSTER`: The peer belongs to another cluster, which may have the same `clusterId`. Fix the address or `clusterId`.
 *   Restart a client whose cluster you have created again.
 * - `DT_RAFT_NOT_FOUNDED`: The node is new or restored, and waits for the other initial members. Start or restore them.
 * - `DT_RAFT_WRONG_MEMBER`: A different node responds at the member's address. Fix the addresses.
 * - `DT_RAFT_SELF_CONNECTION`: The peer has this node's own id. Fix the addresses or the ids.
 * - `DT_RAFT_MEMBER_IDENTITY`: `isMember` rejected the peer. Fix its credentials, or `isMember`.
 * - `DT_RAFT_WRONG_STORE`: The member has a different data directory, or an old copy. Give it a new id and
 *   an empty directory.
 * - `DT_RAFT_WRONG_HISTORY`: The member's data predates a recovery or a restore, or comes from a different restore. Give
 *   it a new id and an empty directory.
 * - `DT_RAFT_NEW_HISTORY`: A new member is recording which restore it belongs to. Wait.
 * - `DT_RAFT_UNKNOWN_MEMBER`: A peer that is not a member requested log entries. Fix the peer.
 * - `DT_RAFT_SESSION_CALL`: The leader lacks the command of a session call, as during an upgrade, or the call is malformed.
 * - `DT_RAFT_REQUEST_MALFORMED`: An administration request or a raft message is malformed. Fix the peer.
 */
export type RaftFault =
  /**
   * This node is not the leader. The request was not executed here.
   * Remedy: Call the leader. `RaftClient` does this automatically.
   */
  | { readonly code: "DT_RAFT_NOT_LEADER"; readonly leader: LeaderHint | null }
  /**
   * The leader stepped down while the request was pending. A write may still be committed.
   * Remedy: Check the state before you retry.
   */
  | { readonly code: "DT_RAFT_LEADERSHIP_LOST"; readonly term: number }
  /**
   * Too many writes are pending, or the leader's disk lags and no voter can take over.
   * Remedy: Back off and retry.
   */
  | {
      readonly code: "DT_RAFT_PROPOSALS_FULL";
      readonly pending: number;
      readonly pendingBytes: number;
    }
  /**
   * Too many reads are pending. This read was rejected.
   * Remedy: Back off and retry.
   */
  | { readonly code: "DT_RAFT_READS_FULL"; readonly pending: number }
  /**
   * The payload exceeds `maxEntryBytes`.
   * Remedy: Send less.
   */
  | {
      readonly code: "DT_RAFT_ENTRY_TOO_LARGE";
      readonly payloadBytes: number;
      readonly maxPayloadBytes: number;
    }
  /**
   * The leader's disk is full, and no voter can take over. If `taken` is true, the write may still be
   * committed.
   * Remedy: Free space. Writes resume automatically.
   */
  | { readonly code: "DT_RAFT_NO_SPACE"; readonly taken: boolean }
  /**
   * The group is stopping or has stopped. `taken` is true if the write had already been accepted. Check
   * `mayHaveExecuted`.
   * Remedy: Use another node.
   */
  | { readonly code: "DT_RAFT_GROUP_STOPPED"; readonly groupId: number; readonly taken: boolean }
  /**
   * The cluster was recovered without this node, as node `peerId` has reported. The node has stopped and keeps its data.
   * Remedy: Add the machine with a new id and an empty data directory.
   */
  | {
      readonly code: "DT_RAFT_ABANDONED";
      readonly nodeId: NodeId;
      readonly peerId: NodeId;
      readonly startMs: number;
    }
  /**
   * The cluster was founded without this node's data directory, which is therefore new or not mounted. The node has stopped.
   * With `stopFile`, the node had founded a second cluster. It keeps that cluster's data, and starts again only if you delete the file.
   * Remedy: Mount the node's data directory. If that is lost, add the node with a new id.
   */
  | {
      readonly code: "DT_RAFT_CLUSTER_EXISTS";
      readonly nodeId: NodeId;
      /** The node that has the cluster's data, or 0 if its id is unknown. */
      readonly peerId: NodeId;
      readonly stopFile?: string;
      /** Replaces the advice in the message. @internal */
      readonly remedy?: string;
    }
  /**
   * The options list other initial members than the data began with, or only this node although its cluster has others.
   * The group does not start, and its data is unchanged.
   * Remedy: List the stored ids again, and change the members while the group runs. If the cluster has grown from this node, list none.
   */
  | {
      readonly code: "DT_RAFT_INITIAL_MEMBERS";
      readonly stored: readonly NodeId[];
      readonly given: readonly NodeId[];
      /** Replaces the advice in the message. @internal */
      readonly remedy?: string;
    }
  /**
   * The log failed permanently, and the group has stopped. The request may have been executed.
   * Remedy: Repair the disk, and restart.
   */
  | { readonly code: "DT_RAFT_LOG_FAILED"; readonly groupId: number }
  /**
   * Entries that may be committed are corrupt, and no other member has them. The group does not start, and
   * nothing was changed.
   * Remedy: Restore the data of a member that had them, or accept the loss with `dt log repair --keep-whole`.
   */
  | {
      readonly code: "DT_RAFT_LOG_DAMAGED";
      readonly groupId: number;
      readonly firstIndex: number;
      readonly lastIndex: number;
      /** Term of the entry before the corrupt range. */
      readonly term: number;
      readonly file: string;
      readonly offset: number;
      /** The response of each other member. */
      readonly answers: readonly string[];
    }
  /**
   * A replica cannot read all that its group retains. For a topic, the message names the offsets.
   * Remedy: None if another replica is complete. Otherwise restore a backup, or accept the loss as the message says.
   */
  | { readonly code: "DT_RAFT_INCOMPLETE"; readonly groupId: number; readonly reason: string }
  /**
   * The state machine threw or returned an invalid result. The group has stopped and applies no further
   * entries. The request may have been executed.
   * Remedy: Fix it. Otherwise it fails again at the same index.
   */
  | {
      readonly code: "DT_RAFT_APPLY_FAILED";
      readonly groupId: number;
      readonly index: number;
    }
  /**
   * The group uses a feature level that the nodes `nodeIds` do not support, or this node if the list is
   * empty. `version` is a version that supports it; empty if unknown. Check `mayHaveExecuted`.
   * Remedy: Upgrade that node. Its data is intact.
   */
  | {
      readonly code: "DT_RAFT_LEVEL";
      readonly groupId: number;
      readonly level: number;
      readonly version: string;
      readonly nodeIds: readonly NodeId[];
    }
  /**
   * This node does not know the entry's kind. If `index` is 0, the entry was rejected before it reached any
   * log. Otherwise the group has stopped before that entry, and another version is needed to apply it.
   * Check `mayHaveExecuted`.
   * Remedy: Upgrade all members before you use the type.
   */
  | {
      readonly code: "DT_RAFT_ENTRY_UNKNOWN";
      readonly groupId: number;
      readonly index: number;
      /** The unknown record type or state machine bizType. */
      readonly kind: string;
      readonly level: number;
      readonly version: string;
    }
  /**
   * The nodes `nodeIds` lack a capability of the application, or did not respond. Nothing was executed.
   * Remedy: Finish the upgrade, and start all members.
   */
  | {
      readonly code: "DT_RAFT_UNSUPPORTED";
      readonly groupId: number;
      readonly capability: string;
      readonly nodeIds: readonly NodeId[];
    }
  /**
   * An internal invariant was violated, and the group has stopped. This is a bug. The request may have been
   * executed.
   * Remedy: Report the bug, with the `cause`.
   */
  | { readonly code: "DT_RAFT_INTERNAL"; readonly groupId: number }
  /**
   * The group does not support sessions, because its state machine does not keep results.
   * Remedy: Implement `encodeResult` and `decodeResult`.
   */
  | { readonly code: "DT_RAFT_NO_SESSIONS"; readonly groupId: number }
  /**
   * The session has expired or belongs to another client. This request was not executed, but an earlier
   * attempt of the same call may have been.
   * Remedy: `RaftClient` opens a new session, or reports `DT_RAFT_OUTCOME_UNKNOWN`.
   */
  | {
      readonly code: "DT_RAFT_SESSION_EXPIRED";
      readonly groupId: number;
      readonly session: number;
    }
  /**
   * The call's sequence number is already acknowledged, is too far ahead, or already has its entry. The
   * request was not executed.
   * Remedy: Fix the client or the handler.
   */
  | {
      readonly code: "DT_RAFT_SESSION_SEQUENCE";
      readonly groupId: number;
      readonly session: number;
      readonly sequence: number;
    }
  /**
   * The group does not support snapshots: it has no snapshot store, or its state machine cannot create
   * them.
   * Remedy: Provide both.
   */
  | { readonly code: "DT_RAFT_NO_SNAPSHOTS"; readonly groupId: number }
  /**
   * A requested snapshot failed. See `cause`.
   * Remedy: Fix the `cause`.
   */
  | { readonly code: "DT_RAFT_SNAPSHOT_FAILED"; readonly groupId: number }
  /**
   * No valid snapshot covers the entries before the start of the log, and no other member could send one.
   * Remedy: Restore from a backup.
   */
  | {
      readonly code: "DT_RAFT_SNAPSHOT_MISSING";
      readonly groupId: number;
      readonly firstIndex: number;
    }
  /**
   * The requested entries were compacted. The log starts at `firstIndex`.
   * Remedy: Read the current state, and continue from its index.
   */
  | { readonly code: "DT_RAFT_COMPACTED"; readonly groupId: number; readonly firstIndex: number }
  /**
   * The state machine failed to restore a valid snapshot, and the group has stopped.
   * Remedy: Fix `restoreSnapshot`.
   */
  | { readonly code: "DT_RAFT_RESTORE_FAILED"; readonly groupId: number; readonly index: number }
  /**
   * The `StateStore` failed to load or sync, or does not belong to the log. The group has stopped or did
   * not start. The request may have been executed.
   * Remedy: Fix `fault.problem`. A deleted store is refilled from the other members.
   */
  | { readonly code: "DT_RAFT_STORE_FAILED"; readonly groupId: number; readonly problem: string }
  /**
   * The options are invalid. `problems` lists each problem with its path.
   * Remedy: Fix `fault.problems`.
   */
  | { readonly code: "DT_RAFT_OPTIONS"; readonly problems: readonly string[] }
  /**
   * The client found no leader before the deadline. Nothing was executed.
   * Remedy: Check that a majority is running.
   */
  | {
      readonly code: "DT_RAFT_NO_LEADER";
      readonly timeoutMs: number;
      readonly tried: number;
      /** Why the client could not connect, if it has no connection to any node. */
      readonly connectError?: Error | undefined;
    }
  /**
   * For the client's whole timeout, no node has accepted its login, and at least one has rejected it. The `cause` is that
   * rejection. A call with this error was not executed. A stream, a consumer or a worker ends.
   * Remedy: Renew the password or token, and start the call or stream again.
   */
  | { readonly code: "DT_RAFT_LOGIN_REJECTED"; readonly reason: string }
  /**
   * The `apply` of `createStateMachine` threw, returned no JSON, or stored what a snapshot cannot hold. The state is unchanged,
   * unless the group is below feature level 7.
   * Remedy: Fix the `cause`. To reject a command, throw a `ServiceError`.
   */
  | { readonly code: "DT_RAFT_COMMAND_FAILED"; readonly reason: string; readonly taken: boolean }
  /**
   * The retry of a session call wrote a different command. Only the first command was applied.
   * Remedy: Derive the command from the call's own request, or set `allowChangedRetries`.
   */
  | { readonly code: "DT_RAFT_RETRY_CHANGED" }
  /**
   * An earlier attempt of the session call may have been applied by a write outside its async context, so it cannot be retried.
   * Remedy: Check the state before you call again. Write early in a handler, and bind queued work with `AsyncLocalStorage.bind`.
   */
  | { readonly code: "DT_RAFT_RETRY_UNSAFE" }
  /**
   * A stream of `createGroupClient` lost its node, which may have executed the request.
   * Remedy: Pass the request as a function of the last message, so that the stream resumes.
   */
  | { readonly code: "DT_RAFT_STREAM_INTERRUPTED"; readonly method: string }
  /**
   * No node in the cluster hosts this group. Nothing was executed.
   * Remedy: Fix the id, or add the group.
   */
  | { readonly code: "DT_RAFT_GROUP_NOT_FOUND"; readonly groupId: number }
  /**
   * The caller's signal aborted the call. `taken` is true if the request had been sent. Check
   * `mayHaveExecuted`.
   */
  | { readonly code: "DT_RAFT_CANCELLED"; readonly taken: boolean }
  /**
   * The response was lost, or a retry was rejected after a lost response. If the handler threw,
   * `fault.remoteCode` is `DT_RPC_HANDLER_FAILED`. The request may have been executed.
   * Remedy: Check the state before you retry.
   */
  | {
      readonly code: "DT_RAFT_OUTCOME_UNKNOWN";
      readonly command: number;
      /** The code of the response that ended the call, such as DT_RPC_HANDLER_FAILED. Absent without a response. */
      readonly remoteCode?: string;
    }
  /**
   * The client is closed.
   * Remedy: Create a new client.
   */
  | { readonly code: "DT_RAFT_CLIENT_CLOSED" }
  /**
   * The leader has not yet committed the entries that the request depends on, or waits for an attempt of a session call. This is temporary.
   * Remedy: Retry shortly.
   */
  | { readonly code: "DT_RAFT_NOT_READY" }
  /**
   * Another membership change is in progress. Its configuration is at `index`.
   * Remedy: Wait, or commit or abort it.
   */
  | { readonly code: "DT_RAFT_CHANGE_PENDING"; readonly index: number }
  /**
   * The leader is transferring leadership to `to`.
   * Remedy: Retry shortly.
   */
  | { readonly code: "DT_RAFT_TRANSFERRING"; readonly to: NodeId }
  /**
   * The target is not a voter, or is the leader during another transfer.
   * Remedy: Choose another voter.
   */
  | { readonly code: "DT_RAFT_TRANSFER_TARGET"; readonly to: NodeId }
  /**
   * The target did not become leader within an election timeout, and the current leader continues. 0 = no
   * target was given. With `isStalled`, the transfer did not start, because the target's state machine has
   * stalled.
   * Remedy: Check that it is running and has caught up.
   */
  | { readonly code: "DT_RAFT_TRANSFER_FAILED"; readonly to: NodeId; readonly isStalled?: boolean }
  /**
   * The current members differ from those that the request expects.
   * Remedy: Read the members again.
   */
  | {
      readonly code: "DT_RAFT_OLD_MEMBERS";
      readonly voters: readonly NodeId[];
      readonly observers: readonly NodeId[];
      /** The witnesses among `voters`, if there are any. */
      readonly witnesses?: readonly NodeId[];
    }
  /**
   * The requested membership is invalid. `problems` lists each problem.
   * Remedy: Fix `fault.problems`.
   */
  | { readonly code: "DT_RAFT_MEMBERS_INVALID"; readonly problems: readonly string[] }
  /**
   * New voters are unreachable, or lag by more than `catchUpEntries`.
   * Remedy: Start them, wait, or pass `force`.
   */
  | { readonly code: "DT_RAFT_MEMBERS_BEHIND"; readonly ids: readonly NodeId[] }
  /**
   * These voters have not responded within an election timeout. Without them the old or the new voters have
   * no quorum, so the change would make the group unavailable.
   * Remedy: Start them, choose other members, or pass `force`.
   */
  | {
      readonly code: "DT_RAFT_VOTERS_SILENT";
      readonly ids: readonly NodeId[];
      /** The witnesses among `ids`, if there are any. */
      readonly witnesses?: readonly NodeId[];
    }
  /**
   * No change was prepared at the given index. `active` is the index of the active configuration.
   * Remedy: Read the members again.
   */
  | { readonly code: "DT_RAFT_PREPARE_INDEX"; readonly active: number }
  /**
   * The node is not a voter, has not applied a membership change, or is bound by a leader's lease.
   * Remedy: Use another node.
   */
  | { readonly code: "DT_RAFT_CANNOT_CAMPAIGN" };

/** Codes after which a write may have been executed although it was not acknowledged. */
const MAY_HAVE_EXECUTED: ReadonlySet<RaftFault["code"]> = new Set([
  "DT_RAFT_RETRY_CHANGED",
  "DT_RAFT_RETRY_UNSAFE",
  "DT_RAFT_STREAM_INTERRUPTED",
  "DT_RAFT_LEADERSHIP_LOST",
  "DT_RAFT_LOG_FAILED",
  "DT_RAFT_APPLY_FAILED",
  "DT_RAFT_STORE_FAILED",
  "DT_RAFT_INTERNAL",
  "DT_RAFT_OUTCOME_UNKNOWN",
]);

/** The error type of this package. Match on `code`; `fault` has the details. */
export class RaftError extends CodedError<RaftFault> {
  override readonly name = "RaftError" as const;

  constructor(fault: RaftFault, options?: ErrorOptions) {
    super(fault, describe(fault), mayHaveExecuted(fault), options);
  }
}

function mayHaveExecuted(fault: RaftFault): boolean {
  return (
    MAY_HAVE_EXECUTED.has(fault.code) ||
    ("taken" in fault && fault.taken) ||
    (fault.code === "DT_RAFT_LEVEL" && fault.nodeIds.length === 0) ||
    (fault.code === "DT_RAFT_ENTRY_UNKNOWN" && fault.index > 0)
  );
}

/** A witness has an id, but it is not a node. */
function nameVoters(
  ids: readonly NodeId[],
  witnesses: readonly NodeId[] | undefined,
  prefix: string,
): string {
  return ids
    .map((id) => (witnesses?.includes(id) === true ? "the witness" : prefix + id))
    .join(", ");
}

function describe(fault: RaftFault): string {
  switch (fault.code) {
    case "DT_RAFT_NOT_LEADER":
      return fault.leader === null
        ? "this node is not the leader, and the leader is unknown"
        : `this node is not the leader; the leader is node ${fault.leader.nodeId} at ${addressText(fault.leader)}`;
    case "DT_RAFT_COMMAND_FAILED":
      return `apply failed, and ${fault.taken ? "may have changed the state" : "has changed nothing"}: ${fault.reason}`;
    case "DT_RAFT_RETRY_CHANGED":
      return "this command was not applied, because an earlier attempt of the session call applied a different one";
    case "DT_RAFT_RETRY_UNSAFE":
      return "the session call was not retried, because another write may have applied an earlier attempt";
    case "DT_RAFT_STREAM_INTERRUPTED":
      return `the stream of ${fault.method} was interrupted; to resume it, pass the request as a function of the last message`;
    case "DT_RAFT_LEADERSHIP_LOST":
      return `the leader of term ${fault.term} stepped down; a write may still be committed`;
    case "DT_RAFT_PROPOSALS_FULL":
      return `too many pending writes (${fault.pending} writes, ${fault.pendingBytes} bytes)`;
    case "DT_RAFT_READS_FULL":
      return `too many pending reads (${fault.pending})`;
    case "DT_RAFT_ENTRY_TOO_LARGE":
      return `the payload of ${fault.payloadBytes} bytes exceeds the limit of ${fault.maxPayloadBytes} bytes`;
    case "DT_RAFT_NO_SPACE":
      return fault.taken
        ? "the disk is full; this write may still be stored when space becomes available"
        : "the disk is full; this write was rejected";
    case "DT_RAFT_GROUP_STOPPED":
      return `group ${fault.groupId} is stopped`;
    case "DT_RAFT_ABANDONED":
      return `node ${fault.peerId} reports that the cluster was recovered without node ${fault.nodeId} at ${new Date(fault.startMs).toISOString()}; add this machine with a new id and an empty data directory`;
    case "DT_RAFT_CLUSTER_EXISTS": {
      const { nodeId, peerId, stopFile } = fault;
      const peer = peerId === 0 ? "another node" : `node ${peerId}`;
      const remedy =
        fault.remedy ??
        "If the node's data directory is not mounted, mount it. If it is lost, start the node with a new id and no members, and add it with changeMembers";
      return stopFile === undefined
        ? `node ${nodeId} has no data, but ${peer} has the data of its cluster. ${remedy}`
        : `node ${nodeId} has founded a new cluster, but ${peer} has the data of an older one. ${remedy}. The older cluster lacks any writes that the new one has accepted. To keep the new cluster instead, stop the old nodes and delete ${stopFile}`;
    }
    case "DT_RAFT_INITIAL_MEMBERS": {
      const [stored, given] = [fault.stored, fault.given].map((ids) => ids.join(", ") || "none");
      const remedy =
        fault.remedy ?? "List the stored ids again, and change the members with changeMembers";
      return `the options cannot change the members: the stored members are ${stored}, but the options list ${given}. ${remedy}`;
    }
    case "DT_RAFT_LOG_FAILED":
      return `the log of group ${fault.groupId} failed; the group is stopped`;
    case "DT_RAFT_INCOMPLETE":
      return `the replica of group ${fault.groupId} lacks ${fault.reason}`;
    case "DT_RAFT_LOG_DAMAGED":
      return (
        `entries ${fault.firstIndex} to ${fault.lastIndex} of group ${fault.groupId}, after term ${fault.term}, ` +
        `are corrupt (${fault.file} at offset ${fault.offset}) ` +
        (fault.answers.length === 0
          ? "and there is no other member"
          : `and no other member has them: ${fault.answers.join(", ")}`)
      );
    case "DT_RAFT_APPLY_FAILED":
      return `applying index ${fault.index} of group ${fault.groupId} failed; the group is stopped`;
    case "DT_RAFT_LEVEL": {
      const who =
        fault.nodeIds.length === 0 ? "this node" : `node ${fault.nodeIds.join(", node ")}`;
      const known = fault.version === "" ? "a later version" : `version ${fault.version} or later`;
      return `group ${fault.groupId} uses feature level ${fault.level}, which ${who} does not support; install ${known} there`;
    }
    case "DT_RAFT_ENTRY_UNKNOWN": {
      const what = `${fault.kind} is unknown at feature level ${fault.level} of group ${fault.groupId}`;
      const known = fault.version === "" ? "a later version" : `version ${fault.version} or later`;
      return fault.index === 0
        ? `${what}; the entry was rejected`
        : `${what}; the group stopped before entry ${fault.index}; install ${known} on this node`;
    }
    case "DT_RAFT_UNSUPPORTED":
      return `${fault.capability} needs every member of group ${fault.groupId} to support it; upgrade or start node ${fault.nodeIds.join(", node ")}`;
    case "DT_RAFT_INTERNAL":
      return `group ${fault.groupId} stopped because of an internal error; see the cause`;
    case "DT_RAFT_NO_SESSIONS":
      return `group ${fault.groupId} does not support sessions`;
    case "DT_RAFT_SESSION_EXPIRED":
      return `session ${fault.session} of group ${fault.groupId} has expired or does not exist, or the secret is wrong`;
    case "DT_RAFT_SESSION_SEQUENCE":
      return `call ${fault.sequence} is outside the window of session ${fault.session} of group ${fault.groupId}`;
    case "DT_RAFT_NO_SNAPSHOTS":
      return `group ${fault.groupId} does not support snapshots`;
    case "DT_RAFT_SNAPSHOT_FAILED":
      return `failed to take a snapshot of group ${fault.groupId}`;
    case "DT_RAFT_SNAPSHOT_MISSING":
      return `the log of group ${fault.groupId} starts at ${fault.firstIndex}, and no valid snapshot covers the earlier entries`;
    case "DT_RAFT_COMPACTED":
      return `the log of group ${fault.groupId} starts at ${fault.firstIndex}; earlier entries were compacted`;
    case "DT_RAFT_RESTORE_FAILED":
      return `restoring group ${fault.groupId} from the snapshot at ${fault.index} failed; the group is stopped`;
    case "DT_RAFT_STORE_FAILED":
      return `the state store of group ${fault.groupId} is unusable: ${fault.problem}`;
    case "DT_RAFT_OPTIONS":
      return fault.problems.join("; ");
    case "DT_RAFT_NO_LEADER":
      return (
        `no leader was found within ${Math.round(fault.timeoutMs)} ms` +
        (fault.tried === 0 ? "" : ` (attempts: ${fault.tried})`) +
        (fault.connectError === undefined ? "" : `: ${fault.connectError.message}`)
      );
    case "DT_RAFT_LOGIN_REJECTED":
      return `no node accepts the client's login: ${fault.reason}`;
    case "DT_RAFT_GROUP_NOT_FOUND":
      return `no node hosts group ${fault.groupId}`;
    case "DT_RAFT_CANCELLED":
      return `aborted by the caller's signal; the request was ${fault.taken ? "" : "not "}sent`;
    case "DT_RAFT_OUTCOME_UNKNOWN":
      return `${describeUnknown(fault.command, fault.remoteCode)}; it may have been executed`;
    case "DT_RAFT_CLIENT_CLOSED":
      return "the client is closed";
    case "DT_RAFT_NOT_READY":
      return "the leader has not yet committed the entries that this request depends on";
    case "DT_RAFT_CHANGE_PENDING":
      return `another membership change, started at index ${fault.index}, is in progress`;
    case "DT_RAFT_TRANSFERRING":
      return `leadership is being transferred to node ${fault.to}`;
    case "DT_RAFT_TRANSFER_TARGET":
      return `cannot transfer leadership to node ${fault.to}: the target must be another voter`;
    case "DT_RAFT_TRANSFER_FAILED":
      return fault.isStalled === true
        ? `cannot transfer leadership to node ${fault.to}: its state machine has stalled`
        : `the leadership transfer${fault.to === 0 ? "" : ` to node ${fault.to}`} timed out; the current leader continues`;
    case "DT_RAFT_OLD_MEMBERS":
      return `the members differ from the expected ones: the voters are ${nameVoters(fault.voters, fault.witnesses, "")} (observers: ${fault.observers.join(", ") || "none"})`;
    case "DT_RAFT_MEMBERS_INVALID":
      return fault.problems.join("; ");
    case "DT_RAFT_MEMBERS_BEHIND":
      return `new voters have not caught up: node ${fault.ids.join(", node ")}`;
    case "DT_RAFT_VOTERS_SILENT":
      return `the change would leave the group without a majority: no response from ${nameVoters(fault.ids, fault.witnesses, "node ")}`;
    case "DT_RAFT_PREPARE_INDEX":
      return `no change was prepared at that index; the active configuration is at index ${fault.active}`;
    case "DT_RAFT_CANNOT_CAMPAIGN":
      return "this node cannot campaign: it is not a voter, has not applied a membership change, or is bound by a leader's lease";
  }
}

function describeUnknown(command: number, remoteCode: string | undefined): string {
  const name = nameOfCommand(command) ?? `command ${command}`;
  if (remoteCode === undefined) {
    return `no response to ${name} was received`;
  }
  return remoteCode === "DT_RPC_HANDLER_FAILED"
    ? `the handler of ${name} threw an error (${remoteCode}; see the node's log)`
    : `the last attempt of ${name} failed with ${remoteCode}`;
}

/** Throws DT_RAFT_OPTIONS. */
export const checker: OptionChecker = new OptionChecker(
  (problems) => new RaftError({ code: "DT_RAFT_OPTIONS", problems }),
);
