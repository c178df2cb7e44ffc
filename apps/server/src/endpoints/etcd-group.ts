import { ClusterAdmin, CONFIG_GROUP_ID } from "@dt/cluster";
import { addPlacedGroups, FLAT_KIND, DEFAULT_REPLICAS, retryUntil } from "@dt/cluster/internal";
import { KvClient, KvError } from "@dt/kv";
import type { RaftClient } from "@dt/raft";
import * as z from "zod";

/** Where the directory of the cluster names the group whose keys clients of etcd see. */
const PLACE = "etcd/store";
const ENTRY = z.object({ group: z.int().min(2) });
const BEGIN_MS = 10_000;
const LOOK_MS = 20;

/** Finds the group of the store that clients of etcd use. It is made for the first of them. */
export class EtcdGroup {
  readonly #client: () => RaftClient;
  #found: Promise<number> | null = null;
  /** 0 until it is known. */
  groupId = 0;

  constructor(client: () => RaftClient) {
    this.#client = client;
  }

  /** Rejects while the cluster cannot be asked. */
  async find(): Promise<number> {
    this.#found ??= this.#look();
    try {
      this.groupId = await this.#found;
      return this.groupId;
    } catch (error) {
      this.#found = null;
      throw error;
    }
  }

  async #look(): Promise<number> {
    const raft = this.#client();
    const directory = new KvClient(raft, { groupId: CONFIG_GROUP_ID, tree: "directory" });
    const node = await directory.get(PLACE);
    if (node?.kind === "value") {
      return ENTRY.parse(JSON.parse(node.value.toString())).group;
    }
    const cluster = new ClusterAdmin(raft);
    const [group = 0] = await addPlacedGroups(cluster, { kind: FLAT_KIND }, 1, DEFAULT_REPLICAS);
    try {
      await this.#begin(raft, group);
    } catch (error) {
      // Each client that tries again would leave another one.
      await cluster.groups.remove(group);
      throw error;
    }
    const stored = await directory.cas(PLACE, { revision: 0 }, JSON.stringify({ group }));
    if (stored.isSwapped) {
      return group;
    }
    // Another node was faster.
    await cluster.groups.remove(group);
    return this.#look();
  }

  /** Waits for a leader. With members of an earlier version, the group rejects transactions until its feature level has risen. */
  async #begin(raft: RaftClient, groupId: number): Promise<void> {
    const store = new KvClient(raft, { groupId, flat: true });
    await retryUntil(() => store.txn({}), {
      timeoutMs: BEGIN_MS,
      pauseMs: LOOK_MS,
      isRetryable: (error) => error instanceof KvError && error.code === "DT_KV_UNKNOWN_COMMAND",
    });
  }
}
