import { Status, type PeerInfo, type Rejection } from "@dt/rpc";
import { restoredMs } from "../../transport/handshake/history-check.ts";
import {
  announcedAgeMs,
  announcedStartMs,
  wrongHistory,
} from "../../transport/handshake/history-fence.ts";

interface HistoryClient {
  reconnect(): void;
  forgetTerms(): void;
}

/**
 * Keeps a client that has met a recovered or restored cluster away from the nodes of earlier histories. A cluster that was
 * created after that meeting is not an earlier history, even if it has the same id.
 */
export class NewestHistory {
  /** By cluster id. */
  readonly #startMs = new Map<string, number>();
  /** When the client met its current history, by the monotonic clock. */
  #metMs: number | null = null;
  readonly #client: HistoryClient;
  readonly #ownStartMs: (() => number) | undefined;

  /** See `RaftClientOptions.historyStartMs` for `ownStartMs`. */
  constructor(client: HistoryClient, ownStartMs: (() => number) | undefined) {
    this.#client = client;
    this.#ownStartMs = ownStartMs;
  }

  /** Checks a node during the handshake. */
  readonly reject = (peer: PeerInfo): Rejection | null => {
    const theirs = announcedStartMs(peer);
    const own = this.#ownStartMs?.();
    const newest = this.#startMs.get(peer.clusterId) ?? 0;
    const nowMs = performance.now();
    this.#metMs ??= nowMs;
    const isCreatedLater = own === undefined && announcedAgeMs(peer) < nowMs - this.#metMs;
    if (isCreatedLater && newest === 0) {
      // Only single groups can have had a new history.
      this.#metMs = nowMs;
      this.#client.forgetTerms();
    } else if (isCreatedLater && theirs === null) {
      // One wiped node is not a new cluster. The next handshake decides.
      const message = `node ${peer.nodeId} has not joined a cluster yet`;
      return { status: Status.notReady, code: "DT_RAFT_NEW_HISTORY", message };
    }
    if (theirs === null) {
      return null;
    }
    // A restore below feature level 5 records no history in the configuration.
    const isRestoredLater = own === undefined && restoredMs(peer) > newest;
    if (theirs < (own ?? newest) && !isRestoredLater && !isCreatedLater) {
      return wrongHistory(peer.nodeId, own ?? newest);
    }
    if (theirs > (own ?? Infinity)) {
      const message = `node ${peer.nodeId} belongs to a later history than this node`;
      return { status: Status.notReady, code: "DT_RAFT_WRONG_HISTORY", message };
    }
    if (theirs !== newest) {
      this.#startMs.set(peer.clusterId, theirs);
      this.#metMs = nowMs;
      this.#client.reconnect();
      this.#client.forgetTerms();
    }
    return null;
  };
}
