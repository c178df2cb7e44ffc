import { Status, type PeerInfo, type Rejection } from "@dt/rpc";
import { restoredMs } from "../../transport/handshake/history-check.ts";
import { announcedStartMs, wrongHistory } from "../../transport/handshake/history-fence.ts";

interface HistoryClient {
  reconnect(): void;
  forgetTerms(): void;
}

/**
 * Keeps a client that has met a recovered or restored cluster away from the nodes of earlier histories.
 */
export class NewestHistory {
  /** By cluster id. */
  readonly #startMs = new Map<string, number>();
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
    if (theirs === null) {
      return null;
    }
    // A restore below feature level 5 records no history in the configuration.
    const isRestoredLater = own === undefined && restoredMs(peer) > newest;
    if (theirs < (own ?? newest) && !isRestoredLater) {
      return wrongHistory(peer.nodeId, own ?? newest);
    }
    if (theirs > (own ?? Infinity)) {
      const message = `node ${peer.nodeId} belongs to a later history than this node`;
      return { status: Status.notReady, code: "DT_RAFT_WRONG_HISTORY", message };
    }
    if (theirs !== newest) {
      this.#startMs.set(peer.clusterId, theirs);
      this.#client.reconnect();
      this.#client.forgetTerms();
    }
    return null;
  };
}
