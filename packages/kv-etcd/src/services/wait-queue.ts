import type { KvClient, KvEntry, KvPage } from "@dt/kv";
import { EtcdError, GrpcStatus } from "../protocol/etcd-error.ts";
import type { KeySpan } from "./key-range.ts";
import { pagesOf } from "./range.ts";
import type { EtcdStore } from "./store.ts";

/** The TTL of the lease granted to a caller that has none. */
const LEASE_MS = 60_000;
const CURRENT = { minRevision: 0 } as const;

/** A waiter's key in the queue below a name. The first waiter holds the lock or leads the election. */
export interface QueuePosition {
  readonly key: string;
  /** Waiters ahead in the queue have lower create revisions. */
  readonly createRevision: number;
  readonly lease: bigint;
  /** The revision of the store. */
  readonly revision: number;
}

/** Joins the queue. A caller that is already queued keeps its position. */
export async function joinQueue(
  client: KvClient,
  name: string,
  given: bigint,
  value: Uint8Array,
): Promise<QueuePosition> {
  const lease = given === 0n ? await client.leases.grant(LEASE_MS) : given;
  const key = `${name}/${BigInt.asIntN(64, lease).toString(16)}`;
  const { isSuccess, results, revision } = await client.txn({
    compare: [{ key, createRevision: 0 }],
    success: [{ op: "put", key, value, lease }],
    failure: [{ op: "get", key }],
  });
  const [found] = results;
  const { createRevision = revision } = (found?.op === "get" ? found.node : null) ?? {};
  return { key, createRevision: isSuccess ? revision : createRevision, lease, revision };
}

/** Resolves with the store's revision when the waiter is first in the queue. Leaves the queue on abort or failure. */
export async function waitForTurn(
  store: EtcdStore,
  name: string,
  position: QueuePosition,
  signal: AbortSignal,
): Promise<number> {
  try {
    let revision = 0;
    while (revision === 0) {
      revision = await store.withClient(signal, (client) =>
        waitForPredecessor(client, name, position, signal),
      );
    }
    return revision;
  } catch (error) {
    await leave(store, position);
    throw error;
  }
}

/** Returns the store's revision if the waiter is first. Otherwise waits until its predecessor leaves and returns 0. */
async function waitForPredecessor(
  client: KvClient,
  name: string,
  position: QueuePosition,
  signal: AbortSignal,
): Promise<number> {
  const { before, isQueued, revision } = await findPredecessor(client, name, position);
  if (before === null) {
    if (!isQueued) {
      throw new EtcdError(GrpcStatus.unavailable, "etcdserver: session expired");
    }
    return revision;
  }
  const options = { from: revision + 1, only: "deletes", signal } as const;
  const watch = await client.watch(before, options);
  await watch.next();
  watch.close();
  return 0;
}

async function leave(store: EtcdStore, { key }: QueuePosition): Promise<void> {
  try {
    await (await store.client()).delete(key);
  } catch {
    // The key is deleted when its lease expires.
  }
}

/** Scans the queue page by page for the key of the waiter that arrived just before `position`. */
async function findPredecessor(
  client: KvClient,
  name: string,
  position: QueuePosition,
): Promise<{ before: string | null; isQueued: boolean; revision: number }> {
  const span = spanOf(name);
  const first = await client.list(span, CURRENT);
  let before: string | null = null;
  let beforeRevision = 0;
  let isQueued = false;
  for await (const { entries } of pagesOf(client, span, first, CURRENT)) {
    for (const { key, node } of entries) {
      isQueued ||= key === position.key;
      if (node.createRevision < position.createRevision && node.createRevision >= beforeRevision) {
        before = key;
        beforeRevision = node.createRevision;
      }
    }
  }
  return { before, isQueued, revision: first.revision };
}

/** Reads the waiter that arrived first. */
export function readFirstWaiter(client: KvClient, name: string): Promise<KvPage<KvEntry>> {
  return client.list(spanOf(name), { ...CURRENT, sortBy: "createRevision", limit: 1 });
}

function spanOf(name: string): KeySpan {
  // `0` is the character after `/`.
  return { from: `${name}/`, to: `${name}0` };
}
