import { Status, type PeerInfo, type Refusal } from "@dt/rpc";
import type { NodeId } from "../../core/message.ts";
import { comparesHistories } from "./peer-features.ts";
import type { StoreRegistry } from "./store-registry.ts";

export interface OwnHistory {
  readonly nodeId: NodeId;
  /** It was started as one of the first voters of its cluster, not to be added to one. */
  readonly isFounding?: boolean | undefined;
  readonly stores?: StoreRegistry | undefined;
}

/** Announces a member's history in the handshake. */
const PREFIX = "history:";
const HISTORY = /^[0-9a-f]{32}$/;

/** What a member announces about its history: nothing before a backup was restored. */
export function historyCapabilities(stores: StoreRegistry | undefined): string[] {
  const history = stores?.ownHistory ?? null;
  return history === null ? [] : [`${PREFIX}${history}`];
}

/**
 * Members of different histories would mix two logs: a restored backup begins a new one. A cluster that nobody restored
 * has no id, so a member without one compares what it has itself: it is new and takes over the history of the member
 * that it meets first, or it has taken part in elections and belongs to the time before the restore. A member that starts
 * a cluster with others takes over none: with others like it, it would elect a leader that has nothing of the backup.
 * The first release compares nothing, so a member with a history does it alone.
 */
export function rejectHistory(
  { nodeId, isFounding = false, stores }: OwnHistory,
  peer: PeerInfo,
): Refusal | null {
  const announced = peer.capabilities.find((each) => each.startsWith(PREFIX));
  const theirs = announced?.slice(PREFIX.length) ?? "";
  const own = stores?.ownHistory ?? null;
  if (own !== null && theirs === "" && !comparesHistories(peer.capabilities)) {
    const message = `node ${peer.nodeId} runs a version that cannot show whether its data is of history ${own}, which began when a backup was restored: upgrade it`;
    return { status: Status.denied, code: "DT_RAFT_WRONG_HISTORY", message };
  }
  if (stores?.takeHistory === undefined || !HISTORY.test(theirs)) {
    return null;
  }
  if (own === theirs) {
    return null;
  }
  if (own === null && !isFounding && stores.takeHistory(theirs)) {
    const message = `node ${nodeId} is new and takes over history ${theirs} of node ${peer.nodeId}: it can be reached in a moment`;
    return { status: Status.notReady, code: "DT_RAFT_NEW_HISTORY", message };
  }
  const ours = own === null ? "the time before a backup was restored" : `history ${own}`;
  const message = `the data of node ${nodeId} is of ${ours}, that of node ${peer.nodeId} of history ${theirs}: restore the same backup there, too, or add the node under a new id, with an empty data directory`;
  return { status: Status.denied, code: "DT_RAFT_WRONG_HISTORY", message };
}
