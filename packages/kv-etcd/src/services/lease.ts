import type { LeaseInfo, KvPermission } from "@dt/kv";
import { describeLeaseDenial } from "@dt/kv/internal";
import { pace } from "@dt/rpc/internal";
import { EtcdError, GrpcStatus } from "../protocol/etcd-error.ts";
import type { Plain } from "../protocol/messages.ts";
import { withList, type EtcdResponse } from "../protocol/sliced-response.ts";
import { callerOf, denied, findMissing, type EtcdOrigin } from "./auth.ts";
import { toBytes, type EtcdStore } from "./store.ts";
import { fromLeaseId, toLeaseId } from "./numbers.ts";

/** The number of keys whose permissions are checked in one step. */
const CHECKED_KEYS = 2000;
/** The number of leases whose keys are read in one call. */
const LISTED_LEASES = 256;

interface LeaseRequest {
  readonly ID?: string;
}

export async function grant(
  store: EtcdStore,
  { ID = "0", TTL = "0" }: LeaseRequest & { readonly TTL?: string },
): Promise<Plain> {
  const client = await store.client();
  const seconds = Math.max(1, Number(TTL));
  const options = ID === "0" ? {} : { id: toLeaseId(ID) };
  const id = await client.leases.grant(seconds * 1000, options);
  return { header: store.header(), ID: fromLeaseId(id), TTL: seconds };
}

export async function revoke(
  store: EtcdStore,
  { ID = "0" }: LeaseRequest,
  origin: EtcdOrigin,
): Promise<Plain> {
  const client = await store.client();
  const id = toId(ID);
  if (id === null) {
    throw new EtcdError(GrpcStatus.notFound, "etcdserver: requested lease not found");
  }
  if (store.host.access.isOn) {
    const [lease] = await client.leases.list([id]);
    await mustAllowKeys(store, origin, "write", lease?.keys ?? []);
  }
  const revision = await client.leases.revoke(id);
  return { header: store.header(revision === 0 ? undefined : revision) };
}

/** An unknown or expired lease has a TTL of 0. */
export async function keepAlive(store: EtcdStore, { ID = "0" }: LeaseRequest): Promise<Plain> {
  const client = await store.client();
  const id = toId(ID);
  const [remainingMs = 0] = id === null ? [] : await client.leases.renew([id]);
  return { header: store.header(), ID, TTL: Math.ceil(remainingMs / 1000) };
}

/** An unknown or expired lease has a TTL of -1. */
export async function timeToLive(
  store: EtcdStore,
  { ID = "0", keys: wantsKeys = false }: LeaseRequest & { readonly keys?: boolean },
  origin: EtcdOrigin,
): Promise<EtcdResponse> {
  const client = await store.client();
  const id = toId(ID);
  const [lease] = id === null ? [] : await client.leases.list([id]);
  if (lease === undefined) {
    return { header: store.header(), ID, TTL: -1 };
  }
  if (wantsKeys) {
    await mustAllowKeys(store, origin, "read", lease.keys);
  } else if (lease.keys.length > 0 && (await visibleTo(store, origin, [lease])).length === 0) {
    throw denied(describeLeaseDenial((await callerOf(store, origin)).identity, "read"));
  }
  const head = {
    header: store.header(),
    ID,
    TTL: Math.floor(lease.remainingMs / 1000),
    grantedTTL: Math.round(lease.ttlMs / 1000),
  };
  const items = wantsKeys ? lease.keys : [];
  return withList(head, { field: "keys", items, sizeOf: (key) => key.length, convert: toBytes });
}

export async function leases(
  store: EtcdStore,
  _request: object,
  origin: EtcdOrigin,
): Promise<EtcdResponse> {
  const client = await store.client();
  const all = await visibleTo(store, origin, await client.leases.list());
  return withList(
    { header: store.header() },
    {
      field: "leases",
      items: all,
      sizeOf: () => 0,
      convert: ({ id }) => ({ ID: fromLeaseId(id) }),
    },
  );
}

/** Returns the leases that have a key which the caller may read. A caller that may read all keys sees all leases. */
async function visibleTo(
  store: EtcdStore,
  origin: EtcdOrigin,
  all: readonly LeaseInfo[],
): Promise<readonly LeaseInfo[]> {
  const { access } = store.host;
  if (!access.isOn) {
    return all;
  }
  const caller = await callerOf(store, origin);
  await access.whenCurrent?.(caller, false);
  const shows = (key: string): boolean => {
    const text = toBytes(key).toString();
    return access.shows?.(caller, text) ?? access.allows(caller, "read", text, false);
  };
  if (shows("")) {
    return all;
  }
  const client = await store.client();
  const visible: LeaseInfo[] = [];
  for (let at = 0; at < all.length; at += LISTED_LEASES) {
    const ids = all.slice(at, at + LISTED_LEASES).map(({ id }) => id);
    for (const lease of await client.leases.list(ids)) {
      await pace(2 * lease.keys.length);
      if (lease.keys.some(shows)) {
        visible.push(lease);
      }
    }
  }
  return visible;
}

async function mustAllowKeys(
  store: EtcdStore,
  origin: EtcdOrigin,
  right: KvPermission,
  keys: readonly string[],
): Promise<void> {
  const caller = await callerOf(store, origin);
  await store.host.access.whenCurrent?.(caller, false);
  for (let at = 0; at < keys.length && store.host.access.isOn; at += CHECKED_KEYS) {
    const needs = keys.slice(at, at + CHECKED_KEYS).map((key) => ({ right, key, isPrefix: false }));
    await pace(2 * needs.length);
    if (findMissing(store, caller, needs) !== undefined) {
      throw denied(describeLeaseDenial(caller.identity, right));
    }
  }
}

/** Returns null for ID 0, which no lease can have. */
function toId(text: string): bigint | null {
  const id = toLeaseId(text);
  return id > 0n ? id : null;
}
