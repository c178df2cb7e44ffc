import { CONFIG_GROUP_ID } from "@dt/cluster";
import { decodeMessage, encodeMessage } from "@dt/codec";
import type {
  DeleteOptions,
  KvCallOptions,
  KvChange,
  KvClient,
  KvEntry,
  KvKey,
  KvPage,
  ListOptions,
  WatchOptions,
} from "@dt/kv";
import type { RaftClient } from "@dt/raft";
import { methodCommand } from "@dt/rpc";
import { StoresDefinition, type StoreInfo } from "../gen/stores.ts";

export const CONFIG_STORE: StoreInfo = { name: "config", groupId: CONFIG_GROUP_ID, isFlat: false };
export const ETCD_STORE = "etcd";

/** The part of `KvWatch` that every store provides. */
export interface StoreWatch extends AsyncIterableIterator<KvChange, undefined> {
  close(): void;
}

/** The part of `KvClient` that works on both trees and flat stores. */
export interface Store extends Pick<KvClient, "get" | "cas" | "keepHistory"> {
  put(key: string, value: string | Uint8Array, options?: KvCallOptions): Promise<number>;
  delete(key: string, options?: DeleteOptions): Promise<number>;
  list(directory: string, options?: ListOptions): Promise<KvPage<KvEntry>>;
  listKeys(directory: string, options?: ListOptions): Promise<KvPage<KvKey>>;
  watch(key: string, options?: WatchOptions): Promise<StoreWatch>;
}

/** Asks any node for the store with this name or group id. */
export async function findStore(
  client: RaftClient,
  name: string = CONFIG_STORE.name,
): Promise<StoreInfo | undefined> {
  if (name === CONFIG_STORE.name) {
    return CONFIG_STORE;
  }
  const {
    fullName,
    methods: { find },
  } = StoresDefinition;
  return client.call(
    methodCommand(fullName, find.name),
    CONFIG_GROUP_ID,
    (writer, request) => encodeMessage(writer, find.requestType, request),
    { name },
    (body, start, end) => decodeMessage(find.responseType, body, start, end).store,
    { idempotent: true, anyMember: true },
  );
}

/** Explains why a store was not found. */
export function describeUnknownStore(name: string): string {
  return name === ETCD_STORE
    ? "the etcd store does not exist until the first etcd client connects"
    : `no store is named ${JSON.stringify(name)}; use config, etcd, or the id of a tree or flat group`;
}
