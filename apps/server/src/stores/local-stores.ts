import { CONFIG_GROUP_ID, type OpenNode } from "@dt/cluster";
import {
  ETCD_STORE_KEY,
  etcdGroupIn,
  FLAT_KIND,
  groupEntriesIn,
  TREE_KIND,
} from "@dt/cluster/internal";
import { asServiceError, RaftError } from "@dt/raft";
import { addService } from "@dt/rpc";
import { valuesIn } from "@dt/kv/internal";
import { StoresDefinition, type FindStore, type StoreInfo } from "../gen/stores.ts";
import { CONFIG_STORE, ETCD_STORE } from "./store.ts";

/** The cluster's key-value stores, according to this node's replica of the cluster metadata. */
export class LocalStores {
  readonly #node: OpenNode;
  #stores: readonly StoreInfo[] = [];
  #revision = -1;

  /** Also lets clients query the stores. */
  constructor(node: OpenNode) {
    this.#node = node;
    addService(node.raft.commands(CONFIG_GROUP_ID), StoresDefinition, {
      find: async ({ name }: FindStore) => ({
        store: await this.find(name).catch((error: unknown) => {
          throw error instanceof RaftError ? asServiceError(error) : error;
        }),
      }),
    });
  }

  /** In the order of their group ids. */
  get all(): readonly StoreInfo[] {
    const { directory } = this.#node.configState;
    if (directory.revision !== this.#revision) {
      const etcdId = etcdGroupIn(this.etcdValue(ETCD_STORE_KEY));
      const others = [...groupEntriesIn(directory)]
        .filter(
          ([, { kind, state }]) => state !== "removed" && [TREE_KIND, FLAT_KIND].includes(kind),
        )
        .map(([groupId, { kind }]) => ({
          name: groupId === etcdId ? ETCD_STORE : String(groupId),
          groupId,
          isFlat: kind === FLAT_KIND,
        }));
      this.#stores = [CONFIG_STORE, ...others.toSorted((a, b) => a.groupId - b.groupId)];
      this.#revision = directory.revision;
    }
    return this.#stores;
  }

  /** Reads a key below `etcd/` in the cluster metadata. */
  etcdValue(key: string): Buffer | null {
    const values = [...valuesIn(this.#node.configState.directory, "etcd")];
    return values.find((value) => value.key === key)?.copyValue() ?? null;
  }

  /** Finds a store by its name or group id. Only an unknown name needs a quorum. */
  async find(name: string): Promise<StoreInfo | undefined> {
    const matches = (store: StoreInfo): boolean =>
      store.name === name || String(store.groupId) === name;
    if (!this.all.some(matches)) {
      await new Promise<void>((ready, fail) => this.#node.configGroup.read({ ready, fail }, true));
    }
    return this.all.find(matches);
  }
}
