import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { RaftError } from "@dt/raft";
import type { ClusterSearch } from "@dt/raft/internal";

/** Members dial a lost node twice a second. A node that has listened for this long has heard from those that run. */
const LISTEN_MS = 1000;

const JOIN =
  "If the node's volume is not mounted, mount it. If the node is new or its data is lost, start it with a new id and no initial members (cluster.join), run dt cluster remove for any old id, and run dt cluster add. If most nodes have lost their data, run dt cluster recover first. If you are restoring a backup, run dt backup restore for every node";
const CHANGE =
  "List the stored ids again. Then add a node with dt cluster add, remove one with dt cluster remove, or run dt cluster recover if most nodes are lost";

/** Delays a founding until the later nodes of an existing cluster have had the time to dial this node. */
export function afterListening(listening: Promise<void>, search?: ClusterSearch): ClusterSearch {
  return async (isLast, signal) => {
    if (isLast) {
      await Promise.race([listening, once(signal, "abort")]);
      await sleep(LISTEN_MS, null, { signal });
    }
    return (await search?.(isLast, signal)) ?? "none";
  };
}

/** Whether the node has refused to form a second cluster. */
export function isSecondCluster(error: unknown): error is RaftError {
  return (
    error instanceof RaftError &&
    (error.code === "DT_RAFT_CLUSTER_EXISTS" || error.code === "DT_RAFT_INITIAL_MEMBERS")
  );
}

/** Names the commands of a cluster in such an error. Returns any other error unchanged. */
export function withCommands<T>(error: T): T | RaftError {
  const fault = error instanceof RaftError ? error.fault : null;
  switch (fault?.code) {
    case "DT_RAFT_CLUSTER_EXISTS":
      return new RaftError({ ...fault, remedy: JOIN });
    case "DT_RAFT_INITIAL_MEMBERS":
      return new RaftError({ remedy: CHANGE, ...fault });
    default:
      return error;
  }
}
