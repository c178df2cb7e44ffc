import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { Caller, NodeClient } from "@dt/cluster/internal";
import { KvClient } from "@dt/kv";
import type { RaftClient } from "@dt/raft";
import type { StoreInfo } from "../../gen/stores.ts";

/** Keeps one client for each store, so that its watches share a stream. */
export class StoreClients {
  readonly #node: NodeClient;
  /** The node replaces its raft client when its credentials change. */
  readonly #clients = new WeakMap<RaftClient, Map<string, KvClient>>();

  constructor(node: NodeClient) {
    this.#node = node;
  }

  /** `writer` is the caller of a request that may need an audit record. */
  of({ groupId, isFlat }: StoreInfo, writer?: Caller): KvClient {
    if (groupId === CONFIG_GROUP_ID) {
      return (writer === undefined ? this.#node : this.#node.onBehalfOf(writer)).tree;
    }
    const { raft } = this.#node;
    // A group id can be reused for another kind.
    const id = `${groupId} ${isFlat}`;
    const clients = this.#clients.get(raft) ?? new Map<string, KvClient>();
    const client = clients.get(id) ?? new KvClient(raft, { groupId, flat: isFlat, session: true });
    this.#clients.set(raft, clients.set(id, client));
    return client;
  }
}
