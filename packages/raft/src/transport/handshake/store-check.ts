import { Status, type PeerInfo, type Rejection } from "@dt/rpc";
import { historyCapabilities } from "./history-check.ts";
import { startCapabilities } from "./start-check.ts";
import type { StoreRegistry } from "./store-registry.ts";

/** The prefix of the handshake capability that carries a member's store id. */
const PREFIX = "store:";
const STORE = /^[0-9a-f]{32}$/;

/** The capabilities that identify this node's data directory. */
export function storeCapabilities(stores: StoreRegistry | undefined): string[] {
  return stores === undefined
    ? []
    : [`${PREFIX}${stores.ownStore}`, ...historyCapabilities(stores), ...startCapabilities(stores)];
}

/** Returns the id of a member's data directory, or null if it announces none. */
export function announcedStore({ capabilities }: PeerInfo): string | null {
  const store = capabilities.find((each) => each.startsWith(PREFIX))?.slice(PREFIX.length) ?? "";
  return STORE.test(store) ? store : null;
}

/**
 * Rejects a member whose data directory was replaced or is a copy of this node's. Accepts one that announces no store.
 */
export function rejectStore(stores: StoreRegistry | undefined, peer: PeerInfo): Rejection | null {
  const store = announcedStore(peer);
  if (stores === undefined || store === null) {
    return null;
  }
  const known = stores.knownStore(peer.nodeId);
  const sharesOurs = store === stores.ownStore;
  if (!sharesOurs && (known === null || known === store)) {
    if (known === null) {
      stores.remember(peer.nodeId, store);
    }
    return null;
  }
  const why = sharesOurs
    ? `store ${store}, the same as this node: its data directory is a copy`
    : `store ${store} instead of ${known}: its data directory was replaced. Give the node a new id`;
  const message = `node ${peer.nodeId} is using ${why}`;
  return { status: Status.denied, code: "DT_RAFT_WRONG_STORE", message };
}
