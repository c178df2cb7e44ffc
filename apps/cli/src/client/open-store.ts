import { KvClient, type KvChannel, type KvClientOptions } from "@dt/kv";
import type { RaftClient } from "@dt/raft";
import {
  asStore,
  describeUnknownStore,
  findStore,
  type Store,
  type StoreInfo,
} from "@dt/server/internal";
import { usageError } from "../cli-error.ts";

/** Finds a store with `client`, and returns a client that calls it over `channel`. */
export type Open<S> = (
  client: RaftClient,
  name: string | undefined,
  channel: KvChannel,
  options: Pick<KvClientOptions, "session" | "timeoutMs">,
) => Promise<S>;

export const openStore: Open<Store> = async (client, name, channel, options) => {
  const store = await find(client, name);
  const { groupId, isFlat: flat } = store;
  return asStore(new KvClient(channel, { ...options, groupId, flat }), store);
};

export const openTree: Open<KvClient> = async (client, name, channel, options) => {
  const { groupId, isFlat } = await find(client, name);
  if (isFlat) {
    throw usageError(
      `store ${name} is flat, so it supports only get, put, cas, del, list, watch, history and keep`,
    );
  }
  return new KvClient(channel, { ...options, groupId });
};

async function find(client: RaftClient, name: string | undefined): Promise<StoreInfo> {
  const store = await findStore(client, name);
  if (store === undefined) {
    throw usageError(describeUnknownStore(name ?? ""));
  }
  return store;
}
