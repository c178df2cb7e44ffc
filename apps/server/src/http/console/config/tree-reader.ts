import { CONFIG_GROUP_ID } from "@dt/cluster";
import type { NodeClient } from "@dt/cluster/internal";
import {
  KvClient,
  type KeyRange,
  type ListOptions,
  type ReadOptions,
  type RevisionOptions,
} from "@dt/kv";
import { RaftError } from "@dt/raft";
import { RpcError } from "@dt/rpc";
import type { Admitted } from "../admission.ts";

/** How long a page waits for a leader: longer than an election at first, and briefly during an outage. */
const LEADER_MS = 3000;
const OUTAGE_MS = 1000;
const CONCURRENT_READS = 16;

/** Reads from any replica, also on behalf of code that has no option for that. */
class StaleClient extends KvClient {
  override get(key: string, options?: RevisionOptions) {
    return super.get(key, { ...options, stale: true });
  }

  override batchGet(keys: readonly string[], options?: ReadOptions) {
    return super.batchGet(keys, { ...options, stale: true });
  }

  override relatedSecrets(policy: string, options?: ReadOptions) {
    return super.relatedSecrets(policy, { ...options, stale: true });
  }

  override list(range: string | KeyRange, options?: ListOptions) {
    return super.list(range, { ...options, stale: true });
  }

  override listKeys(range: string | KeyRange, options?: ListOptions) {
    return super.listKeys(range, { ...options, stale: true });
  }
}

/** Opens trees for linearizable reads, or for stale reads while they have no quorum. */
export class TreeReader {
  readonly #client: NodeClient;
  /** The groups whose last probe failed. */
  readonly #leaderless = new Set<number>();
  /** The probes in flight, which concurrent requests share. */
  readonly #probes = new Map<number, Promise<boolean>>();

  constructor(client: NodeClient) {
    this.#client = client;
  }

  /** Also renews the ACL if that is possible, so check permissions afterwards. */
  async open(
    { acl }: Admitted,
    groupId: number = CONFIG_GROUP_ID,
    flat: boolean = false,
  ): Promise<{ readonly tree: KvClient; readonly isStale: boolean }> {
    const hasAcl = await this.#hasLeader(CONFIG_GROUP_ID, false);
    if (hasAcl) {
      await acl.renew();
    }
    const isStale =
      !hasAcl || (groupId !== CONFIG_GROUP_ID && !(await this.#hasLeader(groupId, flat)));
    const Client = isStale ? StaleClient : KvClient;
    return { tree: new Client(this.#client.raft, { groupId, flat }), isStale };
  }

  #hasLeader(groupId: number, flat: boolean): Promise<boolean> {
    const probe =
      this.#probes.get(groupId) ??
      this.#probe(groupId, flat).finally(() => this.#probes.delete(groupId));
    this.#probes.set(groupId, probe);
    return probe;
  }

  async #probe(groupId: number, flat: boolean): Promise<boolean> {
    const timeoutMs = this.#leaderless.has(groupId) ? OUTAGE_MS : LEADER_MS;
    try {
      await new KvClient(this.#client.raft, { groupId, flat, timeoutMs }).listKeys("", {
        limit: 1,
      });
      this.#leaderless.delete(groupId);
      return true;
    } catch (error) {
      if (!(error instanceof RaftError || error instanceof RpcError)) {
        throw error;
      }
      this.#leaderless.add(groupId);
      return false;
    }
  }
}

/** Reads a few items at a time, which bounds the memory for their values. */
export async function readEach<T, R>(
  items: readonly T[],
  read: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += CONCURRENT_READS) {
    results.push(...(await Promise.all(items.slice(at, at + CONCURRENT_READS).map(read))));
  }
  return results;
}
