import { tryParseJson } from "@dt/codec/internal";
import type { PeerInfo } from "@dt/rpc";
import type { NodeId } from "../../core/message.ts";
import type { ClusterRecord } from "./store-registry.ts";

/** Followed by the sender's `ClusterState` as JSON. */
const STATE = "cluster:";
/** Followed by the id that the sender has dialed, a colon, and the store that it has recorded for that id, if any. */
const DIALED = "dialed:";

/** What a node knows about its cluster. It announces that in every handshake. */
export type ClusterState =
  /** No group has opened yet, so the node does not know its data directory. */
  | { readonly kind: "opening" }
  /** The node has no data directory, so it can neither store nor check a cluster id. */
  | { readonly kind: "unchecked" }
  /** An initial member without data, which waits for the other initial members. */
  | { readonly kind: "waiting"; readonly members: readonly NodeId[] }
  /** A node without data that waits to be added. */
  | { readonly kind: "joining" }
  /** The node has data but no cluster id: its cluster was restored from a backup, or founded by 0.6.0 or earlier. */
  | {
      readonly kind: "unidentified";
      /** The node was restored, and has met no other node of that restore. It may be the only one that was. */
      readonly isAlone?: boolean;
    }
  | ({ readonly kind: "founded" } & ClusterRecord);

/** The member that a connecting node expects at this address. */
export interface DialedMember {
  readonly nodeId: NodeId;
  /** Empty if the caller has never been connected to that member. */
  readonly store: string;
}

export function stateCapability(state: ClusterState): string {
  return `${STATE}${JSON.stringify(state)}`;
}

export function dialedCapability({ nodeId, store }: DialedMember): string {
  return `${DIALED}${nodeId}:${store}`;
}

/** Returns null for a node of 0.6.0, and for an announcement that this version cannot read. */
export function announcedState({ capabilities }: PeerInfo): ClusterState | null {
  const text = capabilities.find((each) => each.startsWith(STATE))?.slice(STATE.length);
  const state = tryParseJson(text ?? "") as ClusterState | null | undefined;
  switch (state?.kind) {
    case "waiting":
      return Array.isArray(state.members) ? state : null;
    case "founded":
      return typeof state.id === "string" && isStoreMap(state.founders) ? state : null;
    case "opening":
    case "unchecked":
    case "joining":
    case "unidentified":
      return state;
    default:
      return null;
  }
}

/** Returns null for an outgoing connection, and for a caller of 0.6.0. */
export function announcedDial({ capabilities }: PeerInfo): DialedMember | null {
  const text = capabilities.find((each) => each.startsWith(DIALED))?.slice(DIALED.length);
  const [nodeId, store = ""] = text?.split(":") ?? [];
  return nodeId === undefined ? null : { nodeId: Number(nodeId), store };
}

function isStoreMap(value: unknown): boolean {
  return typeof value === "object" && value !== null;
}
