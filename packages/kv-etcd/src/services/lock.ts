import type { Plain } from "../protocol/messages.ts";
import { endOf, type EtcdOrigin } from "./auth.ts";
import { toBytes, toText, type EtcdStore } from "./store.ts";
import { joinQueue, waitForTurn } from "./wait-queue.ts";
import { toLeaseId } from "./numbers.ts";

const NOTHING = new Uint8Array();

export interface LockRequest {
  readonly name?: Uint8Array;
  readonly lease?: string;
}

/** Responds when the caller holds the lock. It is held until it is unlocked or its lease ends. */
export async function lock(
  store: EtcdStore,
  { name = NOTHING, lease = "0" }: LockRequest,
  origin: EtcdOrigin,
): Promise<Plain> {
  const client = await store.client();
  const queue = toText(name);
  const position = await joinQueue(client, queue, toLeaseId(lease), NOTHING);
  const revision = await waitForTurn(store, queue, position, endOf(origin));
  return { header: store.header(revision), key: toBytes(position.key) };
}

export async function unlock(
  store: EtcdStore,
  { key = NOTHING }: { readonly key?: Uint8Array },
): Promise<Plain> {
  const client = await store.client();
  const revision = await client.delete(toText(key));
  return { header: store.header(revision === 0 ? undefined : revision) };
}
