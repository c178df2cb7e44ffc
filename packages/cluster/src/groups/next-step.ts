import type { Member } from "@dt/raft";
import { ServerError } from "../errors.ts";
import type { GroupEntry } from "../metadata/group-entry.ts";

/** What a node has stored about one incarnation of a group. */
export interface GroupRecord {
  /** The last entry seen in the cluster metadata. Null for data whose record is lost. */
  readonly entry: GroupEntry | null;
  /** The revision of the entry in the cluster metadata. */
  readonly revision: number;
  /**
   * `here`: the node is a member. `left`: the node has left. `removing`: the group was removed, and the data is being deleted.
   */
  readonly phase: "here" | "left" | "removing";
  /**
   * What became of the files after the node left. `abandoned` files stay, because a recovery may have discarded some of their
   * entries. The record outlasts `deleted` ones, because a returning initial member must not start the group again.
   */
  readonly files?: "deleting" | "deleted" | "abandoned" | undefined;
  /** Whether the state machine had a store when the node left. Releases up to 0.6.0 did not record it. */
  readonly hasStore?: boolean | undefined;
  /** The initial voters of this replica. Empty for a node that was added later. */
  readonly began: readonly Member[];
}

/** An entry of the cluster metadata, or why it is invalid. */
export interface SeenEntry {
  readonly entry: GroupEntry | ServerError;
  readonly revision: number;
}

/** The action that a node must take for a group. */
export type Step =
  /** The node has no replica and needs none. */
  | { readonly kind: "none" }
  /** The node joins the group. This requires metadata that is confirmed as current. */
  | { readonly kind: "join"; readonly entry: GroupEntry }
  /** The replica keeps running. `problem` says why it does not match the cluster metadata. */
  | { readonly kind: "run"; readonly entry: GroupEntry; readonly problem: ServerError | null }
  /** The replica keeps running until the group has removed it. */
  | { readonly kind: "leave"; readonly entry: GroupEntry }
  /** The data is kept, but the replica does not run. `entry` is set if the group has moved away. */
  | { readonly kind: "rest"; readonly problem: ServerError | null; readonly entry?: GroupEntry }
  /** The files of a moved replica are deleted. */
  | { readonly kind: "free" }
  /** The files move to `dropped/`, because a recovery has started the group empty. */
  | { readonly kind: "set-aside" }
  | { readonly kind: "remove" };

const NONE: Step = { kind: "none" };

/**
 * Compares a local replica with the cluster metadata. Data is deleted only on the basis of an entry of the same or a
 * later incarnation. An entry that is missing, unreadable or of an earlier incarnation never deletes data.
 */
export function nextStep(
  groupId: number,
  nodeId: number,
  local: GroupRecord | null,
  seen: SeenEntry | null,
  mayDelete: () => boolean = () => false,
): Step {
  if (local?.phase === "removing") {
    return { kind: "remove" };
  }
  if (local?.files === "deleting") {
    return { kind: "free" };
  }
  if (seen === null) {
    return keep(local, other(groupId, "not in the cluster metadata"));
  }
  const { entry } = seen;
  if (entry instanceof ServerError) {
    return local === null ? { kind: "rest", problem: entry } : keep(local, entry);
  }
  if (local === null) {
    const isWanted = entry.state === "wanted" && entry.members.includes(nodeId);
    return isWanted ? { kind: "join", entry } : NONE;
  }
  if (local.entry === null) {
    return entry.state === "removed"
      ? { kind: "remove" }
      : keep(
          local,
          other(
            groupId,
            `the file ${groupId}/group.json in this node's data directory is missing or corrupt`,
          ),
        );
  }
  // After a restart, the local metadata may be older than the record.
  if (seen.revision < local.revision) {
    return keep(local, null);
  }
  const { incarnation } = local.entry;
  const removed = entry.state === "removed" ? entry.incarnation : (entry.previous ?? 0);
  if (incarnation <= removed || (local.files === "deleted" && incarnation < entry.incarnation)) {
    return { kind: "remove" };
  }
  // A kind that keeps its store elsewhere would serve it in the emptied group.
  // The node that starts the group has no choice, and the recovery's plan has named it.
  if (
    incarnation < entry.incarnation &&
    entry.firstTerm !== undefined &&
    (mayDelete() || entry.founders?.includes(nodeId) === true)
  ) {
    return { kind: "set-aside" };
  }
  if (incarnation !== entry.incarnation) {
    const reason = `this node has incarnation ${incarnation}, but the cluster metadata has incarnation ${entry.incarnation}`;
    return keep(local, other(groupId, reason));
  }
  if (entry.kind !== local.entry.kind) {
    return keep(
      local,
      other(
        groupId,
        `the replica has kind ${local.entry.kind}, but the cluster metadata has kind ${entry.kind}`,
      ),
    );
  }
  if (!entry.members.includes(nodeId)) {
    return local.phase === "left"
      ? { kind: "rest", problem: null, entry }
      : { kind: "leave", entry };
  }
  return local.files === "deleted"
    ? { kind: "join", entry }
    : { kind: "run", entry, problem: null };
}

/** Leaves the replica in its current state. */
function keep(local: GroupRecord | null, problem: ServerError | null): Step {
  if (local === null) {
    return NONE;
  }
  return local.entry === null || local.phase === "left"
    ? { kind: "rest", problem }
    : { kind: "run", entry: local.entry, problem };
}

function other(groupId: number, reason: string): ServerError {
  return new ServerError({ code: "DT_SERVER_GROUP_OTHER", groupId, reason });
}
