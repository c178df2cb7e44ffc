import { RpcError, Status, type PeerInfo, type Rejection, type RpcClient } from "@dt/rpc";
import { announcedState } from "../../transport/handshake/cluster-state.ts";
import { restoredMs } from "../../transport/handshake/history-check.ts";

const NOT_FOUNDED = "DT_RAFT_NOT_FOUNDED";

interface Known {
  /** Null for a cluster without a random id. */
  readonly id: string | null;
  readonly restoredMs: number;
}

/** Keeps a client on the cluster that it has met first, or on a later restore. Another cluster of that name lacks the client's writes. */
export class KnownCluster {
  /** By `clusterId`. */
  readonly #known = new Map<string, Known>();

  /** Checks a node during the handshake. */
  reject(peer: PeerInfo): Rejection | null {
    const state = announcedState(peer);
    if (state?.kind === "waiting") {
      const message = `node ${peer.nodeId} has no data, and waits until all initial members (${state.members.join(", ")}) have started`;
      return { status: Status.notReady, code: NOT_FOUNDED, message };
    }
    // Its cluster may still run, so the client must not follow it.
    if (state?.kind === "unidentified" && state.isAlone === true) {
      const message = `node ${peer.nodeId} was restored from a backup, and waits for the other nodes of that restore`;
      return { status: Status.notReady, code: NOT_FOUNDED, message };
    }
    if (state?.kind !== "founded" && state?.kind !== "unidentified") {
      return null;
    }
    const theirs = { id: state.kind === "founded" ? state.id : null, restoredMs: restoredMs(peer) };
    const known = this.#known.get(peer.clusterId);
    if (known === undefined || theirs.restoredMs > known.restoredMs) {
      this.#known.set(peer.clusterId, theirs);
    } else if (theirs.id !== known.id) {
      const message = `node ${peer.nodeId} belongs to another cluster named ${peer.clusterId} than this client has used; if you have created the cluster again, restart the client`;
      return { status: Status.notReady, code: "DT_RAFT_WRONG_CLUSTER", message };
    }
    return null;
  }
}

/** Whether the client has rejected a node that waits for the other members of a new cluster. */
export function isNotFounded(error: unknown): boolean {
  const fault = error instanceof RpcError ? error.fault : null;
  return fault?.code === "DT_RPC_REJECTED" && fault.reason === NOT_FOUNDED;
}

/** Connects to a node. The members of a new cluster start at different times, so this waits up to `timeoutMs` for their founding. */
export async function connectOnceFounded(
  client: RpcClient,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<void> {
  for (const endMs = performance.now() + timeoutMs; ;) {
    try {
      await client.awaitConnection(signal === undefined ? {} : { signal });
      return;
    } catch (error) {
      if (!isNotFounded(error) || performance.now() >= endMs) {
        throw error;
      }
    }
  }
}
